package evidence

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// This file places the hits that come after another difference of their case.

// origins maps the index of each hit that is known to be an effect to that of its origin: an experiment has shown it, or it has the cause
// of an earlier step. See [verdict.Cause]. A change is never listed under an addition.
func origins(hits Hits) map[int]int {
	type place struct {
		in    *CaseEntry
		line  int
		cause string
		added string
	}
	first, out := map[place]int{}, map[int]int{}
	for i, h := range slices.Backward(hits) {
		if h.Origin == 0 && !h.Follows {
			first[place{h.In, h.Line, "", h.Added}], first[place{nil, 0, h.Key, h.Added}] = i, i
		}
	}
	for i, h := range hits {
		if at, found := first[place{h.In, h.Origin, "", h.Added}]; found && h.Origin != 0 {
			out[i] = at
		} else if at, found := first[place{nil, 0, h.Key, h.Added}]; found && h.Follows {
			out[i] = at
		}
	}
	for i, h := range hits {
		if h.EffectOf == "" {
			continue
		}
		if at := slices.IndexFunc(hits, func(o Hit) bool { return o.Key == h.EffectOf }); at >= 0 {
			out[i] = at
		}
	}
	for i, at := range out { // a counter may follow from another effect, but only from one that was confirmed before it
		for root, follows := out[at]; follows; root, follows = out[root] {
			out[i] = root
		}
	}
	return out
}

// joinMarked makes one entry of the hits with the same mark, in their order. An effect comes last in the entry of its origin, and joins
// nothing else: what looks the same in another case may have another reason.
func joinMarked(hits Hits, mark func(*Hit) string) (out []Hits) {
	origin, index, entryOf := origins(hits), map[string]int{}, make([]int, len(hits))
	for i, h := range hits {
		if _, isEffect := origin[i]; isEffect {
			continue
		}
		id := mark(&h)
		if _, seen := index[id]; !seen {
			index[id], out = len(out), append(out, nil)
		}
		entryOf[i], out[index[id]] = index[id], append(out[index[id]], h)
	}
	for i, h := range hits {
		if from, isEffect := origin[i]; isEffect {
			h.Later = !h.Follows
			out[entryOf[from]] = append(out[entryOf[from]], h)
		}
	}
	return out
}

// comesFirst reports whether no earlier step of its case has changed. The cells of a sheet do not depend on each other.
func (h *Hit) comesFirst() bool {
	return h.Cell.Call != "" || !slices.ContainsFunc(h.In.Differences, func(d verdict.Cause) bool {
		return d.Line > 0 && (d.Line < h.Line || h.Line == 0) && d.Added == "" && (d.Known == "" || d.New)
	})
}

// leadWithFirst lets a hit that comes first in its case stand for an entry. Any other may be the effect of another change.
func (e Hits) leadWithFirst() {
	if at := slices.IndexFunc(e, func(h Hit) bool { return !h.Later && !h.Follows && h.comesFirst() }); at > 0 {
		first := e[at]
		copy(e[1:], e[:at])
		e[0] = first
	}
}

// stage orders the entries of two releases: crashes, changes for inputs that worked, for those that the reference refused, what
// has shown only after another change, and additions.
func (e Hits) stage() int {
	worked := func(h Hit) bool { return !h.Later && !strings.HasPrefix(h.Want, "-ERR") }
	switch h := e[0]; {
	case h.Of.Rank() == Fatal:
		return 0
	case h.Added != "" || h.Of.Rank() == OfOracle:
		return 4
	case h.key().Kind == causekey.Divergence && !h.comesFirst():
		return 3
	case !slices.ContainsFunc(e, worked):
		return 2
	}
	return 1
}
