package swarm

import (
	"context"
	"math/rand/v2"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

const (
	// lag is how many episodes later the guide first uses what an episode has shown: episode n learns only from those up to n-lag. That many episodes
	// can run at once. The number is fixed, so that episodes aim at the same lines on every machine.
	lag = 16
	// One episode in unaimedOneIn is not aimed at any changed line.
	unaimedOneIn = 4
	// cluesPerLine is how many clues (the inputs of a step that has run the line) are kept for a changed line. With several, one poor clue does not
	// end the search for that line.
	cluesPerLine = 4
	// guideStream separates the guide's random numbers from those of the trace.
	guideStream = 0x6775696465
)

// guide aims the episodes of a gate at the changed lines that few episodes have run.
//
// Invariant: the aim of episode n follows from the virtual-time episodes up to n-lag, in whichever order they have ended.
type guide struct {
	breakpoints *breakpoints.Set
	seedOf      func(n uint64) uint64

	mu    sync.Mutex
	lines []line
	// watched counts the episodes from which the guide has learned which lines they ran. next is the first episode that it has not learned from yet,
	// and ended has the lines that were run by later episodes that have already ended.
	watched int
	next    uint64
	ended   map[uint64]*hits
	aims    map[uint64]chan aim
}

// line is what a guide knows of a line that has breakpoints.
type line struct {
	breakpoints.Line
	// runs counts the episodes that have run the line. clues has the clues of the latest of those episodes.
	runs  int
	clues []*draw.Clue
	// isCommon is set if each of the first episodes has run the line. Later episodes do not watch such a line.
	isCommon bool
}

// aim is what the guide gives one episode: a clue to repeat in order to reach a changed line, and the breakpoints to set. The zero value has neither.
type aim struct {
	clue        *draw.Clue
	breakpoints *breakpoints.Set
	watched     []int
}

// hits has the lines that an episode has run, as in [drive.Result].Ran.
type hits struct {
	trace *trace.Trace
	plan  *reach.Plan
	ran   map[int]int
}

func newGuide(set *breakpoints.Set, lines []breakpoints.Line, first uint64, seedOf func(uint64) uint64) *guide {
	g := &guide{breakpoints: set, seedOf: seedOf, next: first, ended: map[uint64]*hits{}, aims: map[uint64]chan aim{}}
	for _, l := range lines {
		g.lines = append(g.lines, line{Line: l})
	}
	for n := first; n < first+lag; n++ {
		g.slot(n) <- g.choose(n)
	}
	return g
}

// slot returns the channel that delivers the aim of episode n. g.mu must be held.
func (g *guide) slot(n uint64) chan aim {
	if g.aims[n] == nil {
		g.aims[n] = make(chan aim, 1)
	}
	return g.aims[n]
}

// await waits until the guide has chosen the breakpoints of episode n, and the clue by which it is to reach a changed line. It returns the zero
// value if ctx ends first.
func (g *guide) await(ctx context.Context, n uint64) (a aim) {
	if g.lines == nil {
		return a
	}
	g.mu.Lock()
	slot := g.slot(n)
	g.mu.Unlock()
	select {
	case a = <-slot:
	case <-ctx.Done():
	}
	return a
}

// learn tells the guide which changed lines an episode has run. It must be called once for each episode. h is nil if the episode was not watched with
// breakpoints.
func (g *guide) learn(n uint64, h *hits) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.ended[n] = h
	for h, hasEnded := g.ended[g.next]; hasEnded; h, hasEnded = g.ended[g.next] {
		if h != nil {
			g.add(h)
		}
		delete(g.ended, g.next)
		delete(g.aims, g.next)
		g.slot(g.next + lag) <- g.choose(g.next + lag)
		g.next++
	}
}

func (g *guide) add(h *hits) {
	g.watched++
	clues := map[int]*draw.Clue{}
	for i, step := range h.ran {
		if clues[step] == nil {
			clues[step] = new(draw.ClueAt(h.trace, h.plan, step))
		}
		l := &g.lines[i]
		l.runs++
		l.clues = append(l.clues[max(0, len(l.clues)+1-cluesPerLine):], clues[step])
		l.isCommon = l.isCommon || l.runs == g.watched && l.runs >= lag
	}
}

// isGoal reports whether a line is worth aiming at. The first line of a function is a goal only as long as some changed line of that function has not
// run.
func (g *guide) isGoal(l *line) bool {
	if l.runs == 0 || l.runs == g.watched || l.isCommon {
		return false
	}
	for _, i := range l.LeadsTo {
		if g.lines[i].runs == 0 {
			return true
		}
	}
	return l.LeadsTo == nil
}

// choose draws the changed line that episode n aims at. A line's weight is 1/runs, which favors the lines that seldom run. Lines that have run
// together count as one goal, or else a long function would take all episodes.
func (g *guide) choose(n uint64) aim {
	type group struct {
		runs   int
		latest *draw.Clue
	}
	a, seed := aim{breakpoints: g.breakpoints}, g.seedOf(n)
	r := rand.New(rand.NewPCG(seed, guideStream))
	seen, total := map[group]bool{}, 0.0
	for i := range g.lines {
		l := &g.lines[i]
		if !l.isCommon {
			a.watched = append(a.watched, i)
		}
		if seed%unaimedOneIn == 0 || !g.isGoal(l) {
			continue
		}
		if own := (group{l.runs, l.clues[len(l.clues)-1]}); !seen[own] {
			seen[own] = true
			odds := 1 / float64(l.runs)
			if total += odds; r.Float64()*total < odds {
				a.clue = narrower(l.clues[r.IntN(len(l.clues))], l.clues[r.IntN(len(l.clues))])
			}
		}
	}
	return a
}

// narrower returns the clue with fewer commands, because most commands of a long pipeline have nothing to do with the line.
func narrower(a, b *draw.Clue) *draw.Clue {
	if b.Calls() < a.Calls() {
		return b
	}
	return a
}
