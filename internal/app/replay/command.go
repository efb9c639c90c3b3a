package replay

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kballard/go-shellquote"
)

// Flag is one flag of a recorded command, with its value.
type Flag struct{ Name, Value string }

// printfWord is how evidence quotes a word with control characters.
var printfWord = regexp.MustCompile(`^\$\(printf '(.*)'\)$`)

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
	for rest := words[at+2:]; len(rest) > 0; rest = rest[2:] {
		if rest[0] == "--tls" || rest[0] == "--new" {
			rest = slices.Insert(rest, 1, "true")
		}
		name, isFlag := strings.CutPrefix(rest[0], "--")
		if !isFlag || len(rest) < 2 {
			return nil, false, fmt.Errorf("replay_cmd %q: %q is not a flag with a value", r.Command, rest[0])
		}
		value := rest[1]
		if m := printfWord.FindStringSubmatch(value); m != nil {
			if value, err = strconv.Unquote(`"` + m[1] + `"`); err != nil {
				return nil, false, fmt.Errorf("replay_cmd %q: --%s: %w", r.Command, name, err)
			}
		}
		flags = append(flags, Flag{name, value})
	}
	return flags, words[at] == "control", nil
}
