package report

import (
	"fmt"
	"html"
	"maps"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

// These limit the Markdown summary. GitHub rejects a summary of more than a megabyte.
const (
	maxListed  = 50  // causes per list
	maxCode    = 300 // characters of a line
	maxChanged = 10  // lines of a difference
)

// Markdown renders a run as a CI job summary: the result, then each cause with its count, first case, diff and replay command. Accepted
// causes are collapsed.
func Markdown(s *evidence.Summary) ([]byte, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "## slotdiff %s: %s\n\n%s\n\n%s\n", s.Command, summaryTitle(s), prose(s.Meaning), ansi.Strip(Tally(s)))
	fmt.Fprintf(&b, "\nExcused: %s.\n", excused(s))
	b.WriteString(scoreMarkdown(s))
	if s.Shard != "" {
		fmt.Fprintf(&b, "\nShard %s.\n", s.Shard)
	}
	if left := unfinished(s); left != "" {
		fmt.Fprintf(&b, "\n**%s**\n", prose(left))
	}
	for _, line := range s.OtherServers {
		fmt.Fprintf(&b, "\n**%s**\n", prose(line))
	}
	if hint := hint(s); hint != "" {
		fmt.Fprintf(&b, "\n%s\n", prose(hint))
	}
	list(&b, findings(s))
	if len(s.Unsteady) > 0 {
		fmt.Fprintf(&b, "\n%d flaky, which passed only when retried:\n\n", len(s.Unsteady))
		for _, name := range slices.Sorted(maps.Keys(s.Unsteady)) {
			fmt.Fprintf(&b, "- %s: %s\n", code(name), code(s.Unsteady[name]))
		}
	}
	if known := accepted(s); len(known) > 0 {
		fmt.Fprintf(&b, "\n<details><summary>%s known</summary>\n", plural(len(known), "cause"))
		list(&b, known)
		b.WriteString("\n</details>\n")
	}
	return []byte(b.String()), nil
}

// summaryTitle is the verdict of a run in a few words.
func summaryTitle(s *evidence.Summary) string {
	list := findings(s)
	switch {
	case len(list) > 0:
		return conclusion(s, list)
	case s.ExitCode == verdict.ExitOK:
		return "passed"
	case s.Interrupted:
		return "not finished"
	default:
		return fmt.Sprintf("not passed, exit code %d", s.ExitCode)
	}
}

// list writes causes as a numbered list, with a heading for each severity of those that fail the run.
func list(b *strings.Builder, all []finding) {
	for i, f := range all {
		if f.class == verdict.Fail && f.severity != 0 && i < maxListed && (i == 0 || all[i-1].severity != f.severity) {
			fmt.Fprintf(b, "\n### %s\n", f.severity.Title())
		}
		if i == maxListed {
			fmt.Fprintf(b, "\n%d more are in report.html.\n", len(all)-maxListed)
			break
		}
		number := fmt.Sprintf("%d. ", i+1)
		indent := strings.Repeat(" ", len(number))
		fmt.Fprintf(b, "\n%s**%s** in %s: %s\n\n%sFirst in %s.", number, f.label, plural(f.count, "case"), code(f.title), indent,
			code(f.at()))
		if a := f.alike(); a != "" {
			fmt.Fprintf(b, " The same in %s.", prose(a))
		}
		if f.known != "" {
			fmt.Fprintf(b, " Known: %s", prose(f.known))
		}
		b.WriteString("\n")
		if _, step := f.step(); step != nil && f.known == "" {
			block(b, indent, "diff", changed(step))
		}
		block(b, indent, "sh", []string{f.first.ReplayCmd})
	}
}

// changed returns the lines in which the sides of a step differ, as a diff.
func changed(step *evidence.StepEntry) []string {
	wantName, gotName, want, got := step.Sides()
	out := []string{"--- " + wantName, "+++ " + gotName}
	for _, r := range Align(want, got) {
		if r.Kind == Same {
			continue
		}
		if len(out) >= 2+maxChanged {
			return append(out, " …")
		}
		if r.WantLine > 0 {
			out = append(out, "-"+text(shorten(r.Want)))
		}
		if r.GotLine > 0 {
			out = append(out, "+"+text(shorten(r.Got)))
		}
	}
	return out
}

// block writes a fenced code block inside a list item.
func block(b *strings.Builder, indent, language string, lines []string) {
	fence := strings.Repeat("`", max(3, longestRun(strings.Join(lines, "\n"))+1))
	fmt.Fprintf(b, "\n%s%s%s\n", indent, fence, language)
	for _, l := range lines {
		for part := range strings.SplitSeq(l, "\n") {
			fmt.Fprintf(b, "%s%s\n", indent, safetext.Ellipsis(visible(part), maxMessage))
		}
	}
	fmt.Fprintf(b, "%s%s\n", indent, fence)
}

// code formats a line as inline code, whatever it contains.
func code(s string) string {
	s = safetext.Ellipsis(visible(firstLine(s)), maxCode)
	fence := strings.Repeat("`", longestRun(s)+1)
	if strings.HasPrefix(s, "`") || strings.HasSuffix(s, "`") || s == "" {
		s = " " + s + " "
	}
	return fence + s + fence
}

// longestRun is the length of the longest run of backticks.
func longestRun(s string) (longest int) {
	for run := range strings.FieldsFuncSeq(s, func(r rune) bool { return r != '`' }) {
		longest = max(longest, len(run))
	}
	return longest
}

// prose escapes free text so that none of it is markup.
func prose(s string) string {
	s = html.EscapeString(visible(strings.Join(strings.Fields(s), " ")))
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "`", "\\`", "[", `\[`, "]", `\]`, "|", `\|`).Replace(s)
}
