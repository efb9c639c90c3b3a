package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/slot"
)

// Once a summary is longer than maxFullSize, further findings get only their headings. Beyond maxEntriesSize they are only counted. A comment on
// GitHub holds 65,536 characters.
const maxFullSize, maxEntriesSize = 40 << 10, 50 << 10

// list writes findings as a numbered list. For the first open findings, the situation and both answers are unfolded.
func (m *markdown) list(all []finding, open int) {
	brief := false
	for i := range all {
		f := &all[i]
		if i == maxListed && !(open > 0 && f.change) || m.Len() > maxEntriesSize {
			fmt.Fprintf(m, "\n%d more are in report.html.\n", len(all)-i)
			break
		}
		if !brief && m.Len() > maxFullSize {
			brief = true
			m.WriteString("\nThe steps and answers of the other entries are in report.html.\n")
		}
		if brief {
			fmt.Fprintf(m, "\n%d. %s (%s)\n", i+1, f.heading(), code(f.at()))
		} else {
			m.entry(fmt.Sprintf("%d. ", i+1), f, i < open)
		}
	}
}

// entry writes one finding of the Markdown summary: what differs, the situation and both answers. The steps that lead to it, its other differences
// and the replay command are always folded.
func (m *markdown) entry(number string, f *finding, open bool) {
	indent := strings.Repeat(" ", len(number))
	fmt.Fprintf(m, "\n%s%s, in %s\n", number, f.heading(), f.extent())
	if where := f.lookIn(); where != nil {
		fmt.Fprintf(m, "\n%sLook in %s.\n", indent, strings.Join(firstItems(where, len(where), code), ", "))
	}
	if pages := f.pages(); pages != nil {
		m.bugs(indent, pages, open)
		return
	}
	phase, step := f.step()
	others, fold := f.others(), "Steps and replay"
	if others != nil {
		fold = fmt.Sprintf("Steps, replay and %s", plural.Of(len(others), "related difference"))
	}
	fold = fmt.Sprintf("\n%s<details><summary>%s</summary>\n", indent, fold)
	if !open {
		m.WriteString(fold)
	}
	steps := f.crashSteps()
	if steps != nil {
		fmt.Fprintf(m, "\n%sThese steps are enough to crash the target, and the reference survives them:\n", indent)
		block(&m.Builder, indent, "", steps)
	} else if f.first.About != "" && f.ofCampaign {
		fmt.Fprintf(m, "\n%sSeen %s.\n", indent, prose(f.first.About))
	} else if f.first.About != "" && !f.isCell() {
		fmt.Fprintf(m, "\n%sWhat the case tests: %s\n", indent, prose(f.first.About))
	} else if f.isCell() && situation(f.hits[0].Cell) != "" {
		fmt.Fprintf(m, "\n%sSituation: %s.\n", indent, situation(f.hits[0].Cell))
	}
	if step != nil && f.known == "" {
		if steps == nil {
			block(&m.Builder, indent, "diff", f.changed(m.Summary, step))
		}
		if rates := f.rates(); rates != "" {
			fmt.Fprintf(m, "\n%sSeen %s.\n", indent, prose(rates))
		}
		if remark := f.remark(); remark != "" {
			fmt.Fprintf(m, "\n%s%s\n", indent, prose(remark))
		}
	}
	if open {
		m.WriteString(fold)
	}
	fmt.Fprintf(m, "\n%sFirst in %s", indent, code(f.at()))
	if step != nil && step.Line > 0 && phase.Title != "" {
		m.WriteString(": " + prose(phase.Title))
	}
	m.WriteString(".")
	if f.known != "" {
		m.WriteString(" Accepted: " + prose(f.known))
	}
	m.WriteString("\n")
	if steps != nil && step != nil && step.Target != nil {
		block(&m.Builder, indent, "", firstItems(strings.Split(step.Target.Fault, "\n"), maxChanged, readable))
	} else if step != nil && f.known == "" {
		block(&m.Builder, indent, "", f.leadUp(step))
	}
	if others != nil {
		fmt.Fprintf(m, "\n%sAlso:\n", indent)
		for _, line := range firstItems(others, 2*maxAlso, func(s string) string { return s }) {
			fmt.Fprintf(m, "%s- %s\n", indent, line)
		}
	}
	if f.first.ReplayCmd != "" {
		block(&m.Builder, indent, "sh", []string{f.first.ReplayCmd})
	}
	fmt.Fprintf(m, "\n%s</details>\n", indent)
}

// heading says what the finding is.
func (f *finding) heading() string {
	if f.apart != "" {
		return fmt.Sprintf("%s (%s)", f.claim(), code(f.apart))
	}
	return f.claim()
}

func (f *finding) claim() string {
	if text := f.plainly(); text != "" {
		return "**" + prose(safetext.Ellipsis(text, maxCode)) + "**"
	}
	if f.hits == nil || f.class != verdict.Fail || f.fatal || f.notRun {
		return strings.TrimSuffix(fmt.Sprintf("**%s** %s: %s", f.label(), code(f.title), f.meaning()), ": ")
	}
	if options := f.gained(); options != "" && !f.isAddition() {
		return fmt.Sprintf("**New or changed options of %s: %s**", code(f.hits[0].Subject), code(options))
	}
	return "**" + sentence(f.hits[0], f.change) + "**"
}

// gained lists the options that a command has gained between two releases, if that is what the finding shows. An option that the target always refuses
// does not count.
func (f *finding) gained() string {
	accepted := func(h evidence.Hit) bool { return h.Cell.Options != "" && !strings.HasPrefix(h.Got, "-") }
	if !f.change || !slices.ContainsFunc(f.hits, accepted) {
		return ""
	}
	return strings.Join(f.hits.Options(), ", ")
}

// others has a line for each further difference of the finding. Commands that differ in the same way share one line, and so do missing commands.
func (f *finding) others() (lines []string) {
	var missing []string
	var alike []string
	shown := map[string]bool{}
	if f.hits != nil {
		shown[causekey.Parse(f.hits[0].Key).Swap()] = true
	}
	for _, h := range f.hits.Others() {
		k := causekey.Parse(h.Key)
		if k.Swap() != "" && shown[k.Swap()] && h.Subject != f.hits[0].Subject {
			alike = append(alike, k.Command())
			continue
		}
		shown[k.Swap()] = true
		if g, _ := causekey.GroupOf(h.Key); g.Theme == causekey.MissingCommands {
			missing = append(missing, code(g.Member))
			continue
		}
		line := fmt.Sprintf("%s (%s)", sentence(h, f.change), code(h.In.Place(h.Line, "")))
		if h.Later {
			line += ", as an effect of an earlier difference"
		} else if h.Cell.Call == "" && h.In != f.first && k.IsVague() {
			line += ". What that case tests: " + prose(h.In.About)
		}
		lines = append(lines, line)
	}
	slices.Sort(alike)
	if alike = slices.Compact(alike); alike != nil {
		lines = slices.Insert(lines, 0, fmt.Sprintf("Likewise %s: %s", plural.Of(len(alike), "command"), prose(strings.Join(alike, ", "))))
	}
	if missing != nil {
		lines = append(lines, strings.Join(missing, ", "))
	}
	return lines
}

// remark names the known bug that the finding is, or that it fixes.
func (f *finding) remark() string {
	if f.hits == nil {
		return ""
	}
	return f.hits[0].Remark
}

// leadUp returns the lines of a transcript that ends with the finding's step, and has the earlier steps that explain it.
func (f *finding) leadUp(step *evidence.StepEntry) []string {
	if f.isCell() { // a call in a sheet depends on no earlier row
		return []string{readable(step.Text)}
	}
	return withSlots(transcript(f.first, step))
}

// leadUp is how many earlier steps the Markdown summary shows for a finding.
const leadUp = 5

// transcript returns the set-up and the last steps before a step, each with the first line of its answer, and then the whole step.
func transcript(c *evidence.CaseEntry, step *evidence.StepEntry) (lines []string) {
	var before []evidence.Brief
	for _, p := range c.Phases {
		before = append(before, p.Passed...)
		for i := range p.Bad {
			before = append(before, evidence.Brief{Line: p.Bad[i].Line, Text: firstLine(p.Bad[i].Text), Answer: alsoDiffers(&p.Bad[i])})
		}
	}
	before = slices.DeleteFunc(before, func(b evidence.Brief) bool { return b.Line == 0 || step.Line > 0 && b.Line >= step.Line })
	slices.SortFunc(before, func(a, b evidence.Brief) int { return a.Line - b.Line })
	earlier := max(0, len(before)-leadUp)
	for strings.HasSuffix(step.Text, " EXEC") && earlier > 0 && len(before)-earlier < maxChanged && before[earlier].Answer == "+QUEUED" {
		earlier--
	}
	for i, b := range before {
		if i < earlier && !setsUp(before, i) && !reconfigures(before[i:earlier]) {
			if lines != nil && lines[len(lines)-1] != "…" {
				lines = append(lines, "…")
			}
			continue
		}
		line := strings.ReplaceAll(b.Text, "\n", ": ")
		if b.Answer != "" && b.Answer != "ok" {
			line += "  → " + b.Answer
		}
		lines = append(lines, readable(line))
		for input := range strings.Lines(b.Input) {
			lines = append(lines, "    "+readable(strings.TrimSuffix(input, "\n")))
		}
	}
	if step.Line == 0 {
		return append(lines, "(after the last step, slotdiff checks every node)")
	}
	return append(lines, readable(step.Text))
}

// setsUp reports whether steps[i] is the last step that starts a node from files, or the last that sends a packet with a body. A transcript keeps such
// a step, because later answers often mean nothing without it.
func setsUp(steps []evidence.Brief, i int) bool {
	isNode := func(b evidence.Brief) bool { return strings.HasPrefix(b.Text, "node ") }
	return steps[i].Input != "" && !slices.ContainsFunc(steps[i+1:], func(b evidence.Brief) bool {
		return b.Input != "" && isNode(b) == isNode(steps[i])
	})
}

// reconfigures reports whether steps[0] is one of the last few successful CLUSTER commands in steps, or one of the last few CONFIG SET. A transcript
// keeps those, because later answers depend on them.
func reconfigures(steps []evidence.Brief) bool {
	return slices.ContainsFunc([]string{" CLUSTER ", " CONFIG SET "}, func(command string) bool {
		inert := func(b evidence.Brief) bool { return b.Answer != "+OK" || !strings.Contains(b.Text, command) }
		return !inert(steps[0]) && len(slices.DeleteFunc(slices.Clone(steps), inert)) <= leadUp
	})
}

var setKey = lazyre.New(`(CONFIG )?\bSET ([\w{}:.-]+) `)

// withSlots appends a line with the slots of the keys that a transcript sets, because a reader cannot work those out.
func withSlots(lines []string) []string {
	var keys []string
	for _, m := range setKey.FindAllStringSubmatch(strings.Join(lines, "\n"), -1) {
		if key := fmt.Sprintf("%s is in slot %d", m[2], slot.Of([]byte(m[2]))); m[1] == "" && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	if keys == nil {
		return lines
	}
	return append(lines, "("+strings.Join(keys, ", ")+")")
}

// alsoDiffers quotes the first difference of an earlier step.
func alsoDiffers(step *evidence.StepEntry) string {
	_, _, want, got := step.Sides()
	line := func(s []Span) string { return cmp.Or(strings.TrimSpace(text(shorten(s))), "no line") }
	for _, r := range Align(want, got) {
		if r.Kind != Same {
			return fmt.Sprintf("(differs too: %s, not %s)", line(r.Got), line(r.Want))
		}
	}
	return "(differs too)"
}

// changed returns the answers of a step as a diff: whole if they are short, and otherwise around what differs.
func (f *finding) changed(s *evidence.Summary, step *evidence.StepEntry) []string {
	wantName, gotName, want, got := step.Sides()
	target, against := sides(s)
	who := map[string]string{"recorded": profile.WantLabel(f.first.Profile, "recorded"), "oracle": against, "target": target}
	if f.change && f.isCell() {
		who["recorded"] = "its key specification"
	}
	out := []string{"--- " + who[wantName], "+++ " + who[gotName]}
	rows := f.ownRows(Align(f.ownFacts(want), f.ownFacts(got)))
	for i, r := range rows {
		switch {
		case r.Kind == Same && (r.WantLine == 0 || len(rows) > maxChanged/2 && i > 0 && !near(rows, i, 2)):
			if out[len(out)-1] != "  …" {
				out = append(out, "  …")
			}
		case len(out) >= 2+maxChanged:
			return append(out, "  …")
		case r.Kind == Same:
			out = append(out, "  "+text(shorten(r.Want)))
		default:
			if r.WantLine > 0 {
				out = append(out, "- "+text(shorten(r.Want)))
			}
			if r.GotLine > 0 {
				out = append(out, "+ "+text(shorten(r.Got)))
			}
		}
	}
	return out
}

// ownRows keeps only the finding's own rows in the diff of a step, if another finding has added or missing fields in that same step. It blanks each
// block of differing rows that does not show this finding.
func (f *finding) ownRows(rows []Row) []Row {
	if f.hits == nil || f.isCell() || !slices.ContainsFunc(f.first.Differences, func(d verdict.Cause) bool {
		return d.Line == f.line && causekey.Parse(d.Key).OfFields() && !slices.Contains(f.causes, d.Key)
	}) {
		return rows
	}
	shows := func(r Row) bool {
		return slices.ContainsFunc(f.hits, func(h evidence.Hit) bool {
			return h.In == f.first && h.Line == f.line && strings.TrimSpace(text(r.Got)) == readable(h.Got)
		})
	}
	own := slices.Clone(rows)
	for start := 0; start < len(own); start++ {
		end := start
		for end < len(own) && own[end].Kind != Same {
			end++
		}
		if !slices.ContainsFunc(own[start:end], shows) {
			copy(own[start:end], slices.Repeat([]Row{{Kind: Same}}, end-start))
		}
		start = end
	}
	if !near(own, 0, len(own)) {
		return rows
	}
	return own
}

// ownFacts returns the lines of an answer in readable form. Of a snapshot, it keeps the kinds of fact that the finding is about.
func (f *finding) ownFacts(lines []string) (out []string) {
	var kinds []string
	for _, key := range f.causes {
		if k := causekey.Parse(key); k.OfFacts() && causekey.Parse(f.causes[0]).Subject == k.Subject {
			kinds = append(kinds, k.Got)
		}
	}
	for _, line := range lines {
		if words := strings.Fields(line); kinds == nil || len(words) < 2 || slices.Contains(kinds, strings.TrimSuffix(words[1], ":")) {
			out = append(out, readable(line))
		}
	}
	return out
}
