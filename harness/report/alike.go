package report

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// join merges the findings of one group of causes into the first of them; see [causekey.Group].
func join(list []finding, s *evidence.Summary) []finding {
	first := map[string]int{}
	var out []finding
	for _, f := range list {
		id := causekey.GroupID(f.causes[0])
		if f.notRun {
			id = f.causes[0]
		}
		i, seen := first[id]
		if !seen {
			first[id] = len(out)
			out = append(out, f)
			continue
		}
		g := &out[i]
		g.causes = append(g.causes, f.causes...)
		switch name := f.member(); {
		case name != g.member() && !slices.Contains(g.also, name):
			g.also = append(g.also, name)
		case name == g.member() && !f.sameStep(g):
			g.variants++
		}
	}
	for i := range out {
		if f := &out[i]; len(f.causes) > 1 {
			f.count = casesWith(s, f.causes)
		}
	}
	return out
}

// sameStep reports whether two findings first show in the same step, whose diff then shows both.
func (f *finding) sameStep(g *finding) bool {
	return f.first == g.first && f.line == g.line && f.line != 0 && f.label == g.label
}

// casesWith counts the cases that show any of some causes.
func casesWith(s *evidence.Summary, causes []string) (n int) {
	for i := range s.Cases {
		if slices.ContainsFunc(s.Cases[i].Causes, func(c string) bool { return slices.Contains(causes, c) }) {
			n++
		}
	}
	return n
}

// keyword matches an option of a command.
var keyword = regexp.MustCompile(`^[A-Z]{2,}$`)

// member names what shows the finding's own cause: the command, with its first option if that follows an argument, as in "SORT STORE".
func (f *finding) member() string {
	g, _ := causekey.GroupOf(f.causes[0])
	_, step := f.step()
	if step == nil || f.severity != causekey.Routing {
		return g.Member
	}
	_, sent, _ := strings.Cut(firstLine(step.Text), " ")
	args, found := strings.CutPrefix(sent, g.Member+" ")
	words := strings.Fields(args)
	if i := slices.IndexFunc(words, keyword.MatchString); found && i > 0 {
		return g.Member + " " + words[i]
	}
	return g.Member
}

// maxAlso limits the commands that alike names.
const maxAlso = 8

// alike names the other commands that show the finding. It is empty if there are none.
func (f *finding) alike() string {
	if more := len(f.also) - maxAlso; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(f.also[:maxAlso], ", "), more)
	}
	if f.also == nil && f.variants > 0 {
		return plural(f.variants, "other difference") + " of " + f.member()
	}
	return strings.Join(f.also, ", ")
}
