package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Limits that make the end of a run fit one screen.
const (
	// maxFull is the most findings for which the expected and actual answers are printed. With more, each gets one line.
	maxFull = 3
	// The table of findings has between minLines and maxLines rows. On a terminal it gets the lines that remain after otherLines, which the rest of
	// the result needs.
	minLines, maxLines, otherLines = 3, 15, 21
	// logWidth is the width of a table that is not written to a terminal. A table narrower than placeWidth leaves out the column "first in".
	logWidth, placeWidth = 130, 100
)

// writeFindings prints what needs attention, and what the run has written to a baseline.
func writeFindings(b *strings.Builder, s *evidence.Summary, bad []finding, opts Options) {
	all := append(slices.DeleteFunc(slices.Clone(bad), func(f finding) bool { return f.isAddition() }), written(s)...)
	var list []finding
	for _, f := range all {
		if f.evidence == "" && !slices.ContainsFunc(list, func(g finding) bool { return f.written == "" && f.sameStep(&g) }) {
			list = append(list, f)
		}
	}
	if len(list) > maxFull && !(opts.Verbose && s.Campaign != nil) {
		writeTable(b, s, all, opts)
		return
	}
	for i := range list {
		b.WriteString("\n")
		if f := &list[i]; f.written == "" {
			b.WriteString(f.full())
		} else {
			b.WriteString(style[f.class].Render(f.label()) + " " + bold.Render(ansi.Truncate(safetext.EscapeAll(f.title), logWidth, "…")) + "\n" +
				optional("also", f.alike()) + labeled("at", f.place()+", written to "+f.written))
		}
	}
	writeLacking(b, all)
}

// writeTable prints a row for each of the most severe findings, and counts the others. The findings that only say that a feature is missing share one
// line.
func writeTable(b *strings.Builder, s *evidence.Summary, all []finding, opts Options) {
	list := slices.DeleteFunc(slices.Clone(all), func(f finding) bool { return f.isLack() && f.lead.tier == tierOther })
	rows, width := maxLines, opts.lineWidth()
	if opts.Live {
		rows = min(maxLines, max(minLines, cmp.Or(opts.Height, 100)-otherLines))
	}
	shown := list[:min(rows, len(list))]
	for opts.Live && len(shown) > minLines && len(shown)+countHeadings(shown) > rows {
		shown = shown[:len(shown)-1]
	}
	places := 0
	for i := range shown {
		if width >= placeWidth && s.Campaign == nil {
			places = min(width/3, max(places, len(shown[i].at())))
		}
	}
	row := func(class verdict.Verdict, severity string, cases any, what, place string) string {
		const before = len("inherited  cases  ")
		room := max(20, width-before-places-2)
		what = ansi.Truncate(what, room, "…")
		if places > 0 {
			what += strings.Repeat(" ", room-ansi.StringWidth(what)+2) + faint.Render(place)
		}
		return fmt.Sprintf("%s  %5v  %s\n", style[class].Render(fmt.Sprintf("%-9s", severity)), cases, what)
	}
	unit := "cases"
	if s.Campaign != nil {
		unit = "found"
	}
	b.WriteString("\n" + row("", "severity", unit, "cause", "first in"))
	for i := range shown {
		f := &shown[i]
		if heading := headingOf(shown, i); heading != "" {
			b.WriteString(bold.Render(heading) + "\n")
		}
		what := f.titled(f.withoutCommonStart(f.summary()))
		if f.isDocumented() {
			what = "documented: " + what
		}
		b.WriteString(row(f.class, f.rank(), f.count, safetext.EscapeAll(what), safetext.EscapeAll(f.at())))
	}
	if rest := list[len(shown):]; len(rest) > 0 {
		fmt.Fprintf(b, "%d more in the report: %s\n", len(rest), byRank(rest))
	}
	if shareACase(shown) && !opts.Live {
		b.WriteString("a case with several causes counts in each of their rows\n")
	}
	if text := notRunText(s, all); text != "" {
		b.WriteString(ansi.Truncate(text, width, "…") + "\n")
	}
	if len(shown) > 0 {
		if !opts.Live || cmp.Or(opts.Height, 100)-otherLines-len(shown) >= exampleLines {
			b.WriteString(shown[0].example(width))
		}
		if look := shown[0].lookInLine(); look != "" && headingOf(shown, 0) == "" {
			b.WriteString(ansi.Truncate("for the first, "+look, width, "…") + "\n")
		}
		fmt.Fprintf(b, "replay the first: %s\n", shown[0].first.ReplayCmd)
	}
}

// headingOf returns the line above a row of the table that begins the findings of another suspect, or "".
func headingOf(rows []finding, i int) string {
	var above evidence.Location
	if i > 0 {
		above = rows[i-1].suspect()
	}
	switch suspect := rows[i].suspect(); {
	case suspect == above:
		return ""
	case suspect.File == "":
		return "without a changed function to look in"
	}
	return rows[i].lookInLine()
}

func countHeadings(rows []finding) (n int) {
	for i := range rows {
		if headingOf(rows, i) != "" {
			n++
		}
	}
	return n
}

// shareACase reports whether one case shows several of the findings.
func shareACase(list []finding) bool {
	shownBy := map[*evidence.CaseEntry]int{}
	for i, f := range list {
		for _, h := range f.hits {
			if other, ok := shownBy[h.In]; ok && other != i {
				return true
			}
			shownBy[h.In] = i
		}
	}
	return false
}

// exampleLines is the height of [finding.example].
const exampleLines = 3

// example shows the step and both answers of the first row of a table, whose own line may cut them off. It is empty for a finding that is
// not a wrong answer in a case.
func (f *finding) example(width int) string {
	_, step := f.step()
	if !f.isDifference() || f.ofCampaign || step == nil || f.hits == nil || f.hits[0].Want == "" || f.hits[0].Got == "" {
		return ""
	}
	line := func(label, text string) string {
		return ansi.Truncate(label+safetext.EscapeAll(firstLine(text)), width, "…") + "\n"
	}
	return line("the first: ", step.Text) + line("  want     ", f.hits[0].Want) + line("  got      ", f.hits[0].Got)
}

// isLack reports whether the finding is something that the target lacks, such as a feature, and that keeps cases from running.
func (f *finding) isLack() bool { return f.notRun && f.severity == causekey.Missing && !f.ofCampaign }

// rank returns the word in the first column of the table: the finding's severity, such as "routing" or "crash", or else its word, such as "inherited".
func (f *finding) rank() string {
	switch {
	case f.class == verdict.OracleFault || f.severity == 0 || f.isRuled():
		return string(f.word())
	case f.fatal:
		return kindMarks[f.hits[0].Of.Kind]
	}
	return f.severity.String()
}

// summary is the finding in one line.
func (f *finding) summary() string {
	if len(f.causes) == 0 || f.ofCampaign {
		return f.title
	}
	if f.isAddition() {
		return novelty(f.hits[0].Added, safetext.EscapeAll)
	}
	if text := f.plainly(); text != "" {
		return text
	}
	g, grouped := causekey.GroupOf(f.causes[0])
	switch key := causekey.Parse(f.causes[0]); {
	case f.fatal || f.class == verdict.OracleFault:
		at := strings.TrimPrefix(f.causes[0], key.Kind+" ")
		if _, step := f.step(); step != nil && step.Line > 0 {
			when := ", at "
			if failedAfterItsAnswer(step) {
				when = ", after the answer to "
			}
			at += when + firstLine(step.Text)
		}
		return at
	case f.notRun || !grouped:
		return firstLine(f.title)
	case f.change && len(f.members()) > 1 && key.Swap() == "" && g.Theme != causekey.MissingCommands: // other commands may differ in other ways
		return firstLine(f.title) + "; also " + f.alike()
	case len(f.members()) > 1 || g.Theme == causekey.MissingCommands:
		return causekey.List(g.Theme, f.members())
	}
	return firstLine(f.title)
}

// withoutCommonStart replaces the common beginning of the two values in a title by "…" if that beginning is so long that the row would be cut off
// before the values differ.
func (f *finding) withoutCommonStart(title string) string {
	const long = 24
	if f.hits == nil {
		return title
	}
	got, want := strings.SplitAfter(f.hits[0].Got, " "), strings.SplitAfter(f.hits[0].Want, " ")
	same := 0
	for same < min(len(got), len(want))-1 && got[same] == want[same] {
		same++
	}
	if start := strings.Join(got[:same], ""); len(start) > long {
		return strings.Replace(title, start, "… ", 2)
	}
	return title
}

// byRank counts findings by their first column: "3 routing, 20 data".
func byRank(list []finding) string {
	var ranks []string
	count := map[string]int{}
	for i := range list {
		rank := list[i].rank()
		if count[rank]++; count[rank] == 1 {
			ranks = append(ranks, rank)
		}
	}
	for i, rank := range ranks {
		ranks[i] = fmt.Sprintf("%d %s", count[rank], rank)
	}
	return strings.Join(ranks, ", ")
}

// notRunText names the findings that [writeTable] leaves out of its rows, or is empty.
func notRunText(s *evidence.Summary, all []finding) string {
	var keys, names []string
	for _, f := range all {
		if f.isLack() {
			keys = append(keys, f.causes[0])
			names = append(names, fmt.Sprintf("%s (%d)", safetext.EscapeAll(causekey.Parse(f.causes[0]).Lacked()), f.count))
		}
	}
	if keys == nil {
		return ""
	}
	return fmt.Sprintf("%s not compared, for want of %s", plural.Of(casesWith(s, keys), "case"), strings.Join(names, ", "))
}
