package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file has the parts of a report that only a campaign fills.

// fuzzers says what each fuzzer of a campaign has done, or why it was left out. It is empty if the campaign has only one fuzzer.
func fuzzers(s *evidence.Summary) (out []fact) {
	if s.Campaign == nil {
		return nil
	}
	for _, f := range s.Campaign.Fuzzers {
		out = append(out, fact{safetext.EscapeAll(f.Name), safetext.EscapeAll(f.Work)})
	}
	return out
}

// maxMissing is how many things of one kind, such as commands, a report names as not covered. summary.json has all of them.
const maxMissing = 12

// kindTitles has the headings of the kinds of coverage. Any other is headed by its name.
var kindTitles = map[string]string{
	"answer":    "kinds of answer",
	"command":   "commands",
	"directive": "directives",
	"error":     "kinds of error",
	"event":     "events in a cluster",
	"large":     "large inputs",
	"packet":    "kinds of packet",
	"route":     "ways to route a key",
	"pair":      "pairs of a state and an input",
	"pairs":     "pairs of directives' values",
	"quirk":     "known bugs of the reference",
	"rule":      "rules that reject a packet",
	"state":     "states of a node or a connection",
}

// coverageRow is one kind of coverage, such as "packet", "3 of 4 (75 %)", "UPDATE".
type coverageRow struct{ Kind, Met, Missing string }

func coverageRows(s *evidence.Summary) (rows []coverageRow) {
	kinds := s.Pairs
	if s.Campaign != nil {
		kinds = s.Campaign.Coverage
	}
	for _, c := range kinds {
		row := coverageRow{Kind: safetext.EscapeAll(cmp.Or(kindTitles[c.Kind], c.Kind)), Met: fmt.Sprint(c.Met)}
		if c.Total > 0 {
			row.Met = fmt.Sprintf("%d of %d (%d %%)", c.Met, c.Total, 100*c.Met/c.Total)
		}
		var names []string
		for i, name := range c.Missing {
			if i == maxMissing {
				names = append(names, fmt.Sprintf("and %d more in summary.json", len(c.Missing)-i))
				break
			}
			names = append(names, safetext.EscapeAll(strings.TrimPrefix(name, c.Kind+":")))
		}
		row.Missing = strings.Join(names, ", ")
		rows = append(rows, row)
	}
	return rows
}

// campaignDetails returns the further counts and the coverage of a campaign, which only -v shows.
func campaignDetails(s *evidence.Summary) string {
	if s.Campaign == nil {
		return ""
	}
	var b strings.Builder
	for _, line := range s.Campaign.Details {
		b.WriteString(safetext.EscapeAll(line) + "\n")
	}
	for _, row := range coverageRows(s) {
		b.WriteString(strings.TrimSuffix(fmt.Sprintf("coverage of %s: %s, not %s", row.Kind, row.Met, row.Missing), ", not ") + "\n")
	}
	return b.String()
}

func coverageMarkdown(s *evidence.Summary) string {
	var b strings.Builder
	for i, row := range coverageRows(s) {
		if i == 0 {
			b.WriteString("\n### Coverage\n\n| kind | met | not met |\n|---|--:|---|\n")
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n", prose(row.Kind), row.Met, prose(row.Missing))
	}
	return b.String()
}

// maxBugLines is how many lines of a bug's stack the terminal shows, and at least how many of its steps. The bug's own report has more.
const maxBugLines = 8

// firstLines formats the beginning of a part of a bug report, such as its stack, which may be empty.
func firstLines(label, text string, limit int) string {
	if text = strings.TrimSpace(text); text == "" {
		return ""
	}
	return labeledLines(label, firstItems(strings.Split(text, "\n"), limit, func(line string) string { return safetext.Ellipsis(line, longLine) }))
}

// allLines formats a part of a bug report in which any line may be the one that matters, such as the fields of a packet.
func allLines(label, text string) string { return firstLines(label, text, math.MaxInt) }

// lastSteps returns the end of a bug's steps, because their beginning is only the set-up. It cuts no step in two, and keeps the last packet.
func lastSteps(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	start := max(0, len(lines)-maxBugLines)
	for i, line := range slices.Backward(lines) {
		if sendsPacket.MatchString(line) {
			start = min(start, i)
			break
		}
	}
	for start > 0 && strings.HasPrefix(lines[start], " ") {
		start--
	}
	if start > 1 {
		lines = slices.Replace(lines, 0, start, fmt.Sprintf("(%d earlier lines are in report.html)", start))
	}
	return strings.Join(lines, "\n")
}

// fuzzed formats the body of a fuzzer's finding: its trigger, its stack, its last steps and what is wrong with the answer. [finding.stepped] does the same for a case.
func (f *finding) fuzzed() string {
	c, text := f.first, ""
	if p := c.Bug; p != nil {
		text += allLines("after", p.Trigger)
	}
	if len(c.Causes) > 0 {
		text += labeled("cause", safetext.Ellipsis(safetext.EscapeAll(c.Causes[0]), maxCode))
	}
	if p := c.Bug; p != nil {
		text += firstLines("stack", p.Stack, maxBugLines)
		if p.Unreduced {
			text += labeled("steps", p.ReductionNote())
		} else {
			text += allLines("steps", lastSteps(p.Steps))
		}
		if p.Diff != "" {
			text += allLines("diff", p.Diff)
		} else if f.isDifference() {
			text += allLines("want", p.Expected) + allLines("got", p.Actual)
		}
		text += optional("bug", safetext.EscapeAll(p.Row))
	}
	return text + optional("also", f.alike()) + optional("seen", safetext.EscapeAll(c.About))
}
