package answers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file compares the replies with a node's counters field by field, so that a new line or section shifts nothing.

// infoHead matches the beginning of a reply to INFO.
var infoHead = lazyre.New(`^[$=]\d+\r\n(txt:)?# \w+\r\n`)

// fields has values by name.
type fields map[string]string

// infoFields parses a reply to INFO or CLUSTER INFO. It returns nil for any other reply.
func infoFields(a Answer) fields {
	if a.Command != "INFO" && a.Command != "CLUSTER INFO" {
		return nil
	}
	v, _, err := resp.Parse([]byte(a.Text))
	if err != nil || v.Kind != resp.Bulk && v.Kind != resp.Verbatim {
		return nil
	}
	return maps.Collect(counts.Fields(string(v.Str)))
}

// hasFamily reports whether a name is missing only because it has counted nothing yet, such as the calls of one command.
func (f fields) hasFamily(name string) bool {
	for other := range f {
		if counts.Family(other) == counts.Family(name) {
			return true
		}
	}
	return false
}

func compareFields(command string, want, got fields) (found []Difference) {
	names := maps.Clone(want)
	maps.Copy(names, got)
	for name := range names {
		w, inWant := want[name]
		g, inGot := got[name]
		switch {
		case inWant == inGot && w == g:
		case !inWant && !want.hasFamily(name), !inGot && !got.hasFamily(name):
			if strings.Contains(name, ".") {
				name = counts.Family(name)
			}
			found = append(found, oneSided(command, name, inGot))
		default:
			found = append(found, compareField(command, name, cmp.Or(w, "0"), cmp.Or(g, "0"))...)
		}
	}
	slices.SortFunc(found, func(a, b Difference) int { return strings.Compare(a.Part, b.Part) })
	return found
}

func compareField(command, name, want, got string) []Difference {
	d := Difference{Kind: Field, Part: name, Symptom: symptom(command, "%s", counts.Family(name)), About: command + " " + name, Want: want, Got: got}
	w, wantErr := strconv.ParseInt(want, 10, 64)
	g, gotErr := strconv.ParseInt(got, 10, 64)
	if command == "INFO" && wantErr == nil && gotErr == nil {
		if !counts.Differs(counts.Gap{Name: name, Want: w, Got: g}) {
			return nil
		}
		d.Symptom.Subject = causekey.Counter
		if !counts.IsExact(name) {
			d.Rough = fmt.Sprint("more: ", g > w)
		}
		return []Difference{d}
	}
	masked, _ := mask.Apply(mask.Context{Kind: command}, []string{name + ":" + want, name + ":" + got})
	if len(slices.Compact(masked)) < 2 || command == "INFO" && !counts.IsExact(name) {
		return nil
	}
	return []Difference{d}
}
