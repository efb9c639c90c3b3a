package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// pageData is what the templates show.
type pageData struct {
	*evidence.Summary
	Headline        string
	Hint            string
	Took            string
	Outcome         outcome.Word // colors the headline
	Target          string
	Against         string
	Facts           []fact
	Amount          string
	Asides, Fuzzers []fact
	Omitted         []string
	Coverage        []coverageRow
	Scores          []scoreView
	Words           []outcome.Word // the words of a result that the cases have, such as same or changed
	Causes          []causeView    // the most severe first
	More            []causeView    // causes that do not fit on the first screen
	Open            []causeView    // failures of the reference or the harness, which say nothing about the target
	Accepted        []causeView
	Flaky           []flakyView
	Areas           []areaView
	Topics          []tally
}

// flakyView is a case that failed and then passed its retries.
type flakyView struct {
	*caseView
	First string
}

type fact struct{ Name, Value string }

// tally counts cases by the word of their result, such as same or changed.
type tally struct {
	Name   string
	Anchor anchor
	Counts outcome.ByWord
	Total  int
}

func (t *tally) count(w outcome.Word) {
	if t.Counts == nil {
		t.Counts = outcome.ByWord{}
	}
	t.Counts[w]++
	t.Total++
}

// areaView is a directory of cases.
type areaView struct {
	tally
	Cases []*caseView
}

// Open reports whether a case in the directory starts expanded.
func (a areaView) Open() bool {
	return slices.ContainsFunc(a.Cases, func(c *caseView) bool { return c.Open })
}

// maxCauses is how many causes the first screen shows.
const maxCauses = maxLines

func newPage(s *evidence.Summary) *pageData {
	p := &pageData{Summary: s, Headline: headline(s), Hint: hint(s), Took: took(s.DurationMS), Outcome: wordOfVerdict(worst(s)), Facts: facts(s)}
	p.Target, p.Against = sides(s)
	p.Amount, p.Words, p.Scores = amount(s), wordsIn(s), scoreRows(s)
	p.Asides, p.Fuzzers, p.Coverage = asides(s), fuzzers(s), coverageRows(s)
	for _, line := range leftOut(s) {
		p.Omitted = append(p.Omitted, safetext.EscapeAll(line))
	}
	ids := anchors{}
	who := map[string]string{"recorded": "recorded", "oracle": p.Against, "target": p.Target}
	if !s.Live {
		who["recorded"] = p.Against
	}
	cases := make([]*caseView, len(s.Cases))
	for i := range s.Cases {
		cases[i] = newCase(&s.Cases[i], ids, who)
	}
	p.Areas, p.Topics = areas(s, cases, ids), topics(s)
	for _, c := range causes(s, cases, ids) {
		switch {
		case c.Cases != nil && !slices.ContainsFunc(c.Cases, func(c *caseView) bool { return !hasPage(c.CaseEntry) }):
			for _, shown := range c.Cases { // these cases are shown in [pageData.BugPages] instead
				shown.Shows = nil
			}
		case c.Known != "":
			p.Accepted = append(p.Accepted, *c)
		case c.Rank() == evidence.OfOracle || c.Kind == string(verdict.Unknown) || c.Kind == string(verdict.OracleFault):
			p.Open = append(p.Open, *c)
		case len(p.Causes) < maxCauses:
			p.Causes = append(p.Causes, *c)
		default:
			p.More = append(p.More, *c)
		}
	}
	if len(p.Causes) == 1 && p.Open == nil && p.Causes[0].First != nil { // expand the only cause
		p.Causes[0].Open, p.Causes[0].First.Open = true, true
	}
	for _, c := range cases {
		if first := s.Unsteady[c.Case]; first != "" {
			p.Flaky = append(p.Flaky, flakyView{c, firstResult(first)})
		}
	}
	return p
}

// areas groups the cases by directory, with those that need attention first.
func areas(s *evidence.Summary, cases []*caseView, ids anchors) []areaView {
	var out []areaView
	index := map[string]int{}
	for _, c := range cases {
		name, _, ok := strings.Cut(c.Case, "/")
		if s.Campaign != nil {
			name, c.Name = "campaign", c.Case
		} else if !ok || strings.HasSuffix(c.Case, ".case") {
			name = "other files"
		}
		i, ok := index[name]
		if !ok {
			i = len(out)
			index[name] = i
			out = append(out, areaView{Name: name, Anchor: ids.add("area", name)})
		}
		a := &out[i]
		a.count(c.Word)
		a.Cases = append(a.Cases, c)
	}
	for _, a := range out {
		slices.SortStableFunc(a.Cases, func(a, b *caseView) int { return cmp.Compare(rank(a.Verdict), rank(b.Verdict)) })
	}
	return out
}

// rank orders the verdicts, beginning with those that need attention.
func rank(v verdict.Verdict) int {
	order := []verdict.Verdict{verdict.Fail, verdict.OracleFault, verdict.Unknown, verdict.Known, verdict.Skip, verdict.Pass}
	if i := slices.Index(order, v); i >= 0 {
		return i
	}
	return len(order) - 1
}

// topics counts the cases by the titles of their scenarios.
func topics(s *evidence.Summary) []tally {
	var out []tally
	for _, sc := range contract.Scenarios() {
		t := tally{Name: sc.Title}
		for i := range s.Cases {
			if contract.Short(s.Cases[i].Scenario) == sc.ID {
				t.count(wordOf(&s.Cases[i]))
			}
		}
		if t.Total > 0 {
			out = append(out, t)
		}
	}
	return out
}
