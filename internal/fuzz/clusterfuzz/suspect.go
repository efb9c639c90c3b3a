package clusterfuzz

import (
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/live"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/timeline"
)

// suspect is a violation that one side showed and the other did not. It is a [triage.Subject].
type suspect struct {
	*Engine
	schedule  *sim.Schedule
	violation *record.Violation
	// failed is the run with the violation, and other that of the other side.
	failed, other *record.Run
	ofOracle      bool
}

// Cause implements [triage.Subject].
func (s *suspect) Cause() cause.Cause {
	kind := cause.Invariant
	switch {
	case s.ofOracle:
		kind = cause.OracleCrash
	case s.violation.Check == record.Crash:
		kind = cause.TargetCrash
	case s.violation.Check == record.Hang:
		kind = cause.TargetHang
	}
	detail, _, _ := strings.Cut(s.violation.Detail, "\n")
	return cause.Cause{Kind: kind, Core: "cluster " + s.violation.Key(), Title: s.violation.Cause + ": " + detail}
}

func (s *suspect) sides() (accused, other live.Side) {
	if s.ofOracle {
		return s.oracle, s.target
	}
	return s.target, s.oracle
}

func (s *suspect) options() live.Options {
	return live.Options{NoRestart: !slices.ContainsFunc(s.failed.Events, func(ev record.Event) bool { return ev.Text == live.RestartStep })}
}

// proof is the result of running one schedule several times on both sides.
type proof struct {
	schedule                *sim.Schedule
	times, confirmed, noise int
	// failed is a run with the violation, and other one of the other side. They are nil if there was none.
	failed, other *record.Run
}

// racy reports whether Redis itself fails a check now and then, through races in its gossip or on a starved machine.
func racy(v *record.Violation) bool {
	checks := []record.Check{record.Hang, record.Forms, record.Converges, record.Operates, record.Restarts, record.Serves, record.Saved}
	return slices.Contains(checks, v.Check) || live.KnownRace(v)
}

// isRare reports whether a violation is one of Redis's known races and two more runs complete without any violation.
// A replay sets nothing aside.
func (s *suspect) isRare(ctx context.Context) bool {
	if !live.KnownRace(s.violation) || s.opts.Schedule != nil {
		return false
	}
	runs, err := s.runAll(ctx, s.schedule, s.options(), s.target, s.target)
	return err == nil && !slices.ContainsFunc(runs, func(r *record.Run) bool { return !r.Complete || r.Starved || len(r.Violations) > 0 })
}

// racyRounds is how many rounds a violation gets that does not come every time, and racyHits how often a racy one must come in them.
// With rounds of three, a race that both sides have passes either test less than once in fifty tries, whatever its frequency.
const (
	racyRounds = 3
	racyHits   = 5
)

func (p *proof) holds(v *record.Violation) bool {
	return p.noise == 0 && p.confirmed > 0 && (!racy(v) || p.confirmed == p.times || p.confirmed >= racyHits)
}

// prove runs a schedule in rounds until the result is clear. The error is ctx's or the harness's own.
func (s *suspect) prove(ctx context.Context, sched *sim.Schedule, times, rounds int) (proof, error) {
	accused, other := s.sides()
	p := proof{schedule: sched}
	for range rounds {
		runs, err := s.runAll(ctx, sched, s.options(), slices.Repeat([]live.Side{accused, other}, times)...)
		if err != nil {
			return p, err
		}
		for pair := range slices.Chunk(runs, 2) {
			if p.times++; pair[0].Find(s.violation.Key()) != nil {
				p.confirmed++
				p.failed, p.other = pair[0], pair[1]
			}
			if !s.ofOracle && pair[1].Find(s.violation.Key()) != nil {
				p.noise++
			}
		}
		if p.noise > 0 || p.holds(s.violation) || p.confirmed == 0 && racy(s.violation) {
			break
		}
	}
	return p, nil
}

// Investigate implements [triage.Subject]. It confirms first, so that a finding survives a reduction that runs out of time.
func (s *suspect) Investigate(ctx, reducing context.Context, times int) (*triage.Investigation, error) {
	began, check := time.Now(), s.violation.Check
	p, err := s.prove(ctx, s.schedule, times, racyRounds)
	if err != nil && ctx.Err() == nil {
		return nil, err
	}
	g := triage.Group{OutOfTime: err != nil}
	if p.holds(s.violation) && s.opts.Schedule == nil && reducing.Err() == nil {
		small, tries := s.reduce(reducing)
		if len(small.Events) < len(s.schedule.Events) {
			if reduced, err := s.prove(ctx, small, times, 1); err == nil && reduced.holds(s.violation) {
				p = reduced
			}
		}
		g.Reduction = fmt.Sprintf("from %d events to %d in %d runs", len(s.schedule.Events), len(p.schedule.Events), tries)
	}
	if check == record.Crash && p.confirmed == 0 { // a crash needs no second proof
		p.confirmed, p.times, g.OutOfTime = 1, p.times+1, false
	}
	if p.failed == nil {
		p.failed, p.other = s.failed, s.other
	}
	g.Confirmed, g.Times, g.Noise, g.Steps = p.confirmed, p.times, p.noise, len(p.schedule.Events)
	g.Flaky = p.confirmed > 0 && p.noise == 0 && !p.holds(s.violation)
	res := &verdict.Result{
		Scenario: contract.NoScenario, Reason: contract.ReasonGeneral, Mode: "strict", Started: began, Duration: time.Since(began),
		InputDigest: fmt.Sprintf("%x", sha256.Sum256(marshal(p.schedule))), OutputDigest: fmt.Sprintf("%x", sha256.Sum256([]byte(s.violation.Key()))),
	}
	return &triage.Investigation{Group: g, Result: res, Files: s.files(&p), Replay: s.Replay}, nil
}

// reduce drops events for as long as the accused side still shows the violation. Runs take seconds, so it starts with the likeliest gains:
// the events that the failed run never reached, and each kind of event that occurs often.
func (s *suspect) reduce(ctx context.Context) (small *sim.Schedule, tries int) {
	accused, _ := s.sides()
	tried := map[string]bool{}
	fails := func(try *sim.Schedule) bool {
		text := string(marshal(try))
		if _, known := tried[text]; !known && ctx.Err() == nil {
			tries++
			runs, err := s.runAll(ctx, try, s.options(), accused)
			tried[text] = err == nil && runs[0].Find(s.violation.Key()) != nil
		}
		return tried[text]
	}
	small = &sim.Schedule{Setup: s.schedule.Setup, Events: s.schedule.Events[:min(len(s.schedule.Events), len(s.failed.Events))]}
	if none := (&sim.Schedule{Setup: small.Setup}); fails(none) {
		return none, tries
	}
	for _, op := range sim.Ops() {
		rest := slices.DeleteFunc(slices.Clone(small.Events), func(ev sim.Event) bool { return reflect.TypeOf(ev.Op) == reflect.TypeOf(op) })
		if try := (&sim.Schedule{Setup: small.Setup, Events: rest}); len(small.Events)-len(rest) >= 2 && fails(try) {
			small = try
		}
	}
	// Shorter gaps would save little time and make the violation rarer.
	const maxTries = 1000
	small = schedule.Reduce(small, maxTries, func(try *sim.Schedule) bool {
		if len(try.Events) == len(small.Events) || !fails(try) {
			return false
		}
		small = try
		return true
	})
	return small, tries
}

// files returns the finding's folder.
func (s *suspect) files(p *proof) []evidence.File {
	v := p.failed.Find(s.violation.Key())
	head := fmt.Sprintf("# %s\n# reproduced %d of %d\n", v.Key(), p.confirmed, p.times)
	target, judge, side := p.failed, p.other, "target"
	if s.ofOracle {
		target, judge, side = judge, target, "oracle"
	}
	files := []evidence.File{
		{Name: "repro.schedule", Data: append([]byte(head), marshal(p.schedule)...)},
		{Name: "original.schedule", Data: marshal(s.schedule)},
		{Name: "timeline.html", Data: timeline.Page(v.Key(), marshal(p.schedule), target, judge)},
		{Name: "history.txt", Data: p.failed.History},
	}
	for _, lane := range p.failed.Lanes {
		files = append(files,
			evidence.File{Name: side + "-" + lane.Name + ".log", Data: []byte(lane.Log)},
			evidence.File{Name: side + "-" + lane.Name + ".nodes", Data: []byte(lane.View)})
	}
	return files
}
