package schedule

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Engine is a [campaign.Engine] that simulates one cluster in each episode.
type Engine struct {
	Nodes int
	// Options configure every simulation.
	Options sim.Options
	// Only, if not nil, is run in place of the generated schedules, and is not reduced.
	Only *sim.Schedule
	// Avoid may be nil.
	Avoid *avoid.List
}

// Name implements [campaign.Engine].
func (*Engine) Name() string { return "schedule" }

// CountsSeeds implements [campaign.Counting].
func (*Engine) CountsSeeds() {}

// Episode implements [campaign.Engine].
func (e *Engine) Episode(_ context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	s := e.Only
	var held map[string]uint64
	if s == nil {
		s, held = Avoid(e.Avoid, Generate(seed, e.Nodes), seed)
	}
	st, err := sim.Run(s, e.Options)
	stats := campaign.Stats{Packets: st.Frames, Held: held, Measures: map[string]float64{
		"steps": float64(st.Steps), "seconds of virtual time": (time.Duration(st.Millis) * time.Millisecond).Seconds(),
		"elections won": float64(st.Elections),
	}}
	if violation, ok := errors.AsType[*sim.Broken](err); ok {
		return stats, []triage.Candidate{{Failure: (&violated{input: e.inputOf(s), violation: violation}).failure()}}, nil
	} else if err != nil {
		return stats, nil, fmt.Errorf("seed %d: %w", s.Seed, err)
	}
	return stats, nil, nil
}

// Format implements [subject.Engine].
func (e *Engine) Format() subject.Format {
	f := Format(true, func(s *sim.Schedule) subject.Input { return e.inputOf(s) })
	f.Replay = func(path string) string { return evidence.CommandLine("replay", path) }
	f.Register, f.Avoid, f.Given = register.New(), e.Avoid, e.Only != nil
	return f
}

// input is a schedule as a [subject.Input].
type input struct {
	Base
	engine *Engine
}

func (e *Engine) inputOf(s *sim.Schedule) input { return input{Base{Schedule: s}, e} }

// simulate returns nil for a schedule that breaks no invariant.
func (in input) simulate() (*violated, error) {
	_, err := sim.Run(in.Schedule, sim.Options{Plant: in.engine.Options.Plant})
	if violation, ok := errors.AsType[*sim.Broken](err); ok {
		return &violated{input: in, violation: violation}, nil
	}
	return nil, err
}

func (in input) Run(context.Context, subject.Request) (target, reference subject.Run, _ error) {
	v, err := in.simulate()
	if v != nil {
		return subject.Run{Failures: []*subject.Failure{v.failure()}}, reference, nil
	}
	return subject.Run{Reached: err == nil, Complete: err == nil}, reference, err
}

// violated is a schedule that breaks an invariant, as [subject.Evidence].
type violated struct {
	input     input
	violation *sim.Broken
}

func (v *violated) failure() *subject.Failure {
	return &subject.Failure{Evidence: v, Engine: v.input.engine, Input: v.input, Kind: subject.Fatal, Cause: v.cause()}
}

func (v *violated) cause() cause.Cause {
	listed, acceptable := Cause(v.violation)
	c := cause.Cause{
		Kind: cause.Invariant, Core: causekey.Parse(listed.Key).Name(),
		Title: fmt.Sprintf("seed %d, event %d breaks %v", v.input.Schedule.Seed, v.violation.Event, v.violation),
	}
	if !acceptable {
		c.Kind = causekey.TargetCrash
	}
	return c
}

func (v *violated) Shrink(ctx context.Context, _ subject.Proof, _ func(*subject.Failure)) (stages []*subject.Failure, tries int, _ error) {
	const maxTries = 2000
	stages = []*subject.Failure{v.failure()}
	Reduce(v.input.Schedule, maxTries, func(try *sim.Schedule) bool {
		if ctx.Err() != nil {
			return false
		}
		tries++
		again, _ := v.input.engine.inputOf(try).simulate() // a schedule that cannot run has not shown it
		if again == nil || again.violation.Cause() != v.violation.Cause() {
			return false
		}
		stages = append(stages[:1], again.failure())
		return true
	})
	return stages, tries, nil
}

func (v *violated) Describe(p subject.Proof) subject.Description {
	events := v.input.Steps()
	if p.Original != nil {
		events = p.Original.Input.Steps()
	}
	text, err := Text(v.input.Schedule, events, v.input.engine.Options.Plant, v.violation)
	if err != nil {
		panic(err) // a schedule always marshals
	}
	return Describe(text, v.cause(), "")
}

func (v *violated) Files(_ context.Context, p subject.Proof) []evidence.File {
	return []evidence.File{{Name: "repro" + Ext, Data: v.Describe(p).Text}}
}
