package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// These limit the Markdown summary. GitHub rejects a summary of more than a megabyte.
const (
	maxListed  = 50  // items per section
	maxCode    = 300 // characters of a line
	maxChanged = 24  // lines of a difference
)

// maxWords limits the words that a summary shows besides its findings, as long as nothing is unfolded, so that it can be read at a glance.
const maxWords = 80

// Markdown renders a run for a pull request or a CI job summary: the result, what fails the run, and what was compared. The rest is folded.
func Markdown(s *evidence.Summary) ([]byte, error) {
	s = withoutFixesInControl(s)
	m := &markdown{Summary: s}
	fmt.Fprintf(m, "## slotdiff %s: %s\n", s.Command, strings.TrimSuffix(summaryTitle(s)+"; "+prose(obstacle(s)), "; ")+clockWarning(s))
	var fresh, added, open []finding
	for _, f := range findings(s) {
		switch {
		case f.isRuled():
		case f.isAddition():
			added = append(added, f)
		case f.class == verdict.Fail:
			fresh = append(fresh, f)
		default:
			open = append(open, f)
		}
	}
	if fresh == nil && added == nil && s.ExitCode != outcome.ExitOK {
		fresh, open = open, nil
	}
	m.list(fresh, maxFull)
	for _, line := range s.Bugs.Joined {
		fmt.Fprintf(m, "\n- %s\n", prose(line))
	}
	m.bugs("", s.Bugs.Others, false)
	if s.Campaign != nil && s.Campaign.Index != "" {
		fmt.Fprintf(m, "\nAll bugs are in [%s](<%s>).\n", code(s.Campaign.Index), s.Campaign.IndexLink)
	}
	m.unconfirmed()
	m.sighted()
	if lines := additionLines(s, code); lines != nil {
		fmt.Fprintf(m, "\n**Added.** %s\n", strings.Join(lines, " "))
	}
	m.offer()
	m.overview()
	fmt.Fprintf(m, "\n<details><summary>Details</summary>\n\n%s\n\n%s\n%s", prose(commandOnce(s.Meaning)), amount(s)+", in "+took(s.DurationMS), scoreMarkdown(s))
	for _, f := range fuzzers(s) {
		fmt.Fprintf(m, "\n- %s: %s\n", code("fuzz "+f.Name), prose(f.Value))
	}
	if fresh != nil && s.Campaign == nil {
		fmt.Fprintf(m, "\n%s\n", notation)
	}
	if added != nil {
		m.WriteString("\n### Added\n")
		m.list(added, 0)
	}
	m.ruled("Fixed", "Only the reference fails here.", true)
	m.ruled("Inherited", "Both servers fail here in the same way.", false)
	m.notCompared(open)
	if known := accepted(s); len(known) > 0 {
		m.WriteString("\n### Accepted\n")
		m.list(known, 0)
	}
	m.WriteString(coverageMarkdown(s) + untestedMarkdown(s) + "\n</details>\n")
	return []byte(m.String()), nil
}

func (m *markdown) sighted() {
	list := sightings(m.Summary)
	if len(list) > 0 {
		m.WriteString("\n### Unclear\n\nThe target failed, but too rarely to compare the builds. With `--fail-flaky`, this fails the run.\n")
	}
	for _, c := range list {
		fmt.Fprintf(m, "\n- %s\n", code(sightingTitle(&c)))
		block(&m.Builder, "  ", "sh", []string{c.ReplayCmd})
	}
}

// unconfirmed lists the flaky cases that make a run inconclusive.
func (m *markdown) unconfirmed() {
	listed := 0
	for i := range m.Cases {
		c := &m.Cases[i]
		if why := m.Unsteady[c.Case]; why != "" && c.Outcomes.Has(outcome.Unconfirmed) && m.ExitCode == outcome.ExitInconclusive && listed < maxFull {
			listed++
			fmt.Fprintf(m, "\n**Unclear: the target failed, but retries did not confirm it**, in %s: %s\n", code(c.Case), prose(firstResult(why)))
		}
	}
}

// offer shows the lines that accept the run's changes, if they fit.
func (m *markdown) offer() {
	o := m.Offer
	if o == nil {
		return
	}
	fmt.Fprintf(m, "\n<details><summary>Intended? Commit these lines to accept it</summary>\n\nAdd them to the end of %s.", code(o.File))
	if !o.InUse {
		m.WriteString(" slotdiff's GitHub Action reads that file by default. In any other job, pass it with `--baseline`.")
	}
	fmt.Fprintf(m, " They are in %s in the job's artifact.\n", code(evidence.OfferFile))
	if text := o.Text(); len(text) <= maxMessage {
		block(&m.Builder, "", "", strings.Split(strings.TrimSpace(text), "\n"))
	}
	m.WriteString("\n</details>\n")
}

// overview writes what was compared, and what keeps the run from proving more, such as unfinished cases. The less urgent lines are written only if
// they fit into [maxWords].
func (m *markdown) overview() {
	lines := []string{m.compared()}
	warnings := []string{unfinished(m.Summary), switchAdvice(m.Summary)}
	if m.Campaign == nil { // every campaign leaves something out
		warnings = append(warnings, m.LeftOut...)
	}
	for _, line := range warnings {
		if line != "" {
			lines = append(lines, "**"+prose(line)+"**")
		}
	}
	urgent, more := untestedInShort(m.Summary)
	lines = append(lines, urgent...)
	for _, line := range m.OtherServers {
		more = append(more, "**"+prose(line)+"**")
	}
	const frame = 6 // the words of the heading and of the fold
	for _, line := range append(more, m.excused(), prose(hint(m.Summary))) {
		if line != "" && frame+len(strings.Fields(strings.Join(lines, " ")+" "+line)) <= maxWords {
			lines = append(lines, line)
		}
	}
	fmt.Fprintf(m, "\n%s\n", strings.Join(lines, "\n\n"))
}

// compared names the two sides, and says how much of the run was compared.
func (m *markdown) compared() string {
	steps := m.Outcomes.Steps
	if m.Campaign != nil {
		return prose(tested(m.Summary)) + "."
	}
	if m.Target == nil || steps == nil {
		return prose(commandOnce(m.Meaning))
	}
	target, against := sides(m.Summary)
	text := fmt.Sprintf("%s against %s", code(target), code(against))
	if !m.Live {
		text += ", as recorded"
	}
	text += fmt.Sprintf(": %d of %s compared, in %s", steps.Total()-steps.Of(outcome.KindNotCompared), plural.Of(steps.Total(), "step"),
		plural.Of(len(m.Cases), "case"))
	if m.Shard != "" {
		text += " of shard " + m.Shard
	}
	return text + "."
}

// excused counts the cases that pass although something went wrong in them. It is empty if there are none.
func (m *markdown) excused() string {
	counts := map[string]int{"unclear": len(m.Unsteady)}
	for i := range m.Cases {
		switch c := &m.Cases[i]; {
		case c.Ruling.IsFixed():
			counts["fixed"]++
		case c.Ruling.IsInherited():
			counts["inherited"]++
		case c.Outcomes.Has(outcome.Accepted):
			counts["accepted"]++
		}
	}
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		if counts[what] > 0 {
			parts = append(parts, fmt.Sprint(counts[what], " ", what))
		}
	}
	if parts == nil {
		return ""
	}
	if m.Campaign != nil {
		return "Findings: " + strings.Join(parts, ", ") + "."
	}
	return "Cases: " + strings.Join(parts, ", ") + "."
}

// notation explains the transcripts to a reader who has never seen a case.
const notation = "The target is the server under test, and the reference (or oracle) is the server that it is compared with. A case is a " +
	"test script. Its final state is that of the cluster after the last step, which is compared value by value. " +
	"An inherited fault is a bug that both servers have, and a fixed fault is one that only the reference has.\n\n" +
	"In the steps, `a`, `b` and `c` are nodes, `a/x` is another connection to `a`, and `p`, `q` and `r` are scripted peers on the " +
	"cluster bus. Answers are in RESP: `:1` is an integer, `$-1` is nil, `*3` begins an array, and `-` an error. `$p.id` stands for the id of `p`, " +
	"a word such as `<varies>` for a value that is not compared, and `(missing)` for one that the server does not show. `fence` waits until a " +
	"node has read a peer's packets. `row GET` sends GET many times, with different arguments and to keys in different states. " +
	"Each entry begins with the description of its case, which says what Redis 8.6 does there."

// markdown is a summary that is being written.
type markdown struct {
	strings.Builder
	*evidence.Summary
}

// ruled writes a section that lists the fixed failures, or with fixed false the inherited ones.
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
		if r.Title == outcome.Shipped {
			fmt.Fprintf(m, "- In %s, %s; %s.\n", plural.Of(len(r.Cases), "case"), r.Title, prose(howToShow))
			continue
		}
		c := r.Cases[0]
		if m.Campaign != nil {
			fmt.Fprintf(m, "- %s, seen %s.", code(r.Title), prose(c.About))
		} else {
			fmt.Fprintf(m, "- %s, in %s. %s", code(r.Title), plural.Of(len(r.Cases), "case"), prose(c.About))
		}
		if _, step := c.FirstBad(); step != nil && step.Line > 0 {
			fmt.Fprintf(m, " At %s.", code(step.Text))
		}
		m.WriteString("\n")
		block(&m.Builder, "  ", "sh", []string{c.ReplayCmd})
	}
}

// notCompared writes the section "Not compared": the findings in open, which have kept cases from a verdict, the flaky cases, and the counts of steps
// with the reasons why some were not compared.
func (m *markdown) notCompared(open []finding) {
	if open == nil && len(m.Unsteady) == 0 && m.Outcomes.Steps == nil {
		return
	}
	m.WriteString("\n### Not compared\n")
	m.list(open, 0)
	if m.Campaign != nil {
		for _, line := range m.LeftOut {
			fmt.Fprintf(m, "\n- Left out: %s\n", prose(line))
		}
	}
	if len(m.Unsteady) > 0 {
		fmt.Fprintf(m, "\n%d unclear, which passed only when retried:\n\n", len(m.Unsteady))
		for _, name := range slices.Sorted(maps.Keys(m.Unsteady)) {
			fmt.Fprintf(m, "- %s: %s\n", code(name), code(firstResult(m.Unsteady[name])))
		}
	}
	m.WriteString(outcomesMarkdown(m.Summary))
}

// summaryTitle is the verdict of a run in a few words.
func summaryTitle(s *evidence.Summary) string {
	list := findings(s)
	switch {
	case bugsHeadline(s) != "":
		return bugsHeadline(s)
	case doubt(s) != "":
		return doubt(s)
	case len(list) > 0:
		return strings.Replace(conclusion(s, list), "inconclusive case", "unclear case", 1) // scripts read the terminal's older wording
	}
	return endings[s.ExitCode]
}

// block writes a fenced code block inside a list item.
func block(b *strings.Builder, indent, language string, lines []string) {
	fence := strings.Repeat("`", max(3, longestRun(strings.Join(lines, "\n"))+1))
	fmt.Fprintf(b, "\n%s%s%s\n", indent, fence, language)
	for _, l := range lines {
		for part := range strings.SplitSeq(l, "\n") {
			fmt.Fprintf(b, "%s%s\n", indent, safetext.Ellipsis(safetext.EscapeAll(part), maxMessage))
		}
	}
	fmt.Fprintf(b, "%s%s\n", indent, fence)
}

// code formats a line as inline code, whatever it contains.
func code(s string) string {
	s = safetext.Ellipsis(safetext.EscapeAll(firstLine(s)), maxCode)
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
	s = safetext.EscapeAll(strings.Join(strings.Fields(s), " "))
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;",
		`\`, `\\`, "*", `\*`, "_", `\_`, "`", "\\`", "[", `\[`, "]", `\]`, "|", `\|`).Replace(s)
}
