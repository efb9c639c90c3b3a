package report

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// maxDiffLines is how much of a long difference is shown.
const maxDiffLines = 40

// A changed line of more than longLine columns is cut down to the changes, with around columns of context.
const (
	longLine = 120
	around   = 24
)

// full formats a finding with the details of its first case.
func (f *finding) full() string {
	c := f.first
	name, body := c.Case+" ["+c.Mode+"]", f.stepped
	if f.ofCampaign {
		name, body = safetext.Ellipsis(safetext.EscapeAll(f.title), maxCode), f.fuzzed
	}
	text := style[f.class].Render(f.label()) + " " + bold.Render(name) + "\n" + labeledLines("look in", f.lookIn()) + optional("means", f.meaning()) + body()
	if c.ReplayCmd == "" {
		return text
	}
	return text + labeled("replay", bold.Render(c.ReplayCmd))
}

// stepped formats the step of a case that shows a finding.
func (f *finding) stepped() string {
	c, text := f.first, labeled("at", f.place())
	phase, step := f.step()
	if step != nil {
		text += optional("phase", phase.Title) + allLines("after", packetBefore(c, step))
		if p := c.Bug; p != nil && p.Steps != "" && !p.Unreduced {
			text += allLines("steps", lastSteps(p.Steps))
		} else {
			text += labeledLines("step", strings.Split(step.Text, "\n"))
		}
		if failedAfterItsAnswer(step) {
			text += labeled("when", "after the right answer to this command, perhaps in a query with which slotdiff checks the invariants")
		}
	}
	text += labeledLines("repro", f.crashSteps())
	if len(f.hits) > 0 && f.hits[0].Follows {
		text += labeled("follows", safetext.EscapeAll(f.title))
	}
	text += optional("effect", f.effect()) + optional("why", safetext.EscapeAll(f.why())) + optional("reason", c.Reason)
	if c.Bug != nil && c.Bug.Diff != "" {
		text += allLines("diff", c.Bug.Diff)
	} else if step != nil {
		text += difference(c, step) + optional("legend", cellLegend(step)) + opinions(step)
	}
	if len(f.hits) > 0 {
		text += optional("data", safetext.EscapeAll(f.hits[0].Data))
	}
	if i := slices.IndexFunc(c.Differences, func(d verdict.Cause) bool { return d.Remark != "" }); i >= 0 {
		text += labeled("bug", c.Differences[i].Remark)
	}
	text += optional("also", f.alike())
	if rates := f.rates(); rates != "" {
		text += labeled("seen", rates)
	} else if c.Again != "" {
		text += labeled("retry", "failed "+c.Again+" retries")
	}
	return text
}

// failedAfterItsAnswer reports whether the target has answered a command correctly, and has then crashed or hung. The command need not be to
// blame, because slotdiff sends queries of its own after each step.
func failedAfterItsAnswer(step *evidence.StepEntry) bool {
	got := step.Target
	if got == nil || !sendsCommand.MatchString(step.Text) || !strings.HasPrefix(got.Fault, "crash") && !strings.HasPrefix(got.Fault, "hang") {
		return false
	}
	return len(got.Lines) > 0 && slices.Equal(got.Lines, step.Want)
}

// isIntermittent reports whether some retries of the finding's first case have passed.
func (f *finding) isIntermittent() bool {
	failed, all, _ := strings.Cut(f.first.Again, " of ")
	return failed != all
}

// packetBefore returns the packet that has caused a server's failure, if the failure was noticed only in a later step that just waits. It is empty
// otherwise.
func packetBefore(c *evidence.CaseEntry, step *evidence.StepEntry) string {
	if !faulty(step) || sendsInput.MatchString(step.Text) {
		return ""
	}
	var last evidence.Brief
	for _, p := range c.Phases {
		for _, b := range p.Passed {
			isBefore := step.Line == 0 || b.Line < step.Line
			if isBefore && b.Line > last.Line && sendsInput.MatchString(b.Text) {
				last = b
			}
		}
	}
	if !sendsPacket.MatchString(last.Text) {
		return ""
	}
	return last.Text + "\n" + last.Input
}

var (
	sendsPacket  = lazyre.New(`^\w+ (send|reply) [A-Z0-9]`)
	sendsInput   = lazyre.New(`^\S+ (send |reply |[A-Z])`)
	sendsCommand = lazyre.New(`^\S+ [A-Z]`)
	sendsRow     = lazyre.New(`^(\[[^]]*\] )*\S+ row `)
)

// cellLegend explains the labels in the answer to a row of a sheet. It is empty for any other step, and for a row that has no such answer.
func cellLegend(step *evidence.StepEntry) string {
	if !sendsRow.MatchString(step.Text) || faulty(step) {
		return ""
	}
	return "This step sends many calls, and each answer follows the calls that got it: " +
		"A1,4 means calls 1 and 4 in the case's situation A, and * means all others."
}

// rates says how often each of two builds has shown the finding, in the case that has confirmed it. It is empty in other runs.
func (f *finding) rates() string {
	for _, h := range f.hits {
		if h.Rates != "" && h.Key == f.hits[0].Key {
			return h.Rates
		}
	}
	return ""
}

// effect returns the finding's severity in words, such as "wrong routing". It is empty for a crash or a hang, whose label already says that.
func (f *finding) effect() string {
	if f.severity <= causekey.Crash || f.class != verdict.Fail {
		return ""
	}
	return strings.ToLower(f.severityTitle())
}

func (f *finding) severityTitle() string {
	if f.isAddition() {
		return "Additions"
	}
	if f.change {
		return f.severity.ChangeTitle()
	}
	return f.severity.Title()
}

// labeled is one line of a block. optional leaves it out if it has no value.
func labeled(label, value string) string { return fmt.Sprintf("  %-7s %s\n", label, value) }

func optional(label, value string) string {
	if value == "" {
		return ""
	}
	return labeled(label, value)
}

// difference formats want and got: as two lines if each is one line, and otherwise as a diff.
func difference(c *evidence.CaseEntry, step *evidence.StepEntry) string {
	var b strings.Builder
	wantName, gotName, want, got := step.Sides()
	wantName = profile.WantLabel(c.Profile, wantName)
	rows := Align(want, got)
	for i := range rows {
		if rows[i].Kind == Changed {
			rows[i].Want, rows[i].Got = shorten(rows[i].Want), shorten(rows[i].Got)
		}
	}
	if len(want) == 1 && len(got) == 1 {
		return labeled("want", spans(rows[0].Want)+"  "+faint.Render("("+wantName+")")) +
			labeled("got", spans(rows[len(rows)-1].Got)+"  "+faint.Render("("+gotName+")"))
	}
	b.WriteString(labeled("diff", faint.Render(fmt.Sprintf("- want (%s)  + got (%s)", wantName, gotName))))
	n := 0
	for i, r := range rows {
		if r.Kind == Same && !near(rows, i, 2) {
			continue
		}
		if n++; n > maxDiffLines {
			b.WriteString(faint.Render("          the rest is in diff.txt") + "\n")
			break
		}
		switch r.Kind {
		case Same:
			fmt.Fprintf(&b, "            %s\n", spans(r.Want))
		default:
			if r.WantLine > 0 {
				fmt.Fprintf(&b, "          %s %s\n", style[verdict.Fail].Render("-"), spans(r.Want))
			}
			if r.GotLine > 0 {
				fmt.Fprintf(&b, "          %s %s\n", style[verdict.Pass].Render("+"), spans(r.Got))
			}
		}
	}
	return b.String()
}

// opinions says what each real server answers, under --oracle recorded:any. It quotes the first line in which that server's answer differs from the
// target's.
func opinions(step *evidence.StepEntry) (text string) {
	_, _, _, got := step.Sides()
	for i, o := range step.References {
		at := 0
		for at < len(o.Lines) && at < len(got) && o.Lines[at] == got[at] {
			at++
		}
		says := "the same as the target"
		if at < len(o.Lines) {
			says = safetext.Ellipsis(safetext.EscapeAll(strings.TrimSpace(o.Lines[at])), longLine)
		} else if at < len(got) {
			says = "ends before " + safetext.Ellipsis(safetext.EscapeAll(strings.TrimSpace(got[at])), longLine)
		}
		text += labeled([]string{"servers", ""}[min(i, 1)], says+"  "+faint.Render("("+strings.Join(o.Servers, ", ")+")"))
	}
	return text
}

// near reports whether a differing row is within n rows of row i.
func near(rows []Row, i, n int) bool {
	return slices.ContainsFunc(rows[max(0, i-n):min(len(rows), i+n+1)], func(r Row) bool { return r.Kind != Same })
}

func spans(list []Span) string {
	var b strings.Builder
	for _, s := range list {
		if s.Mark {
			b.WriteString(mark.Render(s.Text))
		} else {
			b.WriteString(s.Text)
		}
	}
	return b.String()
}

// cause returns the cause of a case, or "" if it would only repeat the difference that is shown next to it.
func cause(c *evidence.CaseEntry) string {
	_, step := c.FirstBad()
	if step == nil || c.Verdict == verdict.Known || c.NotRun || faulty(step) {
		return c.Cause
	}
	return ""
}

// faulty reports whether a side crashed, hung or broke an invariant in the step.
func faulty(s *evidence.StepEntry) bool {
	return s.Oracle != nil && s.Oracle.Fault != "" || s.Target != nil && s.Target.Fault != ""
}

// shorten abbreviates the unchanged spans of a long line. Both sides of a row have the same unchanged spans, so they stay comparable.
// A line without changes, such as one that only one side has, keeps its beginning.
func shorten(list []Span) []Span {
	if utf8.RuneCountInString(text(list)) <= longLine {
		return list
	} else if len(list) == 1 && !list[0].Mark {
		return []Span{{Text: safetext.Ellipsis(list[0].Text, 2*longLine)}}
	}
	out := make([]Span, 0, len(list))
	for i, s := range list {
		r := []rune(s.Text)
		head, tail := around, around
		if i == 0 {
			head = 0
		}
		if i == len(list)-1 {
			tail = 0
		}
		if !s.Mark && len(r) > head+tail+1 {
			s.Text = string(r[:head]) + "…" + string(r[len(r)-tail:])
		}
		out = append(out, s)
	}
	return out
}

// labeledLines puts a label before the first line, and aligns the others with it.
func labeledLines(label string, lines []string) string {
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(labeled(label, safetext.EscapeAll(line)))
		label = ""
	}
	return text.String()
}
