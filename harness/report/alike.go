package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/causekey"
)

// refusal is an answer that says why a command is refused: "-MOVED". ERR may be anything.
var refusal = regexp.MustCompile(`^-([A-Z]+)\b`)

// sameFault returns a key that is equal for causes that are most likely one bug which many commands show: a refusal such as MOVED is
// missing, unexpected or replaced by another. It is empty if the cause is not grouped with others.
func sameFault(e *evidence.CauseEntry) (fault, command string) {
	k := causekey.Parse(e.Cause)
	if e.Kind != causekey.Divergence || k.Want == "" {
		return "", ""
	}
	specific := false
	for _, answer := range []*string{&k.Got, &k.Want} {
		if m := refusal.FindStringSubmatch(*answer); m == nil {
			*answer = "*" // each command returns its own kind of value
		} else if m[1] != "ERR" {
			specific = true
		}
	}
	if !specific {
		return "", ""
	}
	if k.Want == "*" {
		k.After = ""
	}
	command, k.Subject = k.Subject, ""
	return k.String(), command
}

// join merges the findings that have the same key from sameFault into the first of them.
func join(list []finding, s *evidence.Summary) []finding {
	first := map[string]int{}
	var out []finding
	for _, f := range list {
		i, seen := first[f.fault]
		if f.fault == "" || !seen {
			first[f.fault] = len(out)
			out = append(out, f)
			continue
		}
		g := &out[i]
		g.causes = append(g.causes, f.causes...)
		if f.command != g.command && !slices.Contains(g.also, f.command) {
			g.also = append(g.also, f.command)
		}
	}
	for i := range out {
		if f := &out[i]; len(f.causes) > 1 {
			f.count = 0
			for j := range s.Cases {
				if slices.ContainsFunc(s.Cases[j].Causes, func(c string) bool { return slices.Contains(f.causes, c) }) {
					f.count++
				}
			}
		}
	}
	return out
}

// maxAlso limits the commands that alike names.
const maxAlso = 8

// alike names the other commands that show the finding. It is empty if there are none.
func (f *finding) alike() string {
	if more := len(f.also) - maxAlso; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(f.also[:maxAlso], ", "), more)
	}
	return strings.Join(f.also, ", ")
}
