// Package suite plays many cases: which begins when, how many servers run and start at once on this machine, what is played
// again, and what ends it all. How one case is played is its caller's business.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package suite

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Events are told of a suite's progress, one call at a time. Any may be nil.
type Events struct {
	Started func(c *scenario.Case)
	// Doubted is told of a result that does not count yet: the case will be played again.
	Doubted func(c *scenario.Case, r *verdict.Result)
	// Finished is told of each case once, of the result that counts.
	Finished func(c *scenario.Case, r *verdict.Result)
}

// DefaultParallel is how many cases run at once unless the user says otherwise.
// Cases spend their time waiting for the cluster's own delays, not computing, so
// there are many more of them than cores: the more the less the servers of o, the oracle
// or nil, cost. A container is made for each node that runs at once, and used again.
func DefaultParallel(o oracle.Driver) int {
	switch {
	case o == nil:
		return 128 * runtime.NumCPU()
	case o.Identity().How == oracle.Container:
		return 32 * runtime.NumCPU()
	default:
		return 48 * runtime.NumCPU()
	}
}

// Config says how the cases of a suite are played.
type Config struct {
	// Play plays one case, whose servers start through the gate. again: it did not pass before, and nothing that was learnt
	// of a server since may count.
	Play func(ctx context.Context, c *scenario.Case, starts Gate, again bool) *verdict.Result
	// Drivers start the servers.
	Drivers Drivers
	// Parallel is how many cases run at once, at most.
	Parallel int
	// Again says how cases are played again that did not pass. Nil: they are not.
	Again *Again
	// FailFast ends the suite with the first failure that comes again, or with the first where nothing is played again.
	FailFast bool
	// Events are told of the progress.
	Events Events
}

// suite is one in progress.
type suite struct {
	Config
	cases     []*scenario.Case
	results   []*verdict.Result // of cases; nil: none yet
	admission *Admission
}

// Run plays every case, at most cfg.Parallel at a time, fewer on a machine that is too busy
// for them, and returns the results in the order of cases. Those that do not pass are then
// played again, alone, as cfg.Again has it. When ctx ends, cases not yet begun have no
// result (nil), nor have those in progress, unless they have diverged already. With cfg.FailFast
// the first failure does the same, once it has come again.
func Run(ctx context.Context, cases []*scenario.Case, cfg Config) []*verdict.Result {
	begun := time.Now()
	s := &suite{Config: cfg, cases: cases, results: make([]*verdict.Result, len(cases)), admission: NewAdmission(cfg.Drivers)}
	for todo := LongestFirst(cases); len(todo) > 0; {
		s.settle(ctx, time.Since(begun), s.playAll(ctx, todo))
		if ctx.Err() != nil || !cfg.FailFast || slices.ContainsFunc(s.results, failed) {
			break
		}
		todo = slices.DeleteFunc(todo, func(i int) bool { return s.results[i] != nil }) // what an unsteady failure has held up
	}
	return s.results
}

func failed(r *verdict.Result) bool { return r != nil && (r.Verdict == verdict.Fail || r.Blocked()) }

// playAll plays the cases with these indexes once, and returns the indexes of those to play again. With FailFast it ends at the
// first failure.
func (s *suite) playAll(ctx context.Context, todo []int) (doubts []int) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var (
		wg   sync.WaitGroup
		mu   sync.Mutex
		next = make(chan int)
	)
	go s.admission.Watch(ctx)
	for range max(1, min(s.Parallel, len(todo))) {
		wg.Go(func() {
			for i := range next {
				leave := s.admission.Enter(ctx, s.cases[i])
				if s.Events.Started != nil {
					mu.Lock()
					s.Events.Started(s.cases[i])
					mu.Unlock()
				}
				res := s.Play(ctx, s.cases[i], s.admission.Starts(), false)
				leave()
				if ctx.Err() != nil && cutShort(res) {
					continue
				}
				s.results[i] = res
				tell := s.Events.Finished
				mu.Lock()
				if s.Again.doubts(res) {
					doubts = append(doubts, i)
					tell = s.Events.Doubted
				}
				if tell != nil {
					tell(s.cases[i], res)
				}
				mu.Unlock()
				if s.FailFast && failed(res) {
					end()
				}
			}
		})
	}
feed:
	for _, i := range todo {
		select {
		case next <- i:
		case <-ctx.Done():
			break feed
		}
	}
	close(next)
	wg.Wait()
	return doubts
}

// cutShort reports whether a result that was made while the suite was ending says
// nothing of the servers: what was not played to its end may look like anything but
// a different answer.
func cutShort(r *verdict.Result) bool {
	if r.EndedEarly != "" && r.Verdict == verdict.Known { // after an accepted difference, a step that cannot run ends the case quietly
		return true
	}
	if r.Verdict != verdict.Fail {
		return r.NotRun && len(r.Steps) > 0 || r.Verdict == verdict.Unknown || r.Verdict == verdict.OracleFault
	}
	return len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Faulty()
}
