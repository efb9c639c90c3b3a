package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/history"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
	"github.com/slotdiff/slotdiff/oracle"
)

// failedSelection is --failed: it takes the flags of an earlier run, and selects the cases that have failed.
type failedSelection struct {
	wanted bool
	// dir is the earlier run, and named says that the user has chosen it.
	dir   string
	named bool
	// adopted has the flags that were taken from it, as words of a command line.
	adopted []string
}

// repeatedFlags say what is tested and how it is judged. The others select cases, write files or, as --allow-net, are for the user to give.
var repeatedFlags = []string{
	"target", "oracle", "new", "base", "allow-additions", "baseline", "mode", "seed", "tls", "topology-hook", "without", "slowdown",
	"mixes", "pace", "lag", "parallel", "retries", "again", "fail-flaky", "fail-unsteady",
}

// adopt finds the earlier run, and sets those of its flags that the user has not given.
func (f *failedSelection) adopt(cmd *cobra.Command, args []string, opt *suiteOptions) (err error) {
	flags := cmd.Flags()
	if f.named = len(args) > 0 && isRunDir(args[0]); f.named {
		f.dir = args[0]
	} else if f.dir, err = lastRun(opt, flags.Changed("target")); err != nil {
		return err
	}
	recorded, err := flagsOfRun(f.dir)
	if err != nil {
		return err
	}
	for _, r := range slices.DeleteFunc(recorded, func(r replay.Flag) bool { return flags.Changed(r.Name) || !slices.Contains(repeatedFlags, r.Name) }) {
		if spec, err := oracle.ParseSpec(r.Value); err == nil && spec.Kind == oracle.SpecAddr {
			return fmt.Errorf("the run used --%s %s; pass that flag yourself, because slotdiff deletes the server's data", r.Name, r.Value)
		}
		if err := flags.Set(r.Name, r.Value); err != nil {
			return fmt.Errorf("%s: %w", f.dir, err)
		}
		f.adopted = append(f.adopted, "--"+r.Name+"="+r.Value)
	}
	if f.named && !flags.Changed("out") {
		opt.out = filepath.Join(f.dir, "..")
	}
	if !flags.Changed("retries") && !flags.Changed("again") && !opt.gate.New && !opt.gate.FailFlaky {
		opt.gate.Retries = 0 // this run is the retry
	}
	lineWriter(cmd.ErrOrStderr())("as in " + f.dir + ": " + cmp.Or(shellquote.Join(f.adopted...), "no further flags"))
	return nil
}

func isRunDir(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "env.json"))
	return err == nil
}

// lastRun returns the newest directory of the command run. With sameTarget, it must have tested opt.target.
func lastRun(opt *suiteOptions, sameTarget bool) (string, error) {
	entries, err := os.ReadDir(opt.out) // their names begin with the time
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for _, e := range slices.Backward(entries) {
		dir := filepath.Join(opt.out, e.Name())
		flags, err := flagsOfRun(dir)
		target := defaultTarget
		for _, f := range flags {
			if f.Name == "target" {
				target = f.Value
			}
		}
		if err == nil && (!sameTarget || target == opt.target) {
			return dir, nil
		}
	}
	return "", fmt.Errorf("%s has no earlier run of this target; name the directory of a run, or give its --out", opt.out)
}

// flagsOfRun returns the flags with which the run in a directory was started.
func flagsOfRun(dir string) (flags []replay.Flag, err error) {
	file := filepath.Join(dir, "env.json")
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var env evidence.Env
	if err := json.Unmarshal(text, &env); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	cmd, args, err := root().Find(env.Args)
	if err != nil || cmd.Name() != "run" {
		return nil, fmt.Errorf("%s was not written by slotdiff run", dir)
	}
	err = cmd.Flags().ParseAll(args, func(f *pflag.Flag, value string) error {
		flags = append(flags, replay.Flag{Name: f.Name, Value: value})
		return nil
	})
	return flags, prefixed(file, err)
}

// patterns returns the names of the failed cases. Any patterns among args narrow them.
func (f *failedSelection) patterns(cmd *cobra.Command, args []string, opt *suiteOptions) ([]string, error) {
	past, err := history.Read(opt.historyFile(cmd.Context()))
	if f.named || err != nil || len(past.Results) == 0 {
		sum, err := evidence.ReadSummary(f.dir)
		if err != nil {
			return nil, err
		}
		past = history.Of(sum.Cases...)
	}
	if f.named {
		args = args[1:]
	}
	failed := slices.DeleteFunc(past.Failed(), func(name string) bool {
		if !isSelectable(name) {
			lineWriter(cmd.ErrOrStderr())("left out: " + name + ", which is no case here")
		}
		return !isSelectable(name)
	})
	if len(args) > 0 {
		wanted, _, err := validCases(args, scenario.MixesAll)
		if err != nil {
			return nil, err
		}
		failed = slices.DeleteFunc(failed, func(name string) bool {
			return !slices.ContainsFunc(wanted, func(c *scenario.Case) bool { return c.Name() == name })
		})
	}
	if len(failed) == 0 {
		return nil, errors.New("no failed case is left; run without the flag to check the others")
	}
	return failed, nil
}

// isSelectable is false for the name of a fuzzer's finding, and for that of a case which is gone.
func isSelectable(name string) bool {
	file, _ := scenario.SplitMix(name)
	area, _, _ := strings.Cut(file, "/")
	_, err := fs.Stat(catalog.FS(), file+scenario.Ext)
	if scenario.IsFile(file) {
		_, err = os.Stat(file)
	}
	return err == nil || isLive(name) || profile.OptIn(area)
}
