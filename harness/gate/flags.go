package gate

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/baseline"
)

// This file relates the options to the flags that set them.

// FeatureWords returns --topology-hook, --without and --slowdown as they were given, for commands that the user is to run.
func (o Options) FeatureWords() (words []string) {
	if o.TopologyHook != "" {
		words = append(words, "--topology-hook", o.TopologyHook)
	}
	if o.Without != 0 {
		words = append(words, "--without", o.Without.String())
	}
	if o.Slowdown != 0 {
		words = append(words, "--slowdown", strconv.Itoa(o.Slowdown))
	}
	return words
}

// BaselineWords returns the baselines as flags of a replay command. It leaves out a file that does not exist yet: --update-baseline may never write
// that file, and the command would then fail.
func (o Options) BaselineWords() (words []string) {
	for _, name := range o.Baselines {
		if !o.Update || CheckBaseline(name) == nil {
			words = append(words, "--baseline", name)
		}
	}
	return words
}

// CheckBaseline returns an error unless name is a built-in baseline or a valid baseline file.
func CheckBaseline(name string) error {
	_, err := baseline.Load([]string{name}, false)
	return err
}

// Check returns an error for a value that is out of range, and for flags that do not go together.
func (o Options) Check() error {
	switch {
	case o.Retries < 0:
		return fmt.Errorf("--retries %d: must not be negative", o.Retries)
	case o.FailFlaky && o.Retries == 0:
		return errors.New("--fail-flaky needs --retries 1 or more")
	case o.Slowdown < 0 || o.Slowdown > 1000:
		return fmt.Errorf("--slowdown %d: want 1 to 1000, or 0 to go by the probe", o.Slowdown)
	case o.AllowAdditions && !o.New:
		return errors.New("--allow-additions compares two builds; add --new")
	case o.Prune && len(o.Baselines) == 0:
		return errors.New("--prune-baseline needs --baseline FILE")
	case o.FailStale && len(o.Baselines) == 0:
		return errors.New("--fail-stale needs --baseline FILE")
	}
	return nil
}
