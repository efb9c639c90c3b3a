package swarm

import (
	"context"
	"crypto/sha256"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

// simulate has a guide learn from episodes in which ran says what runs, and returns the aims. The episodes under way end in a random order.
func simulate(lines []breakpoints.Line, episodes, order uint64, ran func(n uint64) map[int]int) []aim {
	g, r := newGuide(nil, lines, 0, func(n uint64) uint64 { return n }), rand.New(rand.NewPCG(order, 0))
	var aims []aim
	for n := uint64(0); n < episodes; n += lag {
		for i := range uint64(lag) {
			aims = append(aims, g.await(context.Background(), n+i))
		}
		for _, i := range r.Perm(lag) {
			// Step s sends s commands, so a clue tells its step.
			t := traceOf("GET a", "GET a", "GET a")
			for j := range t.Steps {
				t.Steps[j].Verb = trace.Queue
			}
			g.learn(n+uint64(i), &hits{t, &reach.Plan{}, ran(n + uint64(i))})
		}
	}
	return aims
}

// stepsOf returns the step of each aim's clue, or zero.
func stepsOf(aims []aim) (steps []int, counts map[int]int) {
	counts = map[int]int{}
	for _, a := range aims {
		step := 0
		if a.clue != nil {
			step = a.clue.Calls()
		}
		steps = append(steps, step)
		counts[step]++
	}
	return steps, counts
}

func TestGuideAimsAtTheRarestLines(t *testing.T) {
	t.Parallel()
	const episodes, block = 10 * lag, 50
	// Line 0 always runs in step 1, and line 1 seldom in step 2. A block of lines runs often in step 3.
	ran := func(n uint64) map[int]int {
		steps := map[int]int{0: 1}
		if n%40 == 1 {
			steps[1] = 2
		}
		for i := 0; n%2 == 0 && i < block; i++ {
			steps[2+i] = 3
		}
		return steps
	}
	aims := simulate(make([]breakpoints.Line, 2+block), episodes, 1, ran)
	steps, counts := stepsOf(aims)
	if counts[1] > 0 || counts[2] < 4*counts[3] || counts[3] == 0 || counts[0] < episodes/4 {
		t.Errorf("episodes by the step that they follow: %v", counts)
	}
	if !slices.Contains(aims[0].watched, 0) || slices.Contains(aims[episodes-1].watched, 0) {
		t.Error("the line that always runs must be watched at first, and only then")
	}
	if again, _ := stepsOf(simulate(make([]breakpoints.Line, 2+block), episodes, 2, ran)); !slices.Equal(steps, again) {
		t.Errorf("the aims depend on the order in which episodes end:\n%v\n%v", steps, again)
	}
}

func TestGuideApproachesALineThroughItsFunction(t *testing.T) {
	t.Parallel()
	const reachedAt = 2 * lag
	steps, _ := stepsOf(simulate([]breakpoints.Line{{}, {LeadsTo: []int{0}}}, 5*lag, 1, func(n uint64) map[int]int {
		return map[uint64]map[int]int{1: {1: 1}, reachedAt: {0: 2, 1: 1}}[n]
	}))
	if before, after := steps[:reachedAt+lag], steps[reachedAt+lag:]; !slices.Contains(before, 1) || slices.Contains(after, 1) || !slices.Contains(after, 2) {
		t.Errorf("episodes follow the steps %v, and once the line has run %v", before, after)
	}
}

// probedModel is a build whose one changed line runs for a command with an option.
type probedModel struct {
	model
	mu   sync.Mutex
	hits int
}

func (m *probedModel) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	res, err := m.model.Run(ctx, t, o)
	at := slices.IndexFunc(t.Steps, func(s trace.Step) bool {
		return s.Verb == trace.Do && s.Is("XTRIM") && slices.Contains(s.Args, "MINID")
	})
	m.mu.Lock()
	defer m.mu.Unlock()
	if o.Watched != nil {
		res.Ran = map[int]int{}
	}
	if at >= 0 {
		if m.hits++; res.Ran != nil {
			res.Ran[0] = at + 1
		}
	}
	return res, err
}

func TestAimedSeriesRunsALineMoreOftenAndRepeats(t *testing.T) {
	t.Parallel()
	const episodes = 6 * lag
	run := func(lines []breakpoints.Line, atOnce int) (hits int, digests [episodes][sha256.Size]byte) {
		e, target := engineOf(nil, sound, false), &probedModel{model: sound}
		e.target, e.menu.Clocks, e.menu.Seeded = target, draw.MostlyVirtual, true
		s := e.Series(t.Context(), 1, 0)
		s.guide = newGuide(nil, lines, 0, s.seedOf)
		var running sync.WaitGroup
		slots := make(chan struct{}, atOnce)
		for n := range uint64(episodes) {
			slots <- struct{}{}
			running.Go(func() {
				defer func() { <-slots }()
				stats, _, err := s.Episode(t.Context(), n)
				if digests[n] = stats.Digest; err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
		return target.hits, digests
	}
	unaimed, _ := run(nil, 1)
	aimed, alone := run(make([]breakpoints.Line, 1), 1)
	if unaimed == 0 || aimed < 2*unaimed {
		t.Errorf("the line runs in %d of %d episodes with breakpoints, and in %d without", aimed, episodes, unaimed)
	}
	if _, together := run(make([]breakpoints.Line, 1), 2*lag); together != alone {
		t.Error("the traces depend on how many episodes run at once")
	}
}
