package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// sameStep reports whether two findings first show in the same step. The diff of that step shows both, so it is printed only once.
func (f *finding) sameStep(g *finding) bool {
	return f.first == g.first && f.line == g.line && f.line != 0 && f.label() == g.label()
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
var keyword = lazyre.New(`^[A-Z]{2,}$`)

// member returns the name of the command that shows a difference. For wrong routing it adds the command's first option, if that follows an
// argument, as in "SORT STORE".
func member(h evidence.Hit) string {
	g, _ := causekey.GroupOf(h.Key)
	if k := causekey.Parse(h.Key); g.Member == "" || k.Subject == causekey.Snapshot {
		return k.Subject
	}
	_, step := badStep(h.In, h.Line)
	if step == nil || causekey.SeverityOf(h.Key) != causekey.Routing {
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

// members names the commands that show the finding, beginning with the command in its title.
func (f *finding) members() (names []string) {
	seen := map[string]bool{}
	for _, h := range f.hits {
		if !seen[h.Key] && !slices.Contains(names, member(h)) {
			names = append(names, member(h))
		}
		seen[h.Key] = true
	}
	return names
}

// maxAlso limits the further commands and differences that a finding names.
const maxAlso = 8

// alike names the other commands that show the finding, or else counts its other differences. It is empty if there are none.
func (f *finding) alike() string {
	names := f.members()
	switch more, others := len(names)-1-maxAlso, len(f.hits.Others()); {
	case more > 0:
		return fmt.Sprintf("%s and %d more", strings.Join(names[1:1+maxAlso], ", "), more)
	case len(names) > 1:
		return strings.Join(names[1:], ", ")
	case others > 0:
		return plural.Of(others, "other difference") + " of this kind"
	}
	return ""
}
