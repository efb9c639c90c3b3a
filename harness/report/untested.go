package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// untestedPart is a sentence about what a run did not test, with the list that it introduces.
type untestedPart struct {
	Text  string
	Items []string
	// Rows is set if each item needs a line of its own.
	Rows bool
	// Minor is set for a part that is much the same in every run. The terminal leaves such a part out, and the pages collapse it.
	Minor bool
	// Urgent is set for the changed lines that did not run or were deleted, and for any doubt about those lists. Even the shortest summary has such a
	// part.
	Urgent bool
}

// unconfinedParts names the servers that the kernel did not confine. The part is minor, because the terminal has had it before they got any input.
func unconfinedParts(s *evidence.Summary) []untestedPart {
	var notes []string
	for _, id := range []*oracle.Identity{s.Oracle, s.Target} {
		if id != nil && id.Unconfined != "" {
			notes = append(notes, id.UnconfinedNote())
		}
	}
	if notes == nil {
		return nil
	}
	return []untestedPart{{Text: "Servers that were not confined:", Items: slices.Compact(notes), Minor: true}}
}

func untested(s *evidence.Summary) []untestedPart {
	parts := unconfinedParts(s)
	u := s.Untested
	if u == nil {
		return parts
	}
	if u.Coverage != nil {
		parts = append(coverageParts(s), parts...)
	}
	// The bundled node has no commands of its own, and every server has many unused redis.conf directives. So those lists are minor.
	bundled := s.Target != nil && s.Target.How == oracle.Bundled
	return slices.Concat(parts, nameParts(u.Commands, "command", "sends", bundled), nameParts(u.Directives, "directive", "sets", true))
}

// coverageDoubts gives the reasons why the coverage may be incomplete, so that a line without a count may have run after all.
func coverageDoubts(s *evidence.Summary) (parts []untestedPart) {
	c := s.Untested.Coverage
	if c.Error != "" {
		parts = append(parts, untestedPart{Text: "Measuring the coverage failed:", Items: []string{c.Error}})
	}
	if lost := c.Lost - c.Crashed; lost > 0 {
		parts = append(parts, untestedPart{Text: fmt.Sprintf("%s lacks the coverage of %d of %s, whose counters were not written or could not be read.",
			evidence.LcovFile, lost, plural.Of(c.Servers, "server"))})
	}
	switch missing := strings.Fields(c.Missing); {
	case len(missing) > 0:
		parts = append(parts, untestedPart{Text: fmt.Sprintf("The coverage of %s is missing:", plural.Of(len(missing), "shard")), Items: missing})
	case s.Interrupted:
		parts = append(parts, untestedPart{Text: "The coverage lacks the cases that did not run."})
	case s.Shard != "" && s.Shard != "1/1":
		parts = append(parts, untestedPart{Text: fmt.Sprintf("The coverage is only that of shard %s.", s.Shard)})
	}
	return parts
}

func coverageParts(s *evidence.Summary) []untestedPart {
	c, parts, never := s.Untested.Coverage, coverageDoubts(s), "may not have run"
	if c.Probes && c.Changes == nil {
		return []untestedPart{{Text: "It is not known which changed lines ran, because they got no breakpoints: " + safetext.EscapeAll(c.Error) + ".", Urgent: true}}
	}
	for i := range parts {
		parts[i].Urgent = true
	}
	if parts == nil && c.Probes {
		never = "never ran"
	} else if parts == nil {
		parts, never = []untestedPart{{Text: fmt.Sprintf("%s has the coverage of all %s.", evidence.LcovFile, plural.Of(c.Servers, "server"))}}, "never ran"
		if c.Crashed > 0 {
			kept := plural.Of(c.Servers-c.Crashed, "server")
			parts[0].Text = fmt.Sprintf("%s has the coverage of %s, and not of %d that crashed.", evidence.LcovFile, kept, c.Crashed)
			never = "never ran, crashes aside"
		}
	}
	changes := c.Changes
	if changes == nil {
		return parts
	}
	gaps, missed := untestedPart{Rows: true, Urgent: true}, 0
	for _, g := range changes.Gaps {
		missed += len(g.Lines)
		gaps.Items = append(gaps.Items, strings.TrimSpace(g.File+":"+g.Ranges()+" "+g.Function))
	}
	uncounted, deleted, places := splitUncounted(changes)
	switch ran := fmt.Sprintf("%d of %s ran (base %.12s)", changes.Lines-missed, plural.Of(changes.Lines, "changed line"), changes.Since); {
	case changes.Lines == 0 && deleted != nil:
		gaps.Text = fmt.Sprintf("No new line since %.12s can be measured.", changes.Since)
	case changes.Lines == 0 && c.Probes:
		gaps.Text = fmt.Sprintf("No line that has code changed since %.12s.", changes.Since)
	case changes.Lines == 0:
		gaps.Text = fmt.Sprintf("No line that has a counter changed since %.12s.", changes.Since)
	case missed == 0:
		gaps.Text = ran + "."
	default:
		gaps.Text = fmt.Sprintf("%s; %d %s:", ran, missed, never)
	}
	parts = append(parts, gaps)
	if missed < changes.Lines { // the shortest summary needs the warning only if it lists no gap
		parts = append(parts, untestedPart{Text: "A line that ran may still be wrong, because it ran with only some of the possible values.", Urgent: missed == 0})
	}
	unmeasured, noCode := "Changed, but without counters in the server:", "Changed, but on lines without a counter:"
	if c.Probes {
		unmeasured, noCode = "Changed, but without code in the server's program:", plural.Of(places, "change")+" without code, such as a table or a macro:"
	}
	return slices.Concat(parts, slices.DeleteFunc([]untestedPart{
		{Text: "Code was deleted at these lines, and no run can say whether an input needed it:", Items: deleted, Urgent: true},
		{Text: "Newer than the server, so the lines may be wrong:", Items: changes.Stale},
		{Text: unmeasured, Items: changes.Unmeasured},
		{Text: noCode, Items: uncounted},
		{Text: "Changed submodules whose earlier commit is not fetched:", Items: changes.Uncompared},
	}, func(p untestedPart) bool { return len(p.Items) == 0 }))
}

// splitUncounted splits the changes that have no coverage counter into deleted code and all others. places is the number of those others.
func splitUncounted(changes *evidence.Changes) (uncounted, deleted []string, places int) {
	for _, g := range changes.Uncounted {
		if item := g.File + ":" + g.Ranges(); g.Function == overview.Deleted {
			deleted = append(deleted, item)
		} else {
			uncounted, places = append(uncounted, item), places+len(g.Lines)
		}
	}
	return uncounted, deleted, places
}

// gapAnnotations returns a workflow command for each function with changed lines that never ran. A shard or a stopped run gets none, because the other
// cases may run those lines.
func gapAnnotations(s *evidence.Summary) (out []string) {
	if s.Untested == nil || s.Untested.Coverage == nil || s.Untested.Coverage.Changes == nil || coverageDoubts(s) != nil {
		return nil
	}
	for _, g := range s.Untested.Coverage.Changes.Gaps {
		if len(g.Lines) > 0 {
			out = append(out, annotation("notice", safetext.EscapeAll(strings.TrimSpace(g.File+":"+g.Ranges()+" "+g.Function)), "file="+property(g.File),
				fmt.Sprintf("line=%d,endLine=%d", g.Lines[0], g.Lines[len(g.Lines)-1]), "title="+plural.Of(len(g.Lines), "changed line")+" never ran"))
		}
	}
	return out
}

// nameParts returns the sentences about the commands or redis.conf directives that no case uses, or that only the target has. Without a live
// reference there is only one list, and minorAlone says whether it gets [untestedPart].Minor.
func nameParts(n *evidence.Names, noun, verb string, minorAlone bool) (parts []untestedPart) {
	if n == nil {
		return nil
	}
	if n.Error != "" {
		return []untestedPart{{Text: fmt.Sprintf("The target does not list its %ss:", noun), Items: []string{n.Error}, Minor: true}}
	}
	add := func(format string, minor bool, names, filter []string, in bool) {
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(filter, name) != in })
		if len(names) > 0 {
			parts = append(parts, untestedPart{Text: fmt.Sprintf(format, plural.Of(len(names), noun), verb), Items: names, Minor: minor})
		}
	}
	add("%s that the reference lacks and no case %s:", false, n.New, n.Unused, true)
	add("%s that the reference lacks and a case %s:", true, n.New, n.Unused, false)
	if n.Compared {
		add("%s that both servers have and no case %s:", true, n.Unused, n.New, false)
	} else {
		add("%s that no case %s:", minorAlone, n.Unused, nil, false)
	}
	return parts
}

// Untested returns the lines for a terminal about what a run did not test.
func Untested(s *evidence.Summary) (lines []string) {
	const maxRows, maxNames = 20, 8
	for _, p := range untested(s) {
		switch {
		case p.Minor:
		case p.Rows:
			lines = append(lines, strings.Join(append([]string{p.Text}, firstItems(p.Items, maxRows, safetext.EscapeAll)...), "\n  "))
		default:
			lines = append(lines, strings.TrimSpace(p.Text+" "+strings.Join(firstItems(p.Items, maxNames, safetext.EscapeAll), ", ")))
		}
	}
	return lines
}

// longRanges matches a list of more than two ranges of lines.
var longRanges = lazyre.New(`(:[0-9-]+,[0-9-]+)(,[0-9-]+)+`)

// untestedInShort returns the Markdown for what a run did not test: the urgent sentences, and the others that have something to name.
func untestedInShort(s *evidence.Summary) (urgent, more []string) {
	const maxItems, maxItemWords = 3, 6
	for _, p := range untested(s) {
		var items []string
		for _, item := range p.Items[:min(maxItems, len(p.Items))] {
			item = longRanges.ReplaceAllString(item, "$1,…")
			if words := strings.Fields(item); len(words) > maxItemWords {
				item = strings.Join(words[:maxItemWords], " ") + "…"
			}
			items = append(items, code(item))
		}
		line := strings.TrimSpace(prose(p.Text) + " " + strings.Join(items, ", "))
		if n := len(p.Items) - maxItems; n > 0 {
			line += fmt.Sprintf(" and %d more", n)
		}
		if p.Urgent {
			urgent = append(urgent, line)
		} else if !p.Minor && p.Items != nil {
			more = append(more, line)
		}
	}
	return urgent, more
}

func untestedMarkdown(s *evidence.Summary) string {
	const maxItems = 300
	var b strings.Builder
	for i, p := range untested(s) {
		if i == 0 {
			b.WriteString("\n### Not tested\n")
		}
		items := firstItems(p.Items, maxItems, code)
		switch {
		case p.Minor:
			fmt.Fprintf(&b, "\n<details><summary>%s</summary>\n\n%s\n\n</details>\n", strings.TrimSuffix(p.Text, ":"), strings.Join(items, ", "))
		case p.Rows && len(items) > 0:
			fmt.Fprintf(&b, "\n%s\n\n- %s\n", prose(p.Text), strings.Join(items, "\n- "))
		default:
			fmt.Fprintf(&b, "\n%s\n", strings.TrimSpace(prose(p.Text)+" "+strings.Join(items, ", ")))
		}
	}
	return b.String()
}

// firstItems formats at most limit items, and says how many more there are.
func firstItems(items []string, limit int, format func(string) string) (out []string) {
	for i, item := range items {
		if i == limit {
			return append(out, fmt.Sprintf("and %d more in report.html", len(items)-limit))
		}
		out = append(out, format(item))
	}
	return out
}

// NotTested returns the sentences about what the run did not test, for the HTML page.
func (p *pageData) NotTested() []untestedPart { return untested(p.Summary) }
