package baseline

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/checkout"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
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

// newHit is a new difference in one step, which an entry is to accept.
type newHit struct {
	place
	sighting
	exact string
}

// Write adds the new causes of a run to the user's file, by severity and in the order of the summary, where it notes what became of each.
// Crashes and hangs cannot be accepted: their cases get a skip line that is commented out.
func (b *Baseline) Write(sum *evidence.Summary) (notes []string, err error) {
	if b.file == "" {
		return nil, nil
	}
	hits, dropped, unconfirmed := b.newHits(sum)
	faults := b.faulty(sum)
	sections, fresh := []known.Section{{Severity: causekey.Crash, Entries: faults}}, 0
	for _, keys := range groups(sum, hits) {
		s := known.Section{Severity: causekey.SeverityOf(keys[0]), Entries: b.entries(keys, hits)}
		sections, fresh = append(sections, s), fresh+len(s.Entries)
	}
	note, err := b.write(sections, fresh)
	for i := range sum.Causes {
		switch c := &sum.Causes[i]; {
		case hits[c.Cause] != nil && err == nil:
			c.Known, c.WrittenTo = b.newReason(), b.file
		case hits[c.Cause] != nil:
			c.Known = "new, but " + b.file + " could not be written"
		case dropped[c.Cause]:
			c.Known = "new, but it did not reproduce and is not in " + b.file
		}
	}
	if err != nil {
		return nil, err
	}
	notes = append(notes, note)
	if unconfirmed > 0 {
		notes = append(notes, fmt.Sprintf("the run ended before it could confirm %d of the new differences; where a value was seen only once, "+
			"the entry accepts any value in that step", unconfirmed))
	}
	if n := len(faults); n > 0 {
		notes = append(notes, fmt.Sprintf("%s ended in a crash or a hang, which cannot be accepted; to skip a case, uncomment its line in %s",
			count(n, "case", "cases"), b.file))
	}
	return notes, nil
}

// newHits returns the hits to write by their causes, the causes with hits that did not reproduce, and how many differences were not run
// again. Only the results that count are used: one that was discarded may have shown more.
func (b *Baseline) newHits(sum *evidence.Summary) (hits map[string][]newHit, dropped map[string]bool, unconfirmed int) {
	hits, dropped = map[string][]newHit{}, map[string]bool{}
	counted := map[*newCause]bool{}
	for i := range sum.Cases {
		c := &sum.Cases[i]
		for _, d := range c.Differences {
			h := newHit{place: place{c.Case, c.Mode, d.Step}, exact: cmp.Or(d.Exact, d.Cause)}
			n := b.fresh[h.exact]
			if n == nil {
				continue
			}
			seen, isNew := n.places[h.place]
			if !isNew || !n.written() {
				dropped[d.Cause] = dropped[d.Cause] || isNew
				continue
			}
			h.sighting, h.value = seen, n.pinned(h.exact, seen.value)
			hits[d.Cause] = append(hits[d.Cause], h)
			if !n.confirmed && !counted[n] {
				counted[n] = true
				unconfirmed++
			}
		}
	}
	return hits, dropped, unconfirmed
}

// groups returns the keys of the causes with hits, those of one entry together.
func groups(sum *evidence.Summary, hits map[string][]newHit) (out [][]string) {
	index := map[string]int{}
	for i := range sum.Causes {
		key := sum.Causes[i].Cause
		if hits[key] == nil {
			continue
		}
		id := causekey.GroupID(key)
		if _, seen := index[id]; !seen {
			index[id], out = len(out), append(out, nil)
		}
		out[index[id]] = append(out[index[id]], key)
	}
	return out
}

// causeOf is the text of the entry for a group of keys.
func causeOf(keys []string) string {
	first, grouped := causekey.GroupOf(keys[0])
	if !grouped || len(keys) == 1 && first.Theme != causekey.MissingCommands && first.Theme != causekey.AnyWording {
		return keys[0]
	}
	var members []string
	for _, key := range keys {
		g, _ := causekey.GroupOf(key)
		members = append(members, g.Member)
	}
	slices.Sort(members)
	return causekey.List(first.Theme, slices.Compact(members))
}

// entries returns the entry for a group of keys, and a second one for what only hardened mode shows.
func (b *Baseline) entries(keys []string, byKey map[string][]newHit) (out []known.Difference) {
	var hits []newHit
	for _, key := range keys {
		hits = append(hits, byKey[key]...)
	}
	for _, mode := range []string{runner.Strict, runner.Hardened} {
		own := slices.DeleteFunc(slices.Clone(hits), func(h newHit) bool {
			return h.mode != mode || mode == runner.Hardened && slices.ContainsFunc(hits, func(s newHit) bool {
				return s.place == place{h.name, runner.Strict, h.step} && s.exact == h.exact && (s.value == "" || s.value == h.value)
			})
		})
		if len(own) == 0 {
			continue
		}
		e := known.Difference{Cause: causeOf(keys), Reason: fmt.Sprintf("%s (%s)", safetext.Ellipsis(own[0].title, maxReason),
			placeOf(own[0].name, own[0].line))}
		if known.OfServer(e.Cause) {
			return []known.Difference{e}
		}
		if mode == runner.Hardened {
			e.Mode = mode
		}
		e.Listing = b.listing(e.Cause, own)
		out = append(out, e)
	}
	return out
}

func (b *Baseline) listing(cause string, hits []newHit) *known.Listing {
	slices.SortFunc(hits, func(a, b newHit) int {
		return cmp.Or(cmp.Compare(a.name, b.name), a.line-b.line, cmp.Compare(a.step, b.step), cmp.Compare(a.exact, b.exact))
	})
	var cases []known.Listed
	for i, h := range hits {
		if i == 0 || hits[i-1].name != h.name {
			cases = append(cases, known.Listed{Case: known.NameIn(b.file, h.name)})
		}
		step := known.Step{ID: known.StepID(cause, h.exact, h.step), Value: h.value}
		if last := &cases[len(cases)-1]; h.step != "" && !slices.Contains(last.Steps, step) {
			last.Steps = append(last.Steps, step)
		}
	}
	return &known.Listing{Cases: cases}
}

// write adds entries to the user's file, or creates it. fresh is how many of them are new causes.
func (b *Baseline) write(sections []known.Section, fresh int) (note string, err error) {
	// A file that is missing or has no format line gets one even if nothing is new, so that later runs compare all that this one did.
	if b.own[len(b.own)-1].Format == 0 || slices.ContainsFunc(sections, func(s known.Section) bool { return len(s.Entries) > 0 }) {
		if err := known.Add(b.file, baselineHead, sections, time.Now()); err != nil {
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
func (b *Baseline) faulty(sum *evidence.Summary) (out []known.Difference) {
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
				out = append(out, known.Difference{Skips: true, Offered: true, Case: known.Pattern(known.NameIn(b.file, c.Case)), Reason: title})
				seen[c.Case] = true
			}
		}
	}
	return out
}

// placeOf names a line of a case, by its file where the user has one.
func placeOf(name string, line int) string {
	file, _ := scenario.SplitMix(name)
	c := evidence.CaseEntry{Case: name, BuiltIn: !checkout.Here() && !scenario.IsFile(file)}
	return c.Place(line, "")
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
