package triage

import (
	"math/bits"
	"slices"

	"github.com/slotdiff/slotdiff/harness/cause"
)

// seen tracks the hits of a folded note, or of a cause before reduction.
type seen struct {
	group   *Group // nil while the first hit is being triaged
	same    *seen  // the cause of the note's first hit, while that is being triaged
	hits    int
	waiting []int // the episodes of the hits that wait for the group
}

// end follows same to the last entry.
func (s *seen) end() *seen {
	for s.same != nil {
		s = s.same
	}
	return s
}

func noteKey(k Kind, note string) string { return "note " + string(k) + " " + cause.Fold(note) }

// count adds one hit per episode to the group of s, or queues them until it exists. t.mu is held.
func (t *Triage) count(s *seen, episodes ...int) {
	if s = s.end(); s.group == nil {
		s.waiting = append(s.waiting, episodes...)
		return
	}
	for _, episode := range episodes {
		t.hit(s.group, episode)
	}
}

// hit adds one hit to a group. t.mu is held.
func (t *Triage) hit(g *Group, episode int) {
	if t.hits[g] == nil {
		t.hits[g] = map[int]int{}
	}
	t.hits[g][episode]++
	g.Count++
}

// worthRunning reports whether the nth hit of a note or cause is run: the first and every power of four, because two bugs may look alike
// until they are reduced.
func worthRunning(hit int) bool {
	return bits.OnesCount(uint(hit)) == 1 && bits.TrailingZeros(uint(hit))%2 == 0
}

// note records a hit of a folded text. If counted is set, the hit need not be run; g is then nil while the first hit is still being
// triaged. A repeat is never run, and after reduction has stopped only a first hit is.
func (t *Triage) note(text string, repeat bool, episode int) (g *Group, counted bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.byNote[text]
	if s == nil {
		s = &seen{}
		t.byNote[text] = s
	}
	if !repeat {
		if s.hits++; s.hits == 1 || worthRunning(s.hits) && t.reducing.Err() == nil {
			return nil, false
		}
	}
	t.count(s, episode)
	return s.end().group, true
}

// recount adds a hit that could not be confirmed in time to the group of an earlier hit with the same text, if there is one.
func (t *Triage) recount(text string, episode int) (g *Group, counted bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.byNote[text]
	if s == nil || s.end().group == nil {
		return nil, false
	}
	t.count(s, episode)
	return s.end().group, true
}

// settle links a text to the group of its hit or, while that group is pending, to the text of its cause.
func (t *Triage) settle(text string, g *Group, key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.byNote[text]
	if s == nil || s.group != nil || s.same != nil {
		return
	}
	waiting := s.waiting
	switch k := t.byNote[key]; {
	case g != nil:
		s.group = g
	case k != nil && k.end() != s:
		s.same = k
	default:
		return
	}
	s.waiting = nil
	t.count(s, waiting...)
}

// reserve finds the group of a key and counts a hit, or makes an empty one for the caller to publish.
func (t *Triage) reserve(key string, episode int) (g *Group, old bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g, old = t.byKey[key]; !old {
		g = &Group{}
		t.byKey[key] = g
	}
	t.hit(g, episode)
	return g, old
}

func (t *Triage) release(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.hits, t.byKey[key])
	delete(t.byKey, key)
}

// Restore loads the groups of an earlier Triage, so that further hits are added to them.
func (t *Triage) Restore(groups []*Group) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range groups {
		own := *g
		t.rejudge(&own)
		t.groups = append(t.groups, &own)
		t.byKey[own.Cause] = &own
		if own.Note != "" {
			t.byNote[noteKey(own.Kind, own.Note)] = &seen{group: &own, hits: 1}
		}
	}
}

// shown returns the group for display. A group from a checkpoint may not have had its first hit again yet.
func (g *Group) shown() Group {
	out := *g
	out.Count = max(1, out.Count)
	return out
}

// Groups returns a copy of all groups, in the order in which they were filed.
func (t *Triage) Groups() []*Group {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]*Group, len(t.groups))
	for i, g := range t.groups {
		out[i] = new(g.shown())
	}
	return out
}

// Checkpoint returns the groups to restore in a campaign that resumes at an episode. It leaves out the hits of that episode and of later
// ones, and what was not confirmed in time, because they will be found again.
func (t *Triage) Checkpoint(next int) []*Group {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := []*Group{}
	for _, g := range t.groups {
		own := *g
		for episode, n := range t.hits[g] {
			if episode >= next {
				own.Count -= n
			}
		}
		if !own.OutOfTime {
			out = append(out, &own)
		}
	}
	return out
}

// Settled reports whether every hit of an episode that Add has returned from is in a group that a checkpoint keeps, or is accepted.
func (t *Triage) Settled(episode int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.byNote {
		if s.hits > 0 && slices.Contains(s.waiting, episode) {
			return false
		}
	}
	for g, hits := range t.hits {
		if unpublished := g.Cause == ""; hits[episode] > 0 && (unpublished || g.OutOfTime && g.Known == "") {
			return false
		}
	}
	return true
}

// Hits returns the number of candidates so far.
func (t *Triage) Hits() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := 0
	for _, g := range t.groups {
		n += g.Count
	}
	return n
}

func (t *Triage) copy(g *Group) *Group {
	if g == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return new(*g)
}
