package report

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// causeView is a cause as the page shows it.
type causeView struct {
	evidence.CauseEntry
	Anchor anchor
	Mark   string // "crash", "hang" and other kinds that cannot be accepted
	Title  string
	Apart  string // where it first shows, if another cause has the same title
	Frame  string // the place of a crash, from the server's report
	LookIn string
	Short  short  // the first difference of the first case, if any
	Key    string // its key in a baseline; empty if it cannot be accepted
	First  *caseView
	Cases  []*caseView
	Also   []otherView
	About  string // what the first case of a change is about
	// Steps and Diff are the request with what led to it, and both answers, as in summary.md.
	Steps string
	Diff  []diffLine
	Open  bool // it starts expanded
	// namesData is set if the title has a key and its values, which say more than the digests in the answers.
	namesData bool
}

// diffLine is a line of an answer. Its class is want or got if only one side has it.
type diffLine struct{ Class, Text string }

// otherView is a further difference that is listed under the same cause on the page.
type otherView struct {
	Title string
	In    *caseView
}

// kindMarks labels the kinds of cause that are worse than a difference.
var kindMarks = map[string]string{
	causekey.TargetCrash: "crash", causekey.TargetHang: "hang", "invariant": "broken state",
	"oracle-crash": "oracle crash", "oracle-hang": "oracle hang", "oracle-corrupt": "oracle broken state",
}

// causes returns the things to fix in the run, the most severe first, each with its cases. An old summary may have no causes; its failed cases
// are then grouped by their output.
func causes(s *evidence.Summary, cases []*caseView, ids anchors) []*causeView {
	var out []*causeView
	byKey := map[string]*causeView{}
	add := func(key string, e evidence.CauseEntry) *causeView {
		c := &causeView{CauseEntry: e, Anchor: ids.add("cause", slug(key)), Mark: kindMarks[e.Kind], Title: safetext.EscapeAll(e.Title)}
		if c.Mark != "" {
			// In a title such as "target: crash at SPUBLISH: server crashed", the words before " at " only repeat c.Mark.
			if _, at, ok := strings.Cut(c.Title, " at "); ok {
				c.Title = at
			}
			// The name of a crash gives its location, such as "assertion cluster.c nodes != NULL". If the server left no report, the name only
			// repeats the title.
			if first, _, _ := strings.Cut(c.Name(), " "); strings.HasSuffix(e.Kind, "-crash") && !strings.Contains(c.Title, first+" ") {
				c.Frame = c.Name()
			}
		}
		byKey[key] = c
		out = append(out, c)
		return c
	}
	views := map[*evidence.CaseEntry]*caseView{}
	for _, c := range cases {
		views[c.CaseEntry] = c
	}
	show := func(v *causeView, c *caseView) {
		v.Cases, c.Shows, v.First = append(v.Cases, c), append(c.Shows, v), cmp.Or(v.First, c)
	}
	for _, f := range append(findings(s), accepted(s)...) {
		if f.hits == nil {
			continue
		}
		e := *f.hits[0].Of
		e.Title, e.Count, e.Case, e.Line, e.ReplayCmd = f.hits[0].Title, f.count, f.first.Case, f.line, f.first.ReplayCmd
		if e.Kind == verdict.Lacks {
			e.Title = e.Cause + ": " + e.Title
		}
		v := add(e.Cause, e)
		v.namesData, v.LookIn = f.hits[0].Data != "", f.lookInLine()
		if v.Apart = safetext.EscapeAll(f.apart); v.Mark == "" {
			v.Key = e.Cause
		}
		if _, step := f.step(); step != nil && f.known == "" {
			for line := range strings.Lines(strings.Join(f.leadUp(step), "\n")) {
				v.Steps += safetext.Ellipsis(safetext.EscapeAll(strings.TrimSuffix(line, "\n")), maxMessage) + "\n"
			}
			for _, line := range f.changed(s, step) {
				v.Diff = append(v.Diff, diffLine{map[byte]string{'-': "want", '+': "got"}[line[0]], safetext.Ellipsis(safetext.EscapeAll(line), maxMessage)})
			}
		}
		if f.change && !f.isCell() {
			v.About = safetext.EscapeAll(f.first.About)
		}
		v.About = cmp.Or(safetext.EscapeAll(f.plainly()), v.About)
		if h := f.hits[0]; f.isCell() {
			want, got := marks(safetext.EscapeAll(h.Want), safetext.EscapeAll(h.Got))
			v.Title, v.Short = safetext.EscapeAll(h.Cell.Call), short{Label: h.Cell.Situation, Want: excerpt(want), Got: excerpt(got)}
		}
		if steps := f.crashSteps(); steps != nil {
			v.Steps = safetext.Lines(strings.Join(steps, "\n")) + "\n"
		}
		if f.isAddition() {
			v.About = novelty(f.hits[0].Added, safetext.EscapeAll) + "."
		} else if options := f.gained(); options != "" {
			v.About = safetext.EscapeAll("New or changed options: " + options)
		}
		for _, h := range f.hits.Others() {
			v.Also = append(v.Also, otherView{safetext.EscapeAll(h.Caption()), views[h.In]})
		}
		for _, c := range f.hits.Cases() {
			show(v, views[c])
		}
		for _, key := range f.causes {
			byKey[key] = v
		}
	}
	for _, e := range s.Causes {
		if byKey[e.Cause] == nil { // the summary does not hold its cases
			add(e.Cause, e).Key = e.Cause
		}
	}
	for _, c := range cases {
		if len(c.Causes) > 0 || !c.Bad() || c.Outcomes.Has(outcome.Unfinished) {
			continue
		}
		e := derivedCause(c)
		if byKey[e.Cause] == nil || s.Outcomes.Steps != nil {
			add(e.Cause, e)
		}
		show(byKey[e.Cause], c)
	}
	for _, c := range out {
		c.Count = max(c.Count, len(c.Cases))
	}
	slices.SortStableFunc(out, func(a, b *causeView) int {
		if len(s.Causes) > 0 { // already sorted in the summary
			return cmp.Compare(a.Rank(), b.Rank())
		}
		return cmp.Or(cmp.Compare(a.Rank(), b.Rank()), cmp.Compare(b.Count, a.Count))
	})
	for _, c := range out {
		if c.First == nil || c.Mark != "" || c.Short.Got != nil || c.namesData {
			continue
		}
		for i := range c.First.Steps {
			if c.First.Steps[i].Line != c.Line {
				continue // it shows another cause
			}
			c.Short = c.First.Steps[i].Delta.short()
			if shares(c, out) { // the step's first difference may belong to another cause
				c.Short = shortOfTitle(c.Title)
			}
			if len(c.Short.Want)+len(c.Short.Got) > 0 {
				c.Title, _, _ = strings.Cut(c.Title, ": ")
			}
			break
		}
	}
	return out
}

// shortOfTitle returns the two values that a title names, or nothing if it names none.
func shortOfTitle(title string) short {
	_, values, _ := strings.Cut(title, ": ")
	got, want, ok := strings.Cut(values, ", not ")
	if !ok {
		return short{}
	}
	w, g := marks(want, got)
	return short{Want: excerpt(w), Got: excerpt(g)}
}

// shares reports whether another cause first shows in the same step.
func shares(c *causeView, all []*causeView) bool {
	return slices.ContainsFunc(all, func(o *causeView) bool { return o != c && o.First == c.First && o.Line == c.Line })
}

// derivedCause derives a cause from a case's first bad step.
func derivedCause(c *caseView) evidence.CauseEntry {
	e := evidence.CauseEntry{
		Cause: c.Cause, Kind: string(c.Verdict), Title: cmp.Or(c.Cause, c.Case), Case: c.Case, Reason: c.Reason, ReplayCmd: c.ReplayCmd,
	}
	if c.Verdict == verdict.Fail {
		e.Kind = causekey.Divergence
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
func (c *causeView) Name() string {
	if k := causekey.Parse(c.Cause); k.Kind == c.Kind {
		return safetext.EscapeAll(k.Name())
	}
	return safetext.EscapeAll(c.Cause) // a derived cause has no key
}
