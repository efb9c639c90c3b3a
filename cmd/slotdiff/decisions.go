package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// findingsDir has the cases that Redis does not survive.
const findingsDir = "fixtures/findings"

// hardenedDir has cases that check what hardened mode makes of such input.
const hardenedDir = "fixtures/hardened"

// unsafeCases loads both directories.
func unsafeCases() ([]*scenario.Case, error) {
	defences, err := scenario.Load(os.DirFS(hardenedDir))
	if err != nil {
		return nil, err
	}
	findings, err := scenario.Load(os.DirFS(findingsDir))
	return append(defences, findings...), err
}

// decide plays cases whose state is known on a hardened node: those that Redis does not survive, and those of the suite in which packets are
// sent that it does.
func decide(ctx context.Context, cases []*scenario.Case, parallel int) (_ *calibrate.Decisions, err error) {
	findings, err := scenario.Load(os.DirFS(findingsDir))
	if err != nil {
		return nil, err
	}
	var sound []*scenario.Case
	for _, c := range cases {
		if row := c.Header.Contract; c.Mix == nil && (row == "B07" || row == "B09" || row == "B10") {
			sound = append(sound, c)
		}
	}
	windows, err := calibrate.WindowsCase()
	if err != nil {
		return nil, err
	}
	target, err := sides.OpenSpec(ctx, "--target", defaultTarget, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, target.Driver.Close()) }()
	accepted, err := new(baselineOptions).load()
	if err != nil {
		return nil, err
	}
	accepted.Hold(target.Driver.Identity(), runner.Hardened)
	cfg := runner.Config{Target: target.Driver, Seed: 1, Mode: runner.Hardened, Pace: defaultPace, Causes: accepted.Causes}
	if parallel == 0 {
		parallel = suite.DefaultParallel(nil)
	}
	d := &calibrate.Decisions{}
	var errs []error
	add := func(list []*scenario.Case, finding bool) {
		for _, res := range runner.RunAll(ctx, list, cfg, parallel, runner.Events{}) {
			switch {
			case res == nil || res.Verdict == verdict.Skip:
			case res.Verdict == verdict.Fail:
				errs = append(errs, fmt.Errorf("%s: %s", res.Case, res.Cause))
			default:
				errs = append(errs, d.Add(res, calibrate.StateOf(res.Case, finding)))
			}
		}
	}
	add(findings, true)
	add(sound, false)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	errs = append(errs, d.AddWindows(runner.Run(ctx, windows, cfg)))
	return d, errors.Join(errs...)
}

// reportDecisions prints what hardened mode decides, and fails where an unsafe case was let through.
func reportDecisions(cmd *cobra.Command, c *calibration, asJSON bool) error {
	d, err := decide(cmd.Context(), c.cases, c.parallel)
	if err != nil {
		return fmt.Errorf("calibrate: hardened mode: %w", err)
	}
	if asJSON {
		enc := json.NewEncoder(cmd.OutOrStdout())
		enc.SetIndent("", "  ")
		err = enc.Encode(d)
	} else {
		err = d.WriteText(cmd.OutOrStdout())
	}
	if err == nil && len(d.Missed) > 0 {
		return &exitError{code: verdict.ExitDivergence}
	}
	return err
}
