// Package suite schedules many cases: their order, how many servers run and start at once, retries, and stopping early.
// Running a single case is left to its caller.
package suite

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// Events report the progress of a suite, one call at a time. Any may be nil.
type Events struct {
	Started func(c *scenario.Case)
	// Doubted receives a result that does not count yet, because the case will be retried.
	Doubted func(c *scenario.Case, r *verdict.Result)
	// Finished receives the result that counts, once for each case.
	Finished func(c *scenario.Case, r *verdict.Result)
	// Counting receives the number of cases whose counters are being tried, whenever that changes.
	Counting func(cases int)
}

// DefaultParallel is how many cases run at once by default, for the oracle o or nil. Cases mostly wait for the cluster's timers, so it is
// far above the number of cores. It is lower if the oracle's servers are expensive.
func DefaultParallel(o oracle.Driver) int {
	switch {
	case o == nil:
		return 128 * resources.CPUs()
	case o.Identity().How == oracle.Container:
		return 32 * resources.CPUs()
	default:
		return 48 * resources.CPUs()
	}
}

// Config says how the cases of a suite run.
type Config struct {
	// Play runs one case, whose servers start through the gate. If retry is set, it must not rely on anything cached about a server.
	Play func(ctx context.Context, c *scenario.Case, starts Gate, retry bool) *verdict.Result
	// Equip, if set, gives the judge the means to run a case on one side alone.
	Equip func(trial *judge.Case, c *scenario.Case, starts Gate)
	// If ReferenceKind is another build, an inherited failure does not fail the suite. A busy machine slows both alike, so a case that did
	// not pass gets its ruling at once, and none is left unconfirmed when the time runs out.
	ReferenceKind refkind.Kind
	// Drivers start the servers.
	Drivers Drivers
	// Parallel is how many cases run at once, at most.
	Parallel int
	// Prefer selects the cases that begin first, the strongest preference first. It changes no result.
	Prefer []Preference
	// Prepare, if set, is called when a case begins. Its result takes the place of the case, also in retries and events.
	Prepare func(ctx context.Context, c *scenario.Case) *scenario.Case
	// Again says how cases that did not pass are retried. Nil disables retries.
	Again *Retry
	// FailFast stops the suite at the first failure that its retry confirms, or without retries at the first failure.
	FailFast bool
	// Events report the progress.
	Events Events
}

// suite is the state of one call of Run.
type suite struct {
	Config
	cases     []*scenario.Case
	results   []*verdict.Result // by index of the case; nil until it has one
	admission *Admission
	events    sync.Mutex  // serializes the calls of Events
	confirmed sync.Map    // has the keys of the causes that stand
	failed    atomic.Bool // a retry has reproduced a failure
	early     early
}

func (s *suite) notifyStart(i int) {
	if s.Events.Started != nil {
		s.events.Lock()
		defer s.events.Unlock()
		s.Events.Started(s.cases[i])
	}
}

// notify passes the result of case i to an event, which may be nil.
func (s *suite) notify(event func(*scenario.Case, *verdict.Result), i int) {
	if event != nil {
		s.events.Lock()
		defer s.events.Unlock()
		event(s.cases[i], s.results[i])
	}
}

// Run runs every case, at most cfg.Parallel at a time and fewer on a busy machine, retries those that did not pass, and returns the
// results in the order of cases. If ctx ends or FailFast stops the suite, unfinished cases have a nil result, unless they have already
// diverged.
func Run(ctx context.Context, cases []*scenario.Case, cfg Config) []*verdict.Result {
	begun := time.Now()
	s := &suite{Config: cfg, cases: slices.Clone(cases), results: make([]*verdict.Result, len(cases)), admission: NewAdmission(cfg.Drivers)}
	s.early.turn, s.early.confirmed = make(Gate, 1), map[string]bool{}
	for todo := schedule(cases, cfg.Parallel, cfg.Prefer); len(todo) > 0; {
		s.retryAll(ctx, time.Since(begun), s.runOnce(ctx, todo))
		if ctx.Err() != nil || !cfg.FailFast || slices.ContainsFunc(s.results, s.fails) {
			break
		}
		todo = slices.DeleteFunc(todo, func(i int) bool { return s.results[i] != nil }) // a flaky failure has stopped these
	}
	return s.results
}

// fails reports whether a result makes the suite fail.
func (s *suite) fails(r *verdict.Result) bool {
	return r != nil && r.Counts().ExitCode(outcome.PolicyFor(s.ReferenceKind)) == outcome.ExitDifferent
}

// runOnce runs the cases with these indexes, and returns the indexes to retry. With FailFast it stops at the first failure.
func (s *suite) runOnce(ctx context.Context, todo []int) (pending []int) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	go s.admission.Watch(ctx)
	var wg sync.WaitGroup
	slots, doubted := make(Gate, max(1, s.Parallel)), make([]bool, len(s.cases))
	for _, i := range todo {
		if slots.Enter(ctx) != nil || ctx.Err() != nil {
			break
		}
		s.admission.pressure.begin(ctx) // goroutines would reach it in any order
		wg.Go(func() {
			defer slots.Leave()
			defer ownbug.Recover()
			leave := s.admission.takeRoom(ctx, s.cases[i])
			if s.Prepare != nil {
				s.cases[i] = s.Prepare(ctx, s.cases[i])
			}
			s.notifyStart(i)
			res := s.Play(ctx, s.cases[i], s.admission.Starts(), false)
			if ctx.Err() != nil && cutShort(res) || resources.Short(ctx) != nil {
				leave()
				return
			}
			if doubted[i] = s.ReferenceKind != refkind.OtherBuild && s.Again.applies(res); !doubted[i] {
				res = s.decideFirst(ctx, i, res)
			}
			leave()
			if s.ReferenceKind == refkind.OtherBuild && ctx.Err() != nil && !s.fails(res) || resources.Short(ctx) != nil {
				return
			}
			if s.results[i] = res; doubted[i] {
				s.notify(s.Events.Doubted, i)
				doubted[i] = !s.retryEarly(ctx, i)
			} else {
				s.notify(s.Events.Finished, i)
			}
			if s.FailFast && s.fails(res) {
				end()
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(slices.Clone(todo), func(i int) bool { return !doubted[i] })
}

// cutShort reports whether a result may be an effect of stopping the suite. An interrupted case can look like anything but a wrong answer.
func cutShort(r *verdict.Result) bool {
	if r.EndedEarly != "" && r.Verdict == verdict.Known { // after an accepted difference, a step that cannot run ends the case quietly
		return true
	}
	if r.Verdict != verdict.Fail {
		return r.SetupFailed() || r.Verdict == verdict.Unknown || r.Verdict == verdict.OracleFault
	}
	return len(r.Steps) > 0 && r.Steps[len(r.Steps)-1].Faulty()
}
