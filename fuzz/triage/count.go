package triage

import (
	"math/bits"
	"sync"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// seen tracks the hits (single occurrences of a problem) that look like one bug before any reduction: those with the same note after [safetext.Fold],
// or with the same cause.
type seen struct {
	turn  sync.Mutex // held while a hit is tried, and guards the rest
	group *Finding   // nil before the first hit
	hits  int
}

func noteKey(k cause.Kind, note string) string {
	return "note " + string(k) + " " + safetext.Fold(note)
}

// hit counts one more occurrence of a finding's bug, in the given episode. t.mu is held.
func (t *Triage) hit(g *Finding, episode int) {
	if t.hits[g] == nil {
		t.hits[g] = map[int]int{}
	}
	t.hits[g][episode]++
	g.Count++
}

// tryOrCount counts a candidate as another hit of the finding of the earlier candidates with the same text. If there is no such finding, or this hit is
// worth another trial, it calls try instead. Candidates with the same text are handled one at a time.
func (t *Triage) tryOrCount(text string, c Candidate, try func() (*Finding, error)) (*Finding, error) {
	entry, _ := t.byText.LoadOrStore(text, &seen{})
	s := entry.(*seen)
	s.turn.Lock()
	defer s.turn.Unlock()
	if t.count(s, c) {
		return s.group, nil
	}
	s.hits++
	old := t.copy(s.group)
	g, err := try()
	if g != nil && (old == nil || !old.ruling().Outweighs(t.copy(g).ruling())) {
		s.group = g
	}
	return g, err
}

// count adds a hit to the finding of s, and reports whether it did. It does not if the hit is worth a trial of its own. s.turn is held.
func (t *Triage) count(s *seen, c Candidate) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s.group == nil || t.worthTrying(s.group, s.hits+1, c) {
		return false
	}
	s.hits++
	t.hit(s.group, c.Episode)
	return true
}

// Count is the fast path of [Triage.Add]: it counts a candidate that is only another hit of a finding, and reports whether it did.
func (t *Triage) Count(c Candidate) bool {
	entry, _ := t.byText.Load(c.Text())
	s, ok := entry.(*seen)
	if !ok || !s.turn.TryLock() {
		return false
	}
	defer s.turn.Unlock()
	counted := t.count(s, c)
	if counted {
		c.done()
	}
	return counted
}

// worthTrying reports whether the nth hit (occurrence) of a finding's bug gets its own trial, instead of only being counted. Each hit of an excused
// group does, because another crash in the same function may be new. An unconfirmed group gets another trial whenever its hits have doubled. A
// confirmed one is reduced again at its 4th hit, its 16th and so on, because two bugs may look alike until they are reduced.
func (t *Triage) worthTrying(g *Finding, n int, c Candidate) bool {
	doubled := bits.OnesCount(uint(n)) == 1
	reducible := c.Subject == nil && c.Failure == nil && t.reducing.Err() == nil
	fixedInTarget := g.Ruling.IsFixed() && t.reference == refkind.OtherBuild
	switch ruling := g.ruling(); {
	case c.settled():
		return false
	case c.onBoth(): // a higher rate would also show in hits of the target alone
		return doubled && t.reference == refkind.OtherBuild
	case g.Ruling == outcome.Duplicate, g.BugID != "" && reducible: // the same symptom may come from another bug
		return !c.Again || doubled
	case ruling == judge.Noise || ruling == judge.Inherited || fixedInTarget:
		return true
	case ruling == judge.Unconfirmed:
		return (doubled || c.rerun != nil) && t.running.Err() == nil
	}
	powerOfFour := doubled && bits.TrailingZeros(uint(n))%2 == 0
	return powerOfFour && !c.Again && reducible
}

// reserve counts a hit in the [Finding] that has the same cause and ruling as full, and sets old if that finding existed. Otherwise it makes a new
// group from full, which the caller must publish.
func (t *Triage) reserve(full Finding) (g *Finding, old bool) {
	if full.Signature != "" {
		judge.EnterFinding(t.register, full.Signature, full.Outcome(), full.OutOfTime && full.Known == "")
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if g, old = t.byKey[full.key()]; !old {
		g = &full
		t.byKey[full.key()] = g
	}
	t.hit(g, full.Episode)
	return g, old
}

// Restore loads the findings of an earlier Triage, so that further hits are added to them.
func (t *Triage) Restore(groups []*Finding) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range groups {
		own := *g
		t.rejudge(&own)
		t.resume(&own)
		t.groups = append(t.groups, &own)
		t.byKey[own.key()] = &own
		t.saved[&own] = *g
		if own.Note != "" {
			t.byText.Store(noteKey(own.Kind, own.Note), &seen{group: &own, hits: 1})
		}
	}
}

// shown returns a copy of the finding with a Count of at least 1. A finding from a checkpoint has a Count of zero until its episode has run again.
func (g *Finding) shown() Finding {
	out := *g
	out.Count = max(1, out.Count)
	return out
}

// Findings returns a copy of all findings, in the order in which they were filed.
func (t *Triage) Findings() []*Finding {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]*Finding, len(t.groups))
	for i, g := range t.groups {
		g.ReferenceFailed = g.ReferenceFailed || t.register.Reference.Has(g.Signature)
		out[i] = new(g.shown())
	}
	return out
}

// Checkpoint returns the findings to restore in a campaign that resumes at an episode. It leaves out the hits of that episode and of later ones, and
// the findings that were not confirmed in time, because they will be found again.
func (t *Triage) Checkpoint(next int) []*Finding {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := []*Finding{}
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

// Settled reports whether a resumed campaign may skip an episode: each of its hits that Add has finished with is accepted, or is in a finding that a
// checkpoint keeps.
func (t *Triage) Settled(episode int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for g, hits := range t.hits {
		undecided := g.OutOfTime && g.Known == ""
		if _, published := t.saved[g]; hits[episode] > 0 && (!published || undecided) {
			return false
		}
	}
	return true
}

func (t *Triage) copy(g *Finding) *Finding {
	if g == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return new(*g)
}
