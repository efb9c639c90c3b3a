package replay

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
)

// scheduleFile is the reduced schedule in the folder of a finding of fuzz cluster.
const scheduleFile = "repro.schedule"

// Schedule returns the schedule of a finding of fuzz cluster and the flags of its command. ok is false for any other record.
func (r Record) Schedule() (file string, flags []Flag, ok bool) {
	words, err := shellquote.Split(r.Command)
	at := slices.Index(words, "--replay")
	if err != nil || at < 2 || at+1 == len(words) || words[at-2] != "fuzz" || words[at-1] != "cluster" || r.File == "" {
		return "", nil, false
	}
	for rest := words[at+2:]; len(rest) > 0; rest = rest[1:] {
		name, value, joined := strings.Cut(strings.TrimPrefix(rest[0], "--"), "=")
		if name == "tls" && !joined {
			value = "true"
		} else if !joined && len(rest) > 1 {
			rest = rest[1:]
			value = rest[0]
		}
		flags = append(flags, Flag{name, value})
	}
	return filepath.Join(filepath.Dir(r.File), scheduleFile), flags, true
}
