package running

import (
	"context"
	"path/filepath"

	"github.com/slotdiff/slotdiff/app/fuzzing"
	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Replay is a request to run cases again.
type Replay struct {
	replay.Loaded
	// OracleGiven and SeedGiven are set if a reference or a seed was named, by the user or by the record of the earlier run. OracleAdopted is set if
	// the reference comes from that record.
	OracleGiven, SeedGiven, OracleAdopted bool
}

// replayHooks are what a replay adds to a run.
type replayHooks struct {
	// earlier is the result that the case had in the run that is replayed. It may be nil.
	earlier *evidence.CaseEntry
	// adoptedOracle is set if the reference comes from the record of an earlier run, and not from the user.
	adoptedOracle bool
	// before, which may be nil, runs once the sides are open. after runs once the cases have finished. Both return notes for the report.
	before func(context.Context, *gate.Suite) string
	after  func([]*verdict.Result) []string
	// doubts returns a note for each result that keeps the replay from passing, although it has not failed.
	doubts func([]*verdict.Result) []string
}

// Run replays the cases, and stores their results in seen. If the case is a fuzzer's finding or a stored bug, Run first checks whether that still
// reproduces. If a folder of inputs is replayed, the report groups them by cause.
func (r Replay) Run(ctx context.Context, o Options, seen *replay.Seen) error {
	if o.Rules.New { // two builds need the retries to tell a change from what varies
		o.Rules.Retries = gate.DefaultRetries
	}
	if o.Servers.Control {
		o.Command, o.Servers.Target = commandControl, ""
	}
	hooks := &replayHooks{earlier: r.Earlier, adoptedOracle: r.OracleAdopted, doubts: seen.Doubts, after: func(results []*verdict.Result) []string {
		seen.Results = results
		if len(r.Inputs) > 1 {
			return replay.ByCause(r.Inputs, results)
		}
		return nil
	}}
	var file string
	if len(r.Cases) == 1 {
		file = filepath.FromSlash(r.Cases[0].Path)
	}
	if replay.IsOfBug(file) {
		bug, err := r.readBug(&o, file)
		if err != nil {
			return err
		}
		hooks.before = func(ctx context.Context, s *gate.Suite) string { return seen.Ask(ctx, fuzzing.CaseTarget(s), bug) }
	} else if finding := replay.FindingOf(file); finding != nil {
		hooks.before = func(ctx context.Context, s *gate.Suite) string {
			seen.Confirmation = new(finding.Confirm(ctx, s, r.Cases[0], o.Seed, o.Times))
			return seen.Confirmation.String()
		}
	}
	if err := Run(ctx, o, Request{Given: &Given{Cases: r.Cases, Live: r.Live, replay: hooks}}); err != nil {
		return err
	}
	return seen.DespitePass(o.Servers.Control)
}

// readBug reads the stored bug whose case is replayed, and changes o to match it, for example to use the bug's seed. The run gets a live reference
// only if one was named.
func (r Replay) readBug(o *Options, file string) (*bugs.Bug, error) {
	bug, err := bugs.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if r.SeedGiven {
		bug.Seed = o.Seed
	}
	o.Seed = bug.Seed
	if header := &r.Cases[0].Header; len(header.Mixes) == 0 && !o.Rules.New {
		header.TargetOnly = header.TargetOnly || bug.Signature != ""
		if !r.OracleGiven {
			o.Servers.Oracle = gate.Recorded
		}
	}
	return bug, nil
}
