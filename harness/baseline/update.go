package baseline

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/causekey"
	"github.com/slotdiff/slotdiff/internal/base/checkout"
)

// newCause is what a run that updates a baseline has seen of one new cause.
type newCause struct {
	places map[place]sighting
	// sources holds for each value the runs that showed it.
	sources map[string]map[source]bool
	// varies is set if one step has shown two values, so that no value of this cause can be relied on.
	varies    bool
	sampled   bool // some of its cases were run again
	confirmed bool // and one showed it again
}

type place struct{ name, mode, step string }

type sighting struct {
	value, title string
	line         int
}

type source struct {
	name  string
	rerun bool
}

// note records a new difference.
func (b *Baseline) note(v verdict.Cause, name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := b.fresh[v.Key]
	if n == nil {
		n = &newCause{places: map[place]sighting{}, sources: map[string]map[source]bool{}}
		b.fresh[v.Key] = n
	}
	at := place{name, b.Mode(), v.Step}
	old, seen := n.places[at]
	n.varies = n.varies || seen && old.value != v.Value
	if n.sources[v.Value] == nil {
		n.sources[v.Value] = map[source]bool{}
	}
	n.sources[v.Value][source{name, b.rerun}] = true
	if b.rerun {
		n.confirmed = n.confirmed || len(n.places) > 0
	} else if !seen {
		n.places[at] = sighting{v.Value, v.Title, v.Line}
	}
}

// cases lists the cases that showed the cause.
func (n *newCause) cases() []string {
	var names []string
	for at := range n.places {
		names = append(names, at.name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// samples is on how many cases a new cause is confirmed.
const samples = 2

// Confirm runs a few cases of each new cause again, the quickest first. Only causes that reproduce are written.
func (b *Baseline) Confirm(ctx context.Context, list []*scenario.Case, cfg runner.Config, parallel int) (note string) {
	if b.file == "" {
		return ""
	}
	sample, causes := b.sample(list)
	if sample == nil || ctx.Err() != nil {
		return ""
	}
	b.rerun, cfg.Again, cfg.FailFast = true, nil, false
	runner.RunAll(ctx, sample, cfg, parallel, runner.Events{})
	b.rerun = false
	if ctx.Err() != nil {
		return ""
	}
	flaky := 0
	for _, n := range causes {
		if n.sampled = true; !n.confirmed {
			flaky++
		}
	}
	if flaky > 0 {
		return fmt.Sprintf("%d of %d new differences did not reproduce and are not written", flaky, len(causes))
	}
	return ""
}

// sample chooses the cases that confirm the causes which are not confirmed yet. A case counts for all causes that it shows.
func (b *Baseline) sample(list []*scenario.Case) (sample []*scenario.Case, causes []*newCause) {
	rank := map[string]int{}
	for i, at := range suite.LongestFirst(list) {
		rank[list[at].Name()] = i
	}
	for _, key := range slices.Sorted(maps.Keys(b.fresh)) {
		if n := b.fresh[key]; !n.confirmed && len(n.places) > 0 {
			causes = append(causes, n)
		}
	}
	slices.SortStableFunc(causes, func(a, b *newCause) int { return len(a.places) - len(b.places) }) // rare causes leave no choice
	chosen := map[string]bool{}
	for _, n := range causes {
		names := n.cases()
		left := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return chosen[name] })
		slices.SortFunc(left, func(a, b string) int { return rank[b] - rank[a] })
		for _, name := range left[:min(len(left), max(0, samples-len(names)+len(left)))] {
			chosen[name] = true
		}
	}
	for _, c := range list {
		if chosen[c.Name()] {
			sample = append(sample, c)
			chosen[c.Name()] = false // the list may have it more than once
		}
	}
	return sample, causes
}

// reproduced reports whether a cause may be written. If the run was stopped before it could be confirmed, two cases must agree.
func (n *newCause) reproduced() bool { return n.confirmed || !n.sampled && len(n.cases()) > 1 }

// pinned returns value if later runs can be expected to show it too, and otherwise "". That takes two runs that agree on it. A cause that
// does not depend on the command needs only to be confirmed on its sample of cases.
func (n *newCause) pinned(key, value string) string {
	if !n.varies && (len(n.sources[value]) > 1 || n.confirmed && causekey.Parse(key).Anywhere()) {
		return value
	}
	return ""
}

// baselineHead begins a file that does not exist yet.
const baselineHead = `# Accepted differences of the server under test, for "slotdiff run --baseline FILE".
# Review each entry marked new: replace its reason with why the difference is right, and change new to ok.
# An entry with cases=below accepts only the cases, steps and values on the lines below it.
# An entry can expire: ok expires=2027-01-31 | ...
#
# STATUS | CAUSE | REASON
#   in CASE STEP=VALUE...

`

// Write adds the new causes of a run to the user's file, in the order of the summary. Crashes and hangs cannot be accepted: their cases
// get a skip line that is commented out.
func (b *Baseline) Write(sum *evidence.Summary) (notes []string, err error) {
	if b.file == "" {
		return nil, nil
	}
	shown := map[string]map[place]bool{} // a run that was discarded may have shown more
	for i := range sum.Cases {
		c := &sum.Cases[i]
		for _, d := range c.Differences {
			if shown[d.Cause] == nil {
				shown[d.Cause] = map[place]bool{}
			}
			shown[d.Cause][place{c.Case, c.Mode, d.Step}] = true
		}
	}
	var entries []known.Difference
	for i := range sum.Causes {
		key := sum.Causes[i].Cause
		if n := b.fresh[key]; n != nil && n.reproduced() {
			entries = append(entries, n.entries(key, shown[key])...)
		}
	}
	faults := faulty(sum)
	note, err := b.write(append(entries, faults...), len(entries))
	if err != nil {
		return nil, err
	}
	notes = append(notes, note)
	if n := len(faults); n > 0 {
		notes = append(notes, fmt.Sprintf("%s ended in a crash or a hang, which cannot be accepted; to skip a case, uncomment its line in %s",
			count(n, "case", "cases"), b.file))
	}
	return notes, nil
}

// write adds entries to the user's file, or creates it. fresh is how many of them are new causes.
func (b *Baseline) write(entries []known.Difference, fresh int) (note string, err error) {
	if _, missing := os.Stat(b.file); len(entries) > 0 || missing != nil {
		if err := known.Update(b.file, baselineHead, entries, time.Now()); err != nil {
			return "", fmt.Errorf("--update-baseline: %w", err)
		}
	}
	if fresh == 0 {
		return "nothing is new for " + b.file, nil
	}
	entered := count(fresh, "new entry", "new entries")
	return fmt.Sprintf("%s in %s: %s", entered, b.file, howToReview), nil
}

// entries returns the entry for a cause, and a second one for what only hardened mode shows.
func (n *newCause) entries(key string, shown map[place]bool) (out []known.Difference) {
	places := slices.SortedFunc(maps.Keys(n.places), func(a, b place) int {
		return cmp.Or(cmp.Compare(a.name, b.name), n.places[a].line-n.places[b].line, cmp.Compare(a.step, b.step))
	})
	for _, mode := range []string{runner.Strict, runner.Hardened} {
		e := known.Difference{Cause: key, Listing: new(known.Listing)}
		for _, at := range places {
			seen, strict := n.places[at], place{at.name, runner.Strict, at.step}
			if at.mode != mode || !shown[at] || at != strict && shown[strict] && n.places[strict].value == seen.value {
				continue
			}
			cases := &e.Listing.Cases
			if len(*cases) == 0 {
				e.Reason = fmt.Sprintf("%s (%s)", seen.title, placeOf(at.name, seen.line))
			}
			if len(*cases) == 0 || (*cases)[len(*cases)-1].Case != at.name {
				*cases = append(*cases, known.Listed{Case: at.name})
			}
			if last := &(*cases)[len(*cases)-1]; at.step != "" {
				last.Steps = append(last.Steps, known.Step{ID: at.step, Value: n.pinned(key, seen.value)})
			}
		}
		if len(e.Listing.Cases) == 0 {
			continue
		}
		if known.OfServer(key) {
			e.Listing = nil
			return []known.Difference{e}
		}
		if mode == runner.Hardened {
			e.Mode = mode
		}
		out = append(out, e)
	}
	return out
}

// faulty offers to skip the cases in which the target crashed or hung.
func faulty(sum *evidence.Summary) (out []known.Difference) {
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
				out = append(out, known.Difference{Skips: true, Offered: true, Case: known.Pattern(c.Case), Reason: title})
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
