package clusterfuzz

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/live"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/timeline"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// suspect is a violation that one side showed. It is a [triage.Subject].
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

// sides has the accused side first.
func (s *suspect) sides() []live.Side {
	if s.ofOracle {
		return []live.Side{s.oracle, s.target}
	}
	return []live.Side{s.target, s.oracle}
}

func (s *suspect) options() live.Options {
	return live.Options{NoRestart: !slices.ContainsFunc(s.failed.Events, func(ev record.Event) bool { return ev.Text == live.RestartStep })}
}

// proof is the result of running one schedule several times on both sides.
type proof struct {
	judge.Trial
	// rates are those of the first trial, and trials has all.
	rates    string
	trials   outcome.Trials
	schedule *sim.Schedule
	// failed is a run with the violation, and other the one of the other side.
	failed, other *record.Run
}

// class returns how much proof the violation needs. Redis itself fails some checks now and then, through races in its gossip.
func (s *suspect) class() judge.Class {
	racy := []record.Check{record.Forms, record.Converges, record.Operates, record.Restarts, record.Serves, record.Saved, record.Routes}
	switch check := s.violation.Check; {
	case check == record.Crash || check == record.Logged || check == record.Hang && s.other.Find(s.violation) == nil:
		return judge.Fatal
	case slices.Contains(racy, check) || s.compares() || s.knownBug(s.violation) != "":
		return judge.Difference
	}
	return judge.Broken
}

// compares reports whether the violation is a measurement that is much worse than the other side's.
func (s *suspect) compares() bool {
	return s.violation.Check == record.RecoveryTime || s.violation.Check == record.LostWrites
}

// reached returns the part of the schedule that leads to the violation, with the next event for the time that passes before it.
func (s *suspect) reached() *sim.Schedule {
	n := s.violation.Steps + 1
	if s.opts.Schedule != nil || n > len(s.schedule.Events) {
		return s.schedule
	}
	return &sim.Schedule{Setup: s.schedule.Setup, Events: s.schedule.Events[:n]}
}

// shownIn returns a pair of runs as a sample. A schedule does not fix the timing, so the very same violation counts at any event.
func (s *suspect) shownIn(accused, other *record.Run) judge.Sample {
	shown := func(r *record.Run) judge.Shown {
		if r.Find(s.violation) != nil {
			return judge.Shown{Failure: s.violation.Signature(), Step: s.violation.Steps}
		}
		for _, v := range r.Violations {
			if v.Check == s.violation.Check && s.class() == judge.Fatal {
				return judge.Shown{Failure: v.Signature(), Step: v.Steps}
			}
		}
		return judge.Shown{Unfinished: !r.Complete}
	}
	return judge.Sample{Hit: accused.Find(s.violation) != nil, Target: shown(accused), Reference: shown(other)}
}

// prove lets the judge try a schedule. The error is the harness's own.
func (s *suspect) prove(ctx context.Context, sched *sim.Schedule, policy judge.Policy) (p proof, failed error) {
	var mu sync.Mutex
	p = proof{schedule: sched, failed: s.failed, other: s.other}
	in := judge.Input{Parallel: policy.Round, Rerun: func(ctx context.Context) judge.Sample {
		own, others, err := s.runOn(ctx, sched, s.options(), s.sides()...)
		r := s.shownIn(own, others)
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() == nil {
			failed = cmp.Or(failed, err)
		}
		if r.Hit {
			p.failed, p.other = own, others
		}
		return r
	}}
	if !s.ofOracle {
		in.Register, in.Name = s.register, nameOf(sched)
	}
	p.Trial = judge.Try(ctx, in, s.observation(), policy)
	p.rates, p.trials = p.Rates, p.Saved()
	return p, failed
}

// Investigate implements [triage.Subject]. It confirms first, so that a finding survives a reduction that runs out of time.
func (s *suspect) Investigate(ctx, reducing context.Context, times int) (_ *triage.Investigation, err error) {
	began, reduction := time.Now(), ""
	p, class := proof{Trial: judge.AsSeen(s.observation()), schedule: s.schedule, failed: s.failed, other: s.other}, judge.Fatal
	if s.needsProof() {
		if p, err = s.prove(ctx, s.reached(), judge.PolicyFor(s.onlyNew, times)); err != nil {
			return nil, err
		}
		class = s.class()
	}
	ruling := p.Outcome()
	if s.ofOracle {
		ruling = judge.AsSeen(s.asCrashOfReference(&p)).Outcome()
	}
	counts := ruling == "" || ruling.IsFixed() && !s.onlyNew
	if counts && p.Hits > 0 && p.Ruling == judge.Confirmed && s.opts.Schedule == nil && reducing.Err() == nil {
		p, reduction = s.smallest(ctx, reducing, p, times)
	}
	g := triage.Ruled(p.Tally, class)
	g.Rule(ruling)
	g.Doubt(p.Tally)
	g.Steps, g.Reduction, g.Rates = len(p.schedule.Events), reduction, p.rates
	if !s.ofOracle || s.control {
		g.Signature = s.violation.Signature()
	}
	// A race of the reference excuses a target that has it now and then, and not one that has it as a rule. A replay sets nothing aside.
	seldom := p.Ruling == judge.Rare || p.Ruling == judge.Unconfirmed && !p.OutOfTime
	if s.ofOracle || ruling == outcome.Waived || seldom && s.trustsTable() {
		g.Bug = s.knownBug(s.violation)
	}
	files := s.files(&p)
	bug := s.asBug(files[0].Data)
	bug.Reduced = reduction != "" && reducing.Err() == nil
	return &triage.Investigation{
		Group: g, Result: triage.ResultOf(s, sha256.Sum256(marshal(p.schedule)), began), Files: files, Replay: s.Replay, Bug: bug,
	}, nil
}

// onBothSides reports whether the other side had the violation too, in the episode itself.
func (s *suspect) onBothSides() bool { return s.other.Find(s.violation) != nil }

// needsProof reports whether reruns could change what the violation counts as.
func (s *suspect) needsProof() bool {
	ca := s.Cause()
	switch {
	case s.onBothSides() && !s.onlyNew, s.ofOracle && (s.onlyNew || s.knownBug(s.violation) != ""):
		return false
	case ca.Kind == cause.Invariant && s.baseline != nil:
		return s.baseline.Listed(verdict.Cause{Key: cause.Stable(ca.Key())}) == ""
	}
	return true
}

// trustsTable reports whether the table of bugs may speak for the reference.
func (s *suspect) trustsTable() bool { return !s.unrecorded && s.opts.Schedule == nil }

// observation describes the violation for the judge, with the accused side in the place of the target.
func (s *suspect) observation() judge.Observation {
	o := judge.Observation{
		Place: s.violation.Key(), Class: s.class(), Duty: judge.Hold, Seen: s.shownIn(s.failed, s.other), Reduced: s.onlyNew, Racy: true,
	}
	switch {
	case o.Class == judge.Fatal:
		o.Duty, o.Listed = judge.Survive, !s.ofOracle && s.trustsTable() && s.knownBug(s.violation) != ""
	case s.waivers.Has(s.violation):
		o.Duty = judge.Released
	case s.compares():
		o.Duty = judge.KeepUp
	}
	return o
}

// asCrashOfReference describes a crash of the oracle with what its trial has shown of the target. In a control, that is the same server.
func (s *suspect) asCrashOfReference(p *proof) judge.Observation {
	seen := judge.Sample{Reference: judge.Shown{Failure: s.violation.Signature()}}
	if s.control || p.Shared > 0 {
		seen.Target = seen.Reference
	}
	return judge.Observation{Class: judge.Fatal, OfReference: true, Seen: seen}
}

// smallest returns the proof of a reduced schedule if that is confirmed too, and otherwise p.
func (s *suspect) smallest(ctx, reducing context.Context, p proof, times int) (_ proof, reduction string) {
	small, tries := s.reduce(reducing)
	if len(small.Events) < len(p.schedule.Events) {
		if reduced, err := s.prove(ctx, small, judge.PolicyFor(false, times)); err == nil && reduced.Hits > 0 && reduced.Ruling == judge.Confirmed {
			reduced.rates, reduced.trials = p.rates, append(p.trials, reduced.trials...)
			p = reduced
		}
	}
	return p, fmt.Sprintf("from %d events to %d in %d runs", len(s.schedule.Events), len(p.schedule.Events), tries)
}

// reduce drops events for as long as the accused side still shows the violation. Runs take seconds, so it starts with the likeliest gains:
// the events that the failed run never reached, and each kind of event that occurs often.
func (s *suspect) reduce(ctx context.Context) (small *sim.Schedule, tries int) {
	tried := map[string]bool{}
	fails := func(try *sim.Schedule) bool {
		text := string(marshal(try))
		if _, known := tried[text]; !known && ctx.Err() == nil {
			tries++
			tried[text] = s.shows(ctx, try)
		}
		return tried[text]
	}
	small = s.reached()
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

// shows runs a schedule once on the accused side, and reports whether the violation comes again.
func (s *suspect) shows(ctx context.Context, try *sim.Schedule) bool {
	sides := s.sides()
	if !s.compares() {
		sides = sides[:1]
	}
	run, _, err := s.runOn(ctx, try, s.options(), sides...)
	return err == nil && run.Find(s.violation) != nil
}

// files returns the finding's folder.
func (s *suspect) files(p *proof) []evidence.File {
	v := p.failed.Find(s.violation)
	head := fmt.Sprintf("# %s\n# reproduced %d of %d\n", v.Key(), p.Hits, p.Runs)
	if p.Runs == 0 {
		head = fmt.Sprintf("# %s\n# seen once, and not run again\n", v.Key())
	}
	target, reference, side := p.failed, p.other, "target"
	if s.ofOracle {
		target, reference, side = reference, target, "oracle"
	}
	files := []evidence.File{
		{Name: scheduleFile, Data: append([]byte(head), saved(p.schedule)...)},
		{Name: "original.schedule", Data: saved(s.schedule)},
		{Name: "timeline.html", Data: timeline.Page(v.Key(), marshal(p.schedule), target, reference)},
		{Name: "history.txt", Data: p.failed.History},
	}
	if samples := p.trials.Text(evidence.OmitsShipped()); samples != nil {
		files = append(files, evidence.File{Name: outcome.TrialsFile, Data: samples})
	}
	for _, lane := range p.failed.Lanes {
		files = append(files,
			evidence.File{Name: side + "-" + lane.Name + ".log", Data: []byte(lane.Log)},
			evidence.File{Name: side + "-" + lane.Name + ".nodes", Data: []byte(lane.View)})
	}
	return files
}
