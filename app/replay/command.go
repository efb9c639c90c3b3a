package replay

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Flag is one flag of a recorded command, with its value.
type Flag struct{ Name, Value string }

// printfWord matches a word of the form $(printf '...'), which is how package evidence quotes a word with control characters.
var printfWord = lazyre.New(`^\$\(printf '(.*)'\)$`)

// Flags returns the flags of the recorded command, and whether that command is a control, which compares the reference with itself. The command is only
// parsed, and never passed to a shell. defined has the flags of slotdiff replay; parsing does not change their values.
func (r Record) Flags(defined *pflag.FlagSet) (flags []Flag, control bool, err error) {
	if r.Command == "" {
		return nil, false, nil
	}
	words, err := shellquote.Split(r.Command)
	if err != nil {
		return nil, false, fmt.Errorf("replay_cmd %q: %w", r.Command, err)
	}
	at := slices.IndexFunc(words, func(w string) bool { return w == "replay" || w == "control" })
	if at < 0 || at+1 == len(words) {
		return nil, false, fmt.Errorf("%s is not a case; its own command replays it: %s", r.Name, r.Command)
	}
	if flags, err = parseFlags(defined, words[at+2:]); err != nil {
		return nil, false, fmt.Errorf("replay_cmd %q: %w", r.Command, err)
	}
	return flags, words[at] == "control", nil
}

// parseFlags reads the flags of a recorded command. Stored results have them only as a line for a shell.
func parseFlags(defined *pflag.FlagSet, words []string) (flags []Flag, err error) {
	set := acceptingAll(defined, words)
	err = set.ParseAll(words, func(f *pflag.Flag, word string) error {
		value, err := unquote(word)
		if err != nil {
			return fmt.Errorf("--%s: %w", f.Name, err)
		}
		flags = append(flags, Flag{f.Name, value})
		return nil
	})
	if err == nil && set.NArg() > 0 {
		return nil, fmt.Errorf("%q is not a flag", set.Arg(0))
	}
	return flags, err
}

// acceptingAll returns a flag set with the defined flags, and a string flag for each other --name among words. Another command or another release may have
// recorded such unknown flags, so they must parse. The caller decides which to leave out.
func acceptingAll(defined *pflag.FlagSet, words []string) *pflag.FlagSet {
	set := pflag.NewFlagSet("replay_cmd", pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.AddFlagSet(defined)
	for _, word := range words {
		flag, isFlag := strings.CutPrefix(word, "--")
		name, _, _ := strings.Cut(flag, "=")
		if isFlag && set.Lookup(name) == nil {
			set.String(name, "", "")
		}
	}
	return set
}

func unquote(word string) (string, error) {
	if m := printfWord.FindStringSubmatch(word); m != nil {
		return strconv.Unquote(`"` + m[1] + `"`)
	}
	return word, nil
}
