package baseline

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// baselineHead begins a file that does not exist yet.
const baselineHead = `# Accepted differences of the server under test, for "slotdiff run --baseline FILE".
# Review each entry marked new: replace its reason with why the difference is right, and change new to ok.
# An entry with cases=ID accepts only the cases, steps and values that are listed under that ID at the end of the file.
# An entry can expire: ok expires=2027-01-31 | ...
#
# STATUS | CAUSE | REASON
`

// maxReason is how much of a title a new entry has as its reason.
const maxReason = 160

// Write adds the new causes of a run to the user's file, by severity and in the order of the summary, where it notes what became of each.
// Crashes and hangs cannot be accepted: their cases get a skip line that is commented out.
func (b *Baseline) Write(sum *evidence.Summary) (notes []string, err error) {
	if b.file == "" {
		return nil, nil
	}
	written := map[string]bool{}
	faults := b.faulty(sum)
	sections, fresh := []Section{{Severity: causekey.Crash, Entries: slices.Concat(faults, b.skips(unstable(sum)))}}, 0
	shuffled := randomOrders(sum)
	if shuffled != nil {
		e := Difference{Cause: causekey.AnyOrder, Reason: "members come in a random order, as in " + describe(shuffled[0]), Once: b.once}
		sections, fresh = append(sections, Section{Severity: causekey.Wording, Entries: []Difference{e}}), 1
	}
	for _, key := range shuffled.Keys() {
		written[key] = true
	}
	for _, entry := range sum.Entries(func(h evidence.Hit) bool { return h.New && (shuffled == nil || !h.Reordered) }) {
		s := Section{Severity: causekey.SeverityOf(entry[0].Key), Entries: b.entries(entry)}
		sections, fresh = append(sections, s), fresh+len(s.Entries)
		for _, key := range entry.Keys() {
			written[key] = true
		}
	}
	note, err := b.write(sections, fresh)
	for i := range sum.Causes {
		switch c := &sum.Causes[i]; {
		case written[c.Cause] && err == nil:
			c.Known, c.WrittenTo = b.newReason(), b.file
		case written[c.Cause]:
			c.Known = "new, but " + b.file + " could not be written"
		}
	}
	if err != nil {
		return nil, err
	}
	notes = append(notes, note)
	if sum.Interrupted && fresh > 0 {
		notes = append(notes, "the run ended early; where a value was seen only once, its entry does not pin it")
	}
	if names := varying(sum); names != nil && !sum.Interrupted {
		notes = append(notes, fmt.Sprintf("the target's answer varies in %s, where the new entries do not pin the value; a difference in another part of the answer still fails: %s",
			count(len(names), "case", "cases"), strings.Join(firstFew(names, ""), ", ")))
	}
	if names := unstable(sum); names != nil {
		notes = append(notes, fmt.Sprintf("the gate will not stay green: in %s the target differs only now and then, which no entry accepts: %s; "+
			"to skip a case, uncomment its line in %s",
			count(len(names), "case", "cases"), strings.Join(firstFew(names, ""), ", "), b.file))
	}
	if n := len(faults); n > 0 {
		notes = append(notes, fmt.Sprintf("%s ended in a crash or a hang, which cannot be accepted; to skip a case, uncomment its line in %s",
			count(n, "case", "cases"), b.file))
	}
	return notes, b.verify(sum)
}

// randomOrders returns the new differences in order alone, if one of them varies. The next run may then show others, in any case.
func randomOrders(sum *evidence.Summary) evidence.Hits {
	hits := slices.Concat(sum.Entries(func(h evidence.Hit) bool { return h.New && h.Reordered })...)
	if !slices.ContainsFunc(hits, func(h evidence.Hit) bool { return h.Varies }) {
		return nil
	}
	return hits
}

// verify reads the file back, and returns an error unless it accepts every difference that the run has passed as new.
func (b *Baseline) verify(sum *evidence.Summary) error {
	next, err := Load([]string{b.file}, false)
	if err != nil {
		return err
	}
	next.Bind(b.target, verdict.Strict)
	for _, entry := range sum.Entries(func(h evidence.Hit) bool { return h.New }) {
		for _, h := range entry {
			if h.In.Mode != next.Mode() {
				next.SetMode(h.In.Mode)
			}
			if reason, _ := next.AcceptHit(HitOf(h.Cause, h.In.Case)); reason == "" {
				return fmt.Errorf("--update-baseline: %s still does not accept %s; leave the case out with the line: skip | %s | REASON",
					b.file, describe(h), Pattern(NameIn(b.file, h.In.Case)))
			}
		}
	}
	return nil
}

// varying names the cases with a new difference whose value is not the same in every run.
func varying(sum *evidence.Summary) (names []string) {
	for i := range sum.Cases {
		if c := &sum.Cases[i]; slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Varies && d.Value != "" && !d.Reordered }) {
			names = append(names, c.Case)
		}
	}
	return slices.Compact(names)
}

// skips offers to skip the cases that [unstable] names.
func (b *Baseline) skips(names []string) (out []Difference) {
	for _, name := range names {
		out = append(out, Difference{Skips: true, Offered: true, Case: Pattern(NameIn(b.file, name)), Reason: "the target's answer varies"})
	}
	return out
}

// unstable names the cases in which the target was wrong too rarely to confirm it.
func unstable(sum *evidence.Summary) (names []string) {
	for i := range sum.Cases {
		if c := &sum.Cases[i]; c.Outcomes.Has(outcome.Unconfirmed) {
			names = append(names, c.Case)
		}
	}
	return slices.Compact(names)
}

// Unlisted clears the mark of the new differences in merged shards that the files accept by now, because a shard has written to them.
func (b *Baseline) Unlisted(sum *evidence.Summary) {
	for i := range sum.Cases {
		c := &sum.Cases[i]
		if c.Mode != b.Mode() {
			b.SetMode(c.Mode)
		}
		for j := range c.Differences {
			if reason, _ := b.AcceptHit(HitOf(c.Differences[j], c.Case)); reason != "" {
				c.Differences[j].New = false
			}
		}
	}
}

// causeOf is the text of the entry for a group of keys.
func causeOf(keys []string) string {
	first, grouped := causekey.GroupOf(keys[0])
	isAlwaysList := first.Theme == causekey.MissingCommands || first.Theme == causekey.AnyWording
	if !grouped || len(keys) == 1 && !isAlwaysList {
		return keys[0]
	}
	var members []string
	for _, key := range keys {
		if g, _ := causekey.GroupOf(key); g.Theme == first.Theme {
			members = append(members, g.Member)
		}
	}
	slices.Sort(members)
	return causekey.List(first.Theme, slices.Compact(members))
}

// entries returns the lines of an entry: one, and a second for what only hardened mode shows. A counter, and an invariant that is
// always broken, get a line without cases, because the next run may show them in another.
func (b *Baseline) entries(hits evidence.Hits) []Difference {
	var others evidence.Hits
	var anywhere []Difference
	for _, h := range hits {
		if h.Subject != causekey.Counter && h.Subject != causekey.AlwaysBroken {
			others = append(others, h)
		} else if !slices.ContainsFunc(anywhere, func(e Difference) bool { return e.Cause == h.Key }) {
			anywhere = append(anywhere, Difference{Cause: h.Key, Reason: describe(h), Once: b.once})
		}
	}
	return append(b.listedEntries(others), anywhere...)
}

func (b *Baseline) listedEntries(hits evidence.Hits) (out []Difference) {
	for _, mode := range []string{verdict.Strict, verdict.Hardened} {
		own := slices.DeleteFunc(slices.Clone(hits), func(h evidence.Hit) bool {
			return h.In.Mode != mode || mode == verdict.Hardened && slices.ContainsFunc(hits, func(s evidence.Hit) bool {
				samePlace := s.In.Case == h.In.Case && s.Step == h.Step && exact(s) == exact(h)
				sameValue := s.Varies || value(s) == value(h)
				return s.In.Mode == verdict.Strict && samePlace && sameValue // the strict hit's entry covers both modes
			})
		})
		if len(own) == 0 {
			continue
		}
		e := Difference{Cause: causeOf(hits.Keys()), Reason: describe(own[0]), Once: b.once}
		if OfServer(e.Cause) {
			return []Difference{e}
		}
		if options := own.Options(); options != nil {
			e.Also = "options in the calls that differ: " + strings.Join(options, " ") + "\n"
		}
		for _, h := range own.Others() {
			if g, _ := causekey.GroupOf(h.Key); g.Theme != causekey.MissingCommands { // the cause lists those
				e.Also += describe(h) + "\n"
			}
		}
		if mode == verdict.Hardened {
			e.Mode = mode
		}
		e.Listing = b.listing(e.Cause, own)
		out = append(out, e)
	}
	return out
}

func describe(h evidence.Hit) string {
	return fmt.Sprintf("%s (%s)", safetext.Ellipsis(safetext.Line(h.Caption()), maxReason), placeOf(h.In.Case, h.Line))
}

func exact(h evidence.Hit) string { return cmp.Or(h.Exact, h.Key) }

// value is empty if later runs may show another.
func value(h evidence.Hit) string {
	if h.Varies {
		return ""
	}
	return h.Value
}

func (b *Baseline) listing(cause string, hits evidence.Hits) *Listing {
	slices.SortFunc(hits, func(a, b evidence.Hit) int {
		return cmp.Or(cmp.Compare(a.In.Case, b.In.Case), a.Line-b.Line, cmp.Compare(a.Step, b.Step), cmp.Compare(exact(a), exact(b)))
	})
	var cases []Listed
	for i, h := range hits {
		if i == 0 || hits[i-1].In.Case != h.In.Case {
			cases = append(cases, Listed{Case: NameIn(b.lastFile(), h.In.Case)})
		}
		hit, last := HitOf(h.Cause, h.In.Case), &cases[len(cases)-1]
		for _, step := range hit.Steps(cause, h.Varies) {
			if h.Step != "" && !slices.Contains(last.Steps, step) {
				last.Steps = append(last.Steps, step)
			}
		}
	}
	return &Listing{Cases: cases}
}

// write adds entries to the user's file, or creates it. fresh is how many of them are new causes.
func (b *Baseline) write(sections []Section, fresh int) (note string, err error) {
	// A missing file is created even if nothing is new, because later runs name it.
	_, missing := os.Stat(b.file)
	if missing != nil || slices.ContainsFunc(sections, func(s Section) bool { return len(s.Entries) > 0 }) {
		if err := Add(b.file, baselineHead, sections, time.Now()); err != nil {
			return "", fmt.Errorf("--update-baseline: %w", err)
		}
	}
	if fresh == 0 {
		return "nothing is new for " + b.file, nil
	}
	entered := count(fresh, "new entry", "new entries")
	return fmt.Sprintf("%s in %s: %s", entered, b.file, howToReview), nil
}

// faulty offers to skip the cases in which the target crashed or hung.
func (b *Baseline) faulty(sum *evidence.Summary) (out []Difference) {
	titles, seen := map[string]string{}, map[string]bool{}
	for i := range sum.Causes {
		if e := &sum.Causes[i]; e.Rank() == evidence.Fatal {
			titles[e.Cause] = e.Title
		}
	}
	for i := range sum.Cases {
		c := &sum.Cases[i]
		for _, key := range c.Causes {
			if title := titles[key]; title != "" && !seen[c.Case] { // a case may run in two modes
				out = append(out, Difference{Skips: true, Offered: true, Case: Pattern(NameIn(b.file, c.Case)), Reason: title})
				seen[c.Case] = true
			}
		}
	}
	return out
}

// placeOf names a line of a case, by its file where the user has one.
func placeOf(name string, line int) string {
	file, _ := scenario.SplitMix(name)
	c := evidence.CaseEntry{Case: name, BuiltIn: !fileutil.InCheckout() && !scenario.IsFile(file)}
	return c.Place(line, "")
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
