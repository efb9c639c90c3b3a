package report

import (
	"fmt"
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
	maxListed  = 50  // entries per section
	maxCode    = 300 // characters of a line
	maxChanged = 24  // lines of a difference
)

// Markdown renders a run for a pull request or a CI job summary: the result, and then what is new, fixed, inherited and not compared.
// Accepted causes are collapsed.
func Markdown(s *evidence.Summary) ([]byte, error) {
	m := &markdown{Summary: s}
	fmt.Fprintf(m, "## slotdiff %s: %s\n\n%s\n\n%s\n", s.Command, summaryTitle(s), prose(s.Meaning), ansi.Strip(Tally(s)))
	m.WriteString(scoreMarkdown(s))
	if s.Shard != "" {
		fmt.Fprintf(m, "\nShard %s.\n", s.Shard)
	}
	for _, line := range append([]string{unfinished(s), switchAdvice(s)}, s.OtherServers...) {
		if line != "" {
			fmt.Fprintf(m, "\n**%s**\n", prose(line))
		}
	}
	if hint := hint(s); hint != "" {
		fmt.Fprintf(m, "\n%s\n", prose(hint))
	}
	var fresh, open []finding
	for _, f := range findings(s) {
		switch {
		case f.isRuled():
		case f.class == verdict.Fail && !f.notRun:
			fresh = append(fresh, f)
		default:
			open = append(open, f)
		}
	}
	if fresh != nil {
		fmt.Fprintf(m, "\n### New\n\n%s\n", notation)
		m.list(fresh, true)
	}
	m.ruled("Fixed", "Only the reference fails here.", true)
	m.ruled("Inherited", "Both servers fail here in the same way.", false)
	m.notCompared(open)
	if known := accepted(s); len(known) > 0 {
		fmt.Fprintf(m, "\n<details><summary>%s known</summary>\n", plural(len(known), "cause"))
		m.list(known, false)
		m.WriteString("\n</details>\n")
	}
	m.WriteString(untestedMarkdown(s))
	return []byte(m.String()), nil
}

// notation explains the transcripts to a reader who has never seen a case.
const notation = "In the steps, `a`, `b` and `c` are nodes, `a/x` is a further connection, and `p`, `q` and `r` are scripted peers on the " +
	"cluster bus. Answers are in RESP: `:1` is an integer, `$-1` is nil, `*3` begins an array, and `-` an error. `$p.id` stands for the id of `p`, " +
	"a word such as `<varies>` for a value that is not compared, and `(missing)` for one that the server does not show. `fence` waits until a " +
	"node has read a peer's packets. Each entry begins with the description of its case, which says what Redis 8.6 does there."

// markdown is a summary that is being written.
type markdown struct {
	strings.Builder
	*evidence.Summary
}

// ruled lists the fixed faults, or the inherited ones.
func (m *markdown) ruled(title, meaning string, fixed bool) {
	list := slices.DeleteFunc(m.Ruled(), func(r evidence.Ruled) bool { return r.Fixed != fixed })
	if len(list) > 0 {
		fmt.Fprintf(m, "\n### %s\n\n%s\n\n", title, meaning)
	}
	for i, r := range list {
		if i == maxListed {
			fmt.Fprintf(m, "- %d more are in report.html.\n", len(list)-i)
			break
		}
		c := r.Cases[0]
		fmt.Fprintf(m, "- %s, in %s. %s", code(r.Title), plural(len(r.Cases), "case"), prose(c.About))
		if _, step := c.FirstBad(); step != nil && step.Line > 0 {
			fmt.Fprintf(m, " At %s.", code(step.Text))
		}
		m.WriteString("\n")
		block(&m.Builder, "  ", "sh", []string{c.ReplayCmd})
	}
}

// notCompared lists the findings that have kept cases from a verdict, the flaky cases, and the counts with their reasons.
func (m *markdown) notCompared(open []finding) {
	if open == nil && len(m.Unsteady) == 0 && m.Outcomes.Steps == nil {
		return
	}
	m.WriteString("\n### Not compared\n")
	m.list(open, false)
	if len(m.Unsteady) > 0 {
		fmt.Fprintf(m, "\n%d flaky, which passed only when retried:\n\n", len(m.Unsteady))
		for _, name := range slices.Sorted(maps.Keys(m.Unsteady)) {
			fmt.Fprintf(m, "- %s: %s\n", code(name), code(m.Unsteady[name]))
		}
	}
	m.WriteString(outcomesMarkdown(m.Summary))
}

// summaryTitle is the verdict of a run in a few words.
func summaryTitle(s *evidence.Summary) string {
	list := findings(s)
	switch {
	case doubt(s) != "":
		return doubt(s)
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
	s = visible(strings.Join(strings.Fields(s), " "))
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;",
		`\`, `\\`, "*", `\*`, "_", `\_`, "`", "\\`", "[", `\[`, "]", `\]`, "|", `\|`).Replace(s)
}
