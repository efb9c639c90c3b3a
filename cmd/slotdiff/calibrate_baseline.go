package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/diagnose"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/gate"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// hiding is the result of calibrate --baseline.
type hiding struct {
	Cases     int `json:"cases"`
	Differing int `json:"cases_with_accepted_differences"`
	Causes    int `json:"accepted_causes"`
	Tried     int `json:"faults_tried"`
	Caught    int `json:"caught_without_baseline"`
	// Overlapping counts the faults that were caught by a case with accepted differences. Only those put the baseline to the test.
	Overlapping int      `json:"caught_in_cases_with_accepted_differences"`
	Hidden      []string `json:"hidden"`
}

// maxHiddenPercent is how many of the caught faults a baseline may hide.
const maxHiddenPercent = 1

// report prints the result, and returns an error if it is too bad or proves nothing.
func (h *hiding) report(w io.Writer, asJSON bool) error {
	slices.Sort(h.Hidden)
	var err error
	if asJSON {
		err = json.NewEncoder(w).Encode(h)
	} else {
		_, err = fmt.Fprintf(w, "%d faults tried, %d caught without a baseline, %d of them in cases with accepted differences\n%d hidden by the baseline (%.1f %%)\n",
			h.Tried, h.Caught, h.Overlapping, len(h.Hidden), 100*float64(len(h.Hidden))/float64(max(1, h.Caught)))
	}
	switch {
	case 100*len(h.Hidden) > maxHiddenPercent*h.Caught:
		return &exitError{verdict.ExitDivergence, err}
	case h.Caught == 0 || h.Differing == 0:
		return errors.New("calibrate: nothing was measured: no fault was caught, or the baseline is empty")
	}
	return err
}

// runBaseline plants each fault twice: in the node as it is, and in one that differs in other ways and has a baseline for them.
func (c *calibration) runBaseline(ctx context.Context, faults []calibrate.Fault) (_ *hiding, err error) {
	all := calibrate.Faults()
	overlay, _, err := calibrate.Trace(".", all)
	if err != nil {
		return nil, err
	}
	end, err := c.open(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end()) }()
	h := &hiding{Cases: len(c.cases), Hidden: []string{}}
	gated := &calibration{cases: c.cases, chosen: c.chosen, parallel: max(1, c.parallel/faultsAtOnce), sound: c.sound, background: calibrate.Background()}
	differing, err := gated.writeBaseline(ctx, c.parallel, h)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(c.out, "the baseline accepts %d causes in %d of %d cases\n", h.Causes, h.Differing, h.Cases)

	faults = slices.DeleteFunc(slices.Clone(faults), func(f calibrate.Fault) bool { return f.Hardened() }) // the baseline is of strict mode
	var mu sync.Mutex                                                                                      // guards h
	_, err = c.each(ctx, faults, func(f *calibrate.Fault) (_ calibrate.Outcome, err error) {
		plain, with := calibrate.NewOutcome(f), calibrate.NewOutcome(f)
		node, err := bundled.OpenProgram(ctx, c.exe, planted.Choose(1+slices.IndexFunc(all, func(g calibrate.Fault) bool { return g.Name == f.Name })), nil)
		if err != nil {
			return plain, err
		}
		defer func() { err = errors.Join(err, node.Close()) }()
		if err := c.askLikely(ctx, &plain, f, subject{Driver: node}, c.knownToFail(f)); err != nil {
			return plain, err
		}
		if plain.Detected() {
			first := slices.DeleteFunc(slices.Clone(c.cases), func(k *scenario.Case) bool { return k.Name() != plain.Case })
			if err := gated.askLikely(ctx, &with, f, subject{Driver: node, lie: gated.background}, first, c.knownToFail(f)); err != nil {
				return with, err
			}
		}
		mu.Lock()
		defer mu.Unlock()
		if h.Tried++; !plain.Detected() {
			return plain, nil
		}
		if h.Caught++; differing[plain.Case] {
			h.Overlapping++
		}
		if !with.Detected() {
			h.Hidden = append(h.Hidden, f.Name)
			with.Doc = fmt.Sprintf("hidden by the baseline, although %s shows %s", plain.Case, plain.Title)
		}
		return with, nil
	})
	return h, err
}

// writeBaseline does what --update-baseline does, makes the file the calibration's baseline, and returns the cases that differ.
func (c *calibration) writeBaseline(ctx context.Context, parallel int, h *hiding) (differing map[string]bool, err error) {
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	files := []string{filepath.Join(dir.Path(), "baseline.txt")}
	rules, err := gate.New(gate.Options{Baselines: files, Update: true})
	if err != nil {
		return nil, err
	}
	results := rules.Run(ctx, c.cases, runner.Config{Target: c.sound, Lie: c.background, Seed: 1, Pace: defaultPace}, parallel, gate.Events{})
	if ctx.Err() != nil {
		return nil, errors.New("interrupted while the baseline was written")
	}
	var sum evidence.Summary
	differing = map[string]bool{}
	for _, r := range results {
		sum.Cases = append(sum.Cases, evidence.Entry(r, "", nil))
		for _, found := range r.Causes {
			sum.Causes = append(sum.Causes, evidence.CauseEntry{Cause: found.Key, Kind: found.Kind})
		}
		if r.Verdict == verdict.Known {
			differing[r.Case] = true
		}
	}
	sum.Causes = evidence.MergeCauses(sum.Causes)
	h.Causes, h.Differing = len(sum.Causes), len(differing)
	if _, err := rules.Baseline.Write(&sum); err != nil {
		return nil, err
	}
	if c.accepted, err = baseline.Load(files, false); err != nil {
		return nil, err
	}
	c.accepted.Hold(c.sound.Identity(), runner.Strict)
	return differing, nil
}

// knownToFail returns the cases that a fault failed in the last full calibration, the shortest first.
func (c *calibration) knownToFail(f *calibrate.Fault) (out []*scenario.Case) {
	known := diagnose.Builtin()
	i := slices.IndexFunc(known, func(m diagnose.Mistake) bool { return m.Name == f.Name })
	if i < 0 {
		return nil
	}
	for _, n := range slices.Backward(suite.LongestFirst(c.cases)) {
		if known[i].Failed[c.cases[n].Name()] != "" {
			out = append(out, c.cases[n])
		}
	}
	return out
}

// askLikely is askAll with some lists of cases that are tried first.
func (c *calibration) askLikely(ctx context.Context, o *calibrate.Outcome, f *calibrate.Fault, faulty subject, likely ...[]*scenario.Case) error {
	for _, cases := range likely {
		if err := c.ask(ctx, o, faulty, cases); err != nil || o.Detected() {
			return err
		}
	}
	return c.askAll(ctx, o, f, faulty)
}
