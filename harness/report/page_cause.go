package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// causeView is a cause as the page shows it.
type causeView struct {
	evidence.CauseEntry
	Anchor anchor
	Mark   string // "crash", "hang": what nothing accepts
	Title  string
	Where  string // a crash happened, by the server's own account
	Short  short  // the first difference of the first case, where there is one
	Key    string // by which a list of known differences names it; empty for what none can
	First  *caseView
	Cases  []*caseView
	Open   bool // its details are shown at once
}

// kindMarks are the kinds of causes that are no mere difference.
var kindMarks = map[string]string{
	"target-crash": "crash", "target-hang": "hang", "invariant": "broken state",
	"oracle-crash": "oracle crash", "oracle-hang": "oracle hang", "oracle-corrupt": "oracle broken state",
}

// causes are the causes of the run, the gravest first, each with its cases. Bad cases
// without a cause, as in older summaries, are grouped by what they show.
func causes(s *evidence.Summary, cases []*caseView, ids anchors) []*causeView {
	var out []*causeView
	byKey := map[string]*causeView{}
	add := func(key string, e evidence.CauseEntry) *causeView {
		c := &causeView{CauseEntry: e, Anchor: ids.add("cause", slug(key)), Mark: kindMarks[e.Kind], Title: visible(e.Title)}
		if c.Mark != "" {
			// "target: crash at SPUBLISH: server crashed": the mark says the first words.
			if _, at, ok := strings.Cut(c.Title, " at "); ok {
				c.Title = at
			}
			// "assertion cluster.c nodes != NULL", unless the server left no report and the key repeats the title.
			if first, _, _ := strings.Cut(c.Name(), " "); strings.HasSuffix(e.Kind, "-crash") && !strings.Contains(c.Title, first+" ") {
				c.Where = c.Name()
			}
		}
		byKey[key] = c
		out = append(out, c)
		return c
	}
	for _, e := range s.Causes {
		if e.Kind == verdict.Lacks {
			e.Title = e.Cause + ": " + e.Title
		}
		if c := add(e.Cause, e); c.Mark == "" {
			c.Key = e.Cause
		}
	}
	for _, c := range cases {
		keys := c.Causes
		if len(keys) == 0 && c.Bad() {
			e := shownBy(c)
			keys = []string{e.Cause}
			if byKey[e.Cause] == nil {
				add(e.Cause, e)
			}
		}
		for _, key := range keys {
			v := byKey[key]
			if v == nil {
				continue // a summary that was cut by hand
			}
			v.Cases, c.Shows = append(v.Cases, c), append(c.Shows, v)
			if v.First == nil || c.Case == v.Case && v.First.Case != v.Case {
				v.First = c
			}
		}
	}
	for _, c := range out {
		c.Count = max(c.Count, len(c.Cases))
	}
	slices.SortStableFunc(out, func(a, b *causeView) int {
		if len(s.Causes) > 0 { // the summary has ordered them
			return cmp.Compare(a.Rank(), b.Rank())
		}
		return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(b.Count, a.Count))
	})
	for _, c := range out {
		if c.First == nil || c.Mark != "" {
			continue
		}
		for i := range c.First.Steps {
			if c.First.Steps[i].Line != c.Line {
				continue // it shows another cause
			}
			if c.Short = c.First.Steps[i].Delta.short(); len(c.Short.Want)+len(c.Short.Got) > 0 {
				c.Title, _, _ = strings.Cut(c.Title, ": ")
			}
			break
		}
	}
	return out
}

// shownBy makes a cause of what a case shows.
func shownBy(c *caseView) evidence.CauseEntry {
	e := evidence.CauseEntry{
		Cause: c.Cause, Kind: string(c.Verdict), Title: cmp.Or(c.Cause, c.Case), Case: c.Case, Reason: c.Reason, ReplayCmd: c.ReplayCmd,
	}
	if c.Verdict == verdict.Fail {
		e.Kind = "divergence"
	}
	_, step := c.FirstBad()
	if step == nil {
		return e
	}
	e.Line = step.Line
	e.Title, _, _ = strings.Cut(step.Text, "\n")
	for i := range c.Steps {
		if c.Steps[i].Line == step.Line {
			d := c.Steps[i].Delta.short()
			e.Cause = strings.Join([]string{d.Label, text(d.Want), text(d.Got)}, " ")
		}
	}
	for _, side := range []struct {
		name string
		*evidence.AnswerEntry
	}{{"oracle", step.Oracle}, {"target", step.Target}} {
		a := side.AnswerEntry
		if a == nil || a.Fault == "" {
			continue
		}
		e.Title = firstLine(a.Fault)
		e.Cause = e.Title
		for _, kind := range []string{"crash", "hang"} {
			if strings.HasPrefix(a.Fault, kind+" of ") {
				e.Kind = side.name + "-" + kind
			}
		}
	}
	return e
}

func text(list []Span) string {
	var b strings.Builder
	for _, s := range list {
		b.WriteString(s.Text)
	}
	return b.String()
}

// Name is the cause in a few words, without its kind.
func (c *causeView) Name() string { return strings.TrimPrefix(visible(c.Cause), c.Kind+" ") }
