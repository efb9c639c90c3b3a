package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// scored reports whether a run is shown with the score of its profiles. One case has no score worth a table.
func scored(s *evidence.Summary) bool { return len(s.Profiles) > 0 && len(s.Cases) > 1 }

// profileHeading returns the heading of the first column of the table of profiles. It says so if only some of the profiles' cases have run.
func profileHeading(s *evidence.Summary) string {
	if s.Unselected > 0 || s.Progress.KeptCases > 0 || s.Interrupted {
		return "profile (selected cases)"
	}
	return "profile"
}

// nextHeading returns the heading of the column that [next] fills, or "" if that column is empty.
func nextHeading(sum *evidence.Summary) string {
	if !slices.ContainsFunc(sum.Profiles, func(s evidence.Score) bool { return next(sum, s) != "" }) {
		return ""
	}
	return "implement next"
}

// next says what to implement next in a profile. It is empty if all of its cases pass, and between two releases.
func next(sum *evidence.Summary, s evidence.Score) string {
	if s.Next == "" || sum.BetweenReleases() {
		return ""
	}
	return fmt.Sprintf("%s (%s)", ansi.Truncate(safetext.EscapeAll(toImplement(sum, s.Next)), maxCause, "…"), plural.Of(s.NextCases, "case"))
}

// toImplement names a cause in the words of someone who has to fix it, for example as the name of the missing command.
func toImplement(sum *evidence.Summary, cause string) string {
	key := causekey.Parse(cause)
	at := slices.IndexFunc(sum.Causes, func(e evidence.CauseEntry) bool { return e.Cause == cause })
	switch {
	case cause == causekey.MissingCommand(key.Subject):
		return key.Subject
	case key.Kind == causekey.Divergence && at >= 0:
		return firstLine(sum.Causes[at].Title)
	case key.Kind == causekey.TargetCrash || key.Kind == causekey.SetUp:
		return strings.TrimPrefix(cause, "target-")
	}
	return key.Name()
}

// printsScore reports whether the text of a result has a table of profiles. The table says little about two builds, so with --new it takes -v.
func printsScore(s *evidence.Summary, opts Options) bool {
	return scored(s) && (s.Policy.ReferenceKind != refkind.OtherBuild || opts.Verbose)
}

// withoutProfile returns the cases that count for no profile, such as the results that stand for a gate's episodes.
func withoutProfile(s *evidence.Summary) (cases []*evidence.CaseEntry) {
	for i := range s.Cases {
		if c := &s.Cases[i]; !slices.ContainsFunc(s.Profiles, func(p evidence.Score) bool { return p.Profile == c.Profile }) {
			cases = append(cases, c)
		}
	}
	return cases
}

// scoreText is the table of profiles. It counts in the words of the result, and adds up to the line "tested:".
func scoreText(s *evidence.Summary, opts Options) string {
	if !printsScore(s, opts) {
		return ""
	}
	const longestProfile = 9
	rows, words, heading := scoreRows(s), wordsIn(s), profileHeading(s)
	line := func(name string, cell func(outcome.Word) any, next string) string {
		cells := []string{fmt.Sprintf("%-*s", max(len(heading), longestProfile), name)}
		for _, w := range words {
			cells = append(cells, fmt.Sprintf("%*v", len(w), cell(w)))
		}
		return ansi.Truncate(strings.TrimSpace(strings.Join(append(cells, next), "  ")), opts.lineWidth(), "…")
	}
	lines := []string{faint.Render(line(heading, func(w outcome.Word) any { return w }, nextHeading(s)))}
	for _, row := range rows {
		lines = append(lines, line(row.Name, func(w outcome.Word) any { return row.Counts[w] }, row.Next))
	}
	return strings.Join(lines, "\n") + "\n\n"
}

// scoreMarkdown is the score as a Markdown table.
func scoreMarkdown(s *evidence.Summary) string {
	if !scored(s) || s.BetweenReleases() {
		return ""
	}
	var b strings.Builder
	words := wordsIn(s)
	fmt.Fprintf(&b, "\n| %s |", profileHeading(s))
	for _, w := range words {
		fmt.Fprintf(&b, " %s |", w)
	}
	b.WriteString(" implement next |\n|---|" + strings.Repeat("--:|", len(words)) + "---|\n")
	for _, row := range scoreRows(s) {
		fmt.Fprintf(&b, "| %s |", prose(row.Name))
		for _, w := range words {
			fmt.Fprintf(&b, " %d |", row.Counts[w])
		}
		fmt.Fprintf(&b, " %s |\n", prose(row.Next))
	}
	return b.String()
}

// scoreView is a row of the score on the page.
type scoreView struct {
	tally
	Next string
}

// ProfileHeading returns the heading of the first column of the table of profiles, for the page's template.
func (p *pageData) ProfileHeading() string { return profileHeading(p.Summary) }

// otherRow names the row for cases without a profile. A stopped run knows no profile for the cases that it did not start.
const otherRow = "other"

// scoreRows has a row for each profile, and every case of the run is in exactly one row. A run without profiles has no rows.
func scoreRows(s *evidence.Summary) (rows []scoreView) {
	if len(s.Profiles) == 0 {
		return nil
	}
	for _, p := range s.Profiles {
		row := scoreView{tally{Name: p.Profile}, next(s, p)}
		for i := range s.Cases {
			if c := &s.Cases[i]; c.Profile == p.Profile {
				row.count(wordOf(c))
			}
		}
		rows = append(rows, row)
	}
	other := scoreView{Name: otherRow}
	for _, c := range withoutProfile(s) {
		other.count(wordOf(c))
	}
	for range s.NotRun {
		other.count(outcome.WordNotCompared)
	}
	if len(other.Counts) > 0 {
		rows = append(rows, other)
	}
	return rows
}

// markNotRun changes the title of a finding that has kept its first case from running, so that it names the missing feature or the failed set-up.
func (f *finding) markNotRun(e *evidence.CauseEntry) {
	if f.ofCampaign && e.Kind == verdict.Lacks {
		f.notRun, f.title, f.evidence = true, "the target "+e.Cause, e.Title
	}
	if !f.first.NotRun || f.fatal || !stopped(f.first, e.Line) {
		return
	}
	f.notRun = true
	if e.Kind == verdict.Lacks {
		f.title, f.evidence = fmt.Sprintf("%s: %s", e.Cause, plural.Of(e.Count, "case")), e.Title
	} else {
		f.title = "set-up fails: " + e.Title
	}
}

// stopped reports whether the step on a line is the one that ended a case which was not run. It must be the last step that did not pass, because
// earlier steps may have differences of their own.
func stopped(c *evidence.CaseEntry, line int) bool {
	last := 0
	for _, p := range c.Phases {
		for _, step := range p.Bad {
			last = max(last, step.Line)
		}
	}
	return line >= last
}

// writeLacking prints a line for each missing feature, with what the probe saw.
func writeLacking(b *strings.Builder, list []finding) {
	gap := "\n"
	for _, f := range list {
		if f.evidence != "" {
			fmt.Fprintf(b, "%s%s %s  %s\n", gap, style[f.class].Render(f.label()), bold.Render(f.title),
				faint.Render("("+ansi.Truncate(safetext.EscapeAll(f.evidence), 80, "…")+")"))
			gap = ""
		}
	}
}
