package calibrate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

const (
	findingsDir = "fixtures/findings" // has the cases that break Redis
	hardenedDir = "fixtures/hardened" // has cases that check how hardened mode handles such input
)

// packetRows are the IDs of the contract's rows whose cases send bus packets.
var packetRows = []string{"B07", "B09", "B10"}

func loadDirs(dirs ...string) (all []*scenario.Case, err error) {
	for _, dir := range dirs {
		cases, err := scenario.Load(os.DirFS(dir))
		if err != nil {
			return nil, err
		}
		all = append(all, cases...)
	}
	return all, nil
}

// Hardened counts how the bundled node in hardened mode decides on its input, in the cases that break Redis and in the ordinary cases that send packets.
func Hardened(ctx context.Context, o Options) (_ *faults.Decisions, err error) {
	findings, err := loadDirs(findingsDir)
	if err != nil {
		return nil, err
	}
	ordinary, _ := partition(o.Cases, func(c *scenario.Case) bool { return slices.Contains(packetRows, c.Header.Contract) })
	windows, err := faults.WindowsCase()
	if err != nil {
		return nil, err
	}
	rules, err := gate.New(gate.Options{Mode: verdict.Hardened, NoProbe: true})
	if err != nil {
		return nil, err
	}
	s, err := rules.Open(ctx, gate.Servers{Oracle: gate.Recorded, Target: gate.DefaultTarget})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	run := func(cases ...*scenario.Case) []*verdict.Result {
		return s.Run(ctx, cases, gate.Run{Seed: 1, Parallel: o.Parallel}).Results
	}
	d := new(faults.Decisions)
	var errs []error
	count := func(cases []*scenario.Case, areFindings bool) {
		for _, r := range run(cases...) {
			if r.Verdict == verdict.Fail {
				errs = append(errs, fmt.Errorf("%s: %s", r.Case, r.Cause))
			} else if r.Verdict != verdict.Skip {
				errs = append(errs, d.Add(r, faults.StateOf(r.Case, areFindings)))
			}
		}
	}
	count(findings, true)
	count(ordinary, false)
	for _, r := range run(windows) {
		errs = append(errs, d.AddWindows(r))
	}
	return d, errors.Join(append(errs, ctx.Err())...)
}
