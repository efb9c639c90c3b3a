package baseline

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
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
	exact := cmp.Or(v.Exact, v.Key)
	n := b.fresh[exact]
	if n == nil {
		n = &newCause{places: map[place]sighting{}, sources: map[string]map[source]bool{}}
		b.fresh[exact] = n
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

// written reports whether a cause is written: it has reproduced, or the run was stopped before it could be confirmed.
func (n *newCause) written() bool { return n.confirmed || !n.sampled }

// pinned returns value if later runs can be expected to show it too, and otherwise "". That takes two runs that agree on it. A cause that
// does not depend on the command needs only to be confirmed on its sample of cases.
func (n *newCause) pinned(key, value string) string {
	if !n.varies && (len(n.sources[value]) > 1 || n.confirmed && causekey.Parse(key).Anywhere()) {
		return value
	}
	return ""
}
