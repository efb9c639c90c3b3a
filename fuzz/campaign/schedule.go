package campaign

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// The scheduler:
//  1. Engines are admitted in order, while one episode of each but the first fits into half of the campaign.
//  2. The time is cut into up to four rounds, in each of which every engine has one turn to run episodes.
//  3. A turn gets its engine's share, by weight, of what is left of the round, but enough for an episode.
//  4. A new finding or new coverage raises a weight. In a campaign of one round, that of the swarm is doubled.
//  5. Findings stay in the campaign's queue after the turn. An engine's next turn waits for them first.

// profile is what the schedule knows of an engine before it has run.
type profile struct {
	// weight is the engine's share of the time until it has found something. It reflects the injected faults that the engine finds alone (slotdiff
	// calibrate fuzz).
	weight float64
	// episode is the time for its set-up and its first episodes on two idle processors.
	episode time.Duration
}

const (
	// usualEpisode is the episode time of an engine that starts a few servers, and waits for no election.
	usualEpisode = 10 * time.Second
	// episodesToFit is the number of episodes that each engine but the first needs time for, so that the first keeps half of a short campaign.
	episodesToFit = 2
	// A turn is at least the time of an episode divided by leastTurnShare, or its set-up would take all of it.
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

// A campaign of one round cannot learn which engines are productive, so it multiplies the weight of the engine that finds most real bugs.
const (
	favorite       = "swarm"
	favoriteFactor = 2
)

func profileOf(engine string) profile { return cmp.Or(profiles[engine], profile{1, usualEpisode}) }

// The time is spent in up to maxRounds rounds, in which an engine gets usualTurn or more on average. A turn is not cut shorter, because it
// starts servers and repeats the episodes that the last one did not finish.
const (
	maxRounds = 4
	usualTurn = time.Minute
)

// At most 1/setUpShare of the time is charged for opening the sides, so that a download does not use up a short campaign.
const setUpShare = 3

// schedule hands out the turns of a campaign.
type schedule struct {
	all      []*participant
	now      func() time.Time
	duration time.Duration
	end      time.Time
	rounds   int
	queue    *triage.Queue
}

func newSchedule(all []*participant, opts Options) *schedule {
	s := &schedule{all: all, now: opts.Now, duration: opts.Duration, rounds: 1, queue: triage.NewQueue()}
	s.end = s.now().Add(opts.Duration - min(opts.SetUp, opts.Duration/setUpShare))
	if opts.Execs == 0 {
		s.rounds = min(max(1, int(opts.Duration/usualTurn)/len(all)), maxRounds)
	}
	for _, c := range all {
		if s.rounds == 1 && c.name == favorite {
			c.weight *= favoriteFactor
		}
	}
	return s
}

// admitted returns the engines that fit into the campaign, and notes how much time each of the others would need. The first always fits. One
// episode of each of the others must fit into half of the time, taken together.
func (s *schedule) admitted() (fit []*participant) {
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

// turns yields each engine with the time for its search, round after round. That time is zero in a campaign without a duration.
func (s *schedule) turns(yield func(*participant, time.Duration) bool) {
	for left := s.rounds; left > 0; left-- {
		roundEnd := s.now().Add(s.end.Sub(s.now()) / time.Duration(left))
		for _, c := range s.all {
			fit := s.admitted()
			at := slices.Index(fit, c)
			least := min(s.duration, profileOf(c.name).episode) / leastTurnShare
			if at < 0 || s.duration > 0 && s.untilDeadline() <= least {
				continue
			}
			if !yield(c, max(least, shareOfFirst(fit[at:], roundEnd.Sub(s.now())))) {
				return
			}
		}
	}
}

func (s *schedule) untilDeadline() time.Duration { return s.end.Sub(s.now()) + overtime }

// newTurn returns a turn that begins now. It gets overtime only as far as each later engine keeps the time for an episode.
func (s *schedule) newTurn(c *participant, search time.Duration) *Turn {
	t := &Turn{queue: s.queue}
	if s.duration == 0 {
		return t
	}
	fit, spare := s.admitted(), s.untilDeadline()-search
	for _, later := range fit[slices.Index(fit, c)+1:] {
		spare -= profileOf(later.name).episode
	}
	t.limit, t.deadline = time.Now().Add(search+min(max(0, spare), overtime)), time.Now().Add(s.untilDeadline())
	return t
}

// shareOfFirst returns the first engine's share of d. Shares are proportional to weight, except that each engine gets enough for an episode.
func shareOfFirst(engines []*participant, d time.Duration) time.Duration {
	var weights float64
	var episodes time.Duration
	for _, c := range engines {
		weights += c.weight
		episodes += profileOf(c.name).episode
	}
	if d <= episodes {
		return time.Duration(float64(d) * (float64(profileOf(engines[0].name).episode) / float64(episodes)))
	}
	byWeight := func(c *participant) time.Duration { return time.Duration(float64(d) * c.weight / weights) }
	switch short := slices.IndexFunc(engines, func(c *participant) bool { return byWeight(c) < profileOf(c.name).episode }); short {
	case -1:
		return byWeight(engines[0])
	case 0:
		return profileOf(engines[0].name).episode
	default:
		return shareOfFirst(slices.Concat(engines[:short], engines[short+1:]), d-profileOf(engines[short].name).episode)
	}
}
