package campaign

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"
)

// This file shares the time of a campaign among its engines. timetable.go divides one engine's turn.

// profile is what the schedule knows of an engine before it has run.
type profile struct {
	// worth is its share of the time until it has found something. It follows the faults that it finds alone (docs/dev/figures.md).
	worth float64
	// episode is the time for its set-up and its first episodes on two idle processors.
	episode time.Duration
}

const (
	// usualEpisode is that of an engine which starts a few servers, and waits for no election.
	usualEpisode = 10 * time.Second
	// episodesToFit is the room that each engine but the first needs, so that the first keeps half of a short campaign.
	episodesToFit = 2
	// A turn with only one of leastTurnShare parts of its time is skipped, because its set-up would take all of it.
	leastTurnShare = 2
)

var profiles = map[string]profile{
	"swarm":    {9, usualEpisode},
	"commands": {2, usualEpisode},
	"bus":      {3, usualEpisode},
	"cases":    {4, usualEpisode},
	"sweep":    {1, 15 * time.Second},
	"cluster":  {1, 45 * time.Second},
}

func profileOf(engine string) profile { return cmp.Or(profiles[engine], profile{1, usualEpisode}) }

// The time is spent in up to maxRounds rounds, in which an engine gets usualTurn or more on average. A turn is not cut shorter, because it
// starts servers and repeats the episodes that the last one did not finish.
const (
	maxRounds = 4
	usualTurn = time.Minute
)

// At most one of setUpShare parts of the time is charged for opening the sides, so that a download does not use up a short campaign.
const setUpShare = 3

// slot is the time of one turn, from its start. Both are zero in a campaign without a duration.
type slot struct {
	// search is the engine's share. limit is when its probes must have ended, and the trials that cannot linger.
	search, limit time.Duration
}

// schedule hands out the turns of a campaign.
type schedule struct {
	all      []*contender
	now      func() time.Time
	duration time.Duration
	end      time.Time
	rounds   int
}

func newSchedule(all []*contender, opts Options) *schedule {
	s := &schedule{all: all, now: opts.Now, duration: opts.Duration, rounds: 1}
	s.end = s.now().Add(opts.Duration - min(opts.SetUp, opts.Duration/setUpShare))
	if opts.Execs == 0 {
		s.rounds = min(max(1, int(opts.Duration/usualTurn)/len(all)), maxRounds)
	}
	return s
}

// admitted returns the engines that fit into the campaign, and notes what each other one would need. The first always fits, and an
// episode of each further one may together take half of the time.
func (s *schedule) admitted() (fit []*contender) {
	var needed time.Duration
	for _, c := range s.all {
		if c.weight == 0 {
			continue
		}
		if fit != nil {
			needed += episodesToFit * profileOf(c.name).episode
		}
		if s.duration > 0 && needed > s.duration {
			c.leftOut = fmt.Sprintf("its episodes do not fit; it needs --max-time %v", needed)
			continue
		}
		c.leftOut = ""
		fit = append(fit, c)
	}
	return fit
}

// turns yields each engine with its slot, round after round. What a turn leaves unused goes to the later ones.
func (s *schedule) turns(yield func(*contender, slot) bool) {
	for round := range s.rounds {
		later := s.rounds - round - 1
		roundEnd := s.now().Add(s.end.Sub(s.now()) / time.Duration(later+1))
		var promised time.Duration // to the engines that still wait in this round
		for _, c := range s.all {
			fit := s.admitted()
			at := slices.Index(fit, c)
			if at < 0 {
				continue
			}
			var own slot
			began := s.now()
			if s.duration > 0 {
				left := max(roundEnd.Sub(began), promised)
				share := shareOfFirst(fit[at:], left)
				promised = left - share
				// A trial may need more than a turn, so an engine can borrow from its own later ones.
				own = slot{share - c.owes, roundEnd.Sub(began) - promised + overtime + time.Duration(later)*share - c.owes}
				c.owes = max(0, c.owes-share)
				if least := min(share, profileOf(c.name).episode) / leastTurnShare; min(own.search, own.limit) <= least {
					continue
				}
			}
			if !yield(c, own) {
				return
			}
			if borrowed := s.now().Sub(began) - own.search; later > 0 && borrowed > 0 {
				c.owes += borrowed
				roundEnd = roundEnd.Add(min(borrowed, s.end.Sub(roundEnd)))
			}
		}
	}
}

// shareOfFirst divides a time among engines by their weights, except that each gets enough for an episode.
func shareOfFirst(engines []*contender, d time.Duration) time.Duration {
	var weights float64
	var episodes time.Duration
	for _, c := range engines {
		weights += c.weight
		episodes += profileOf(c.name).episode
	}
	if d <= episodes {
		return time.Duration(float64(d) * (float64(profileOf(engines[0].name).episode) / float64(episodes)))
	}
	byWeight := func(c *contender) time.Duration { return time.Duration(float64(d) * c.weight / weights) }
	switch short := slices.IndexFunc(engines, func(c *contender) bool { return byWeight(c) < profileOf(c.name).episode }); short {
	case -1:
		return byWeight(engines[0])
	case 0:
		return profileOf(engines[0].name).episode
	default:
		return shareOfFirst(slices.Concat(engines[:short], engines[short+1:]), d-profileOf(engines[short].name).episode)
	}
}

// SetUp makes an engine. In a turn of [RunInTurns], the context of build ends if that takes all of the turn, and the engine is left out.
func SetUp(ctx context.Context, build func(context.Context) (Engine, error)) (Engine, error) {
	t, inTurn := ctx.Value(turnKey{}).(*turn)
	if !inTurn {
		return build(ctx)
	}
	ctx, cancel := context.WithCancel(ctx) // the engine may keep it, so it has no deadline
	timer := time.AfterFunc(time.Until(t.limit), cancel)
	eng, err := build(ctx)
	if timer.Stop() {
		return eng, err
	}
	if c, ok := eng.(io.Closer); ok && err == nil {
		_ = c.Close() // the driver's Close reports what is left
	}
	return nil, UnsuitedError(noTime)
}

// An engine's optional probes get one of probeShare parts of its turn, so that the other is left for episodes.
const probeShare = 2

// ForOptionalProbes returns the context for the probes that an engine can do without. ctx is that of [SetUp].
func ForOptionalProbes(ctx context.Context) (context.Context, context.CancelFunc) {
	if t, inTurn := ctx.Value(turnKey{}).(*turn); inTurn {
		return context.WithTimeout(ctx, time.Until(t.limit)/probeShare)
	}
	return context.WithCancel(ctx)
}
