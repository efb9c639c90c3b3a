// Package simfuzz has the engines that test the bundled node inside this process: that of `slotdiff fuzz schedule`, and the leak check of
// `slotdiff fuzz garbage`. Packages schedule and garbage generate their input.
package simfuzz

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/schedulebench"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Schedules is a [campaign.Engine] that simulates one cluster in each episode.
type Schedules struct {
	Nodes int
	// Options configure every simulation.
	Options sim.Options
	// Only, if not nil, is run in place of the generated schedules, and is not reduced.
	Only *sim.Schedule
	// Bugs may be nil.
	Bugs *tracker.Collection
}

// Name implements [campaign.Engine].
func (*Schedules) Name() string { return "schedule" }

// CountsSeeds implements [campaign.Counting].
func (*Schedules) CountsSeeds() {}

// Episode implements [campaign.Engine].
func (e *Schedules) Episode(_ context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	s := e.Only
	var held map[string]uint64
	if s == nil {
		s, held = schedulebench.Bench{Simulated: true}.Avoid(e.Bugs, schedule.Generate(seed, e.Nodes), seed)
	}
	st, err := sim.Run(s, e.Options)
	stats := campaign.Stats{Packets: st.Frames, Held: held, Measures: map[string]float64{
		"steps": float64(st.Steps), "seconds of virtual time": (time.Duration(st.Millis) * time.Millisecond).Seconds(),
		"elections won": float64(st.Elections), "elections won only under Redis's lax vote counting": float64(st.Unsound),
	}}
	if violation, ok := errors.AsType[*sim.Broken](err); ok {
		return stats, []triage.Candidate{{Subject: &violated{e, s, violation}}}, nil
	} else if err != nil {
		return stats, nil, fmt.Errorf("seed %d: %w", s.Seed, err)
	}
	return stats, nil, nil
}

// violated is a schedule that breaks an invariant. It is a [triage.Subject].
type violated struct {
	*Schedules
	schedule  *sim.Schedule
	violation *sim.Broken
}

// Cause implements [triage.Subject].
func (v *violated) Cause() cause.Cause {
	listed, acceptable := schedule.Cause(v.violation)
	c := cause.Cause{
		Kind: cause.Invariant, Core: causekey.Parse(listed.Key).Name(),
		Title: fmt.Sprintf("seed %d, event %d breaks %v", v.schedule.Seed, v.violation.Event, v.violation),
	}
	if !acceptable {
		c.Kind = cause.TargetCrash
	}
	return c
}

// Investigate implements [triage.Subject]. A simulation is deterministic, so the run that has shown the violation is its proof.
func (v *violated) Investigate(_, reducing context.Context, _ int) (*triage.Investigation, error) {
	if v.Only != nil {
		var stop context.CancelFunc
		reducing, stop = context.WithCancel(reducing)
		stop()
	}
	text, err := schedule.Save(reducing, v.schedule, v.Options.Plant, v.violation)
	found := investigation(v, evidence.File{Name: "repro" + schedule.Ext, Data: text}, func(path string) string {
		return evidence.CommandLine("replay", path)
	})
	found.Bug = schedulebench.Bug(text, v.Cause(), "")
	found.Bug.Hits, found.Bug.Runs, found.Bug.Reduced = 1, 1, reducing.Err() == nil
	return found, err
}

// investigation returns the result for a subject that needs no second run.
func investigation(s triage.Subject, file evidence.File, replay func(path string) string) *triage.Investigation {
	return &triage.Investigation{
		Group: triage.Ruled(judge.Tally{}, judge.Fatal), Result: triage.ResultOf(s, sha256.Sum256(file.Data), time.Now()),
		Files: []evidence.File{file}, Replay: replay,
	}
}

// Bench returns what runs the engine's reproducers.
func (e *Schedules) Bench() tracker.Bench { return schedulebench.Bench{Simulated: true, Run: e.show} }

func (e *Schedules) show(ctx context.Context, s *sim.Schedule, of *tracker.Bug) (_ *tracker.Bug, reached bool) {
	_, err := sim.Run(s, sim.Options{Plant: e.Options.Plant})
	violation, broken := errors.AsType[*sim.Broken](err)
	if !broken {
		return nil, err == nil
	}
	v := &violated{&Schedules{Options: e.Options, Only: s}, s, violation}
	found, err := v.Investigate(ctx, ctx, 0)
	if err != nil || of.Cause != "" && of.Cause != v.Cause().Key() {
		return nil, false
	}
	return found.Bug, true
}
