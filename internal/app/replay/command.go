package replay

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

// Flag is one flag of a recorded command, with its value.
type Flag struct{ Name, Value string }

// printfWord is how evidence quotes a word with control characters.
var printfWord = lazyre.New(`^\$\(printf '(.*)'\)$`)

// Flags returns the flags of the recorded command, and whether that compares the oracle with itself. No shell sees the command.
func (r Record) Flags() (flags []Flag, control bool, err error) {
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
	if flags, err = parseFlags(words[at+2:]); err != nil {
		return nil, false, fmt.Errorf("replay_cmd %q: %w", r.Command, err)
	}
	return flags, words[at] == "control", nil
}

// parseFlags reads the flags of a recorded command. Stored results have them only as a line for a shell.
func parseFlags(words []string) (flags []Flag, err error) {
	for ; len(words) > 0; words = words[1:] {
		flag, isFlag := strings.CutPrefix(words[0], "--")
		name, value, joined := strings.Cut(flag, "=")
		switch {
		case isFlag && joined:
		case isFlag && (name == "tls" || name == "new" || name == "allow-additions"):
			value = "true"
		case isFlag && len(words) > 1:
			words, value = words[1:], words[1]
		default:
			return nil, fmt.Errorf("%q is not a flag with a value", words[0])
		}
		if m := printfWord.FindStringSubmatch(value); m != nil {
			if value, err = strconv.Unquote(`"` + m[1] + `"`); err != nil {
				return nil, fmt.Errorf("--%s: %w", name, err)
			}
		}
		flags = append(flags, Flag{name, value})
	}
	return flags, nil
}
