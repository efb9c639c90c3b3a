package calibrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Hiding says how many faults a generated baseline hides.
type Hiding struct {
	Cases     int `json:"cases"`
	Differing int `json:"cases_with_accepted_differences"`
	Causes    int `json:"accepted_causes"`
	Tried     int `json:"faults_tried"`
	Caught    int `json:"caught_without_baseline"`
	// Overlapping counts the faults that were caught by a case with accepted differences. Only those faults really test the baseline.
	Overlapping int      `json:"caught_in_cases_with_accepted_differences"`
	Hidden      []string `json:"hidden"`
	// Wording names the faults that are caught despite the baseline, but are hidden once it also accepts any change of wording. Such a fault should change
	// nothing but wording.
	Wording []string `json:"hidden_by_accepted_wording"`
}

// TooMany reports whether the baseline hides more than 1 % of the caught faults.
func (h *Hiding) TooMany() bool { return 100*len(h.Hidden) > h.Caught }

// WriteText prints the counts.
func (h *Hiding) WriteText(w io.Writer) error {
	fmt.Fprintf(w, "%d faults tried, %d caught without a baseline, %d of them in cases with accepted differences\n",
		h.Tried, h.Caught, h.Overlapping)
	fmt.Fprintf(w, "%d caught only as long as wording is not accepted %v\n", len(h.Wording), h.Wording)
	_, err := fmt.Fprintf(w, "%d hidden by the baseline (%.1f %%)\n", len(h.Hidden), 100*float64(len(h.Hidden))/float64(max(1, h.Caught)))
	return err
}

// Baseline measures how many faults a baseline hides. It injects each fault twice: into the plain node, and into a node that already differs from Redis in
// many other ways, with a baseline that accepts those differences.
func Baseline(ctx context.Context, o Options, faults []registry.Fault) (_ *Hiding, err error) {
	plain, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	all := registry.Faults()
	overlay, _, err := registry.Trace(".", all)
	if err != nil {
		return nil, err
	}
	closeAll, err := plain.build(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeAll()) }()
	h := &Hiding{Cases: len(o.Cases), Hidden: []string{}, Wording: []string{}}
	gated, anyWording, differing, err := plain.withBaseline(ctx, h)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(o.Progress, "the baseline accepts %d causes in %d of %d cases\n", h.Causes, h.Differing, h.Cases)

	faults = slices.DeleteFunc(slices.Clone(faults), func(f registry.Fault) bool { return f.Hardened() }) // the baseline is for strict mode
	var counting sync.Mutex
	_, err = plain.forEach(ctx, faults, func(f *registry.Fault, out *registry.Outcome) (err error) {
		node, err := plain.start(ctx, numberOf(all, f))
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, node.Close()) }()
		without, likely := *out, plain.knownToFail(f)
		if err := plain.searchAll(ctx, &without, f, subject{Driver: node}, likely); err != nil {
			return err
		}
		lenient := *out
		if without.Detected() {
			first := slices.DeleteFunc(slices.Clone(o.Cases), func(c *scenario.Case) bool { return c.Name() != without.Case })
			behind := subject{Driver: node, relay: gated.background}
			if err := anyWording.searchAll(ctx, &lenient, f, behind, first, likely); err != nil {
				return err
			}
			if lenient.Detected() { // the stricter baseline catches it too
				*out = lenient
			} else if err := gated.searchAll(ctx, out, f, behind, first, likely); err != nil {
				return err
			}
		}
		counting.Lock()
		defer counting.Unlock()
		if h.Tried++; !without.Detected() {
			*out = without
			return nil
		}
		if h.Caught++; differing[without.Case] {
			h.Overlapping++
		}
		if !out.Detected() {
			h.Hidden = append(h.Hidden, f.Name)
			out.Doc = fmt.Sprintf("hidden by the baseline, although %s shows %s", without.Case, without.Title)
		} else if !lenient.Detected() {
			h.Wording = append(h.Wording, f.Name)
		}
		return nil
	})
	slices.Sort(h.Hidden)
	slices.Sort(h.Wording)
	return h, err
}

// withBaseline puts the node without faults behind a relay that adds the differences of [registry.Background], and writes a baseline for them, as
// --update-baseline does. It returns an engine that uses that relay and baseline, an engine that also accepts any change of wording, and the names of the
// cases that differ.
func (e *engine) withBaseline(ctx context.Context, h *Hiding) (gated, anyWording *engine, differing map[string]bool, err error) {
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, nil, nil, err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	file, background := filepath.Join(dir.Path(), "baseline.txt"), registry.Background()
	rules, err := gate.New(gate.Options{Baselines: []string{file}, Update: true})
	if err != nil {
		return nil, nil, nil, err
	}
	out := rules.On(e.clean).Run(ctx, e.Cases, gate.Run{Seed: 1, Parallel: e.Parallel, Relay: background})
	if ctx.Err() != nil {
		return nil, nil, nil, errors.New("interrupted while writing the baseline")
	}
	var sum evidence.Summary
	differing = map[string]bool{}
	for _, r := range out.Results {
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
		return nil, nil, nil, err
	}
	wording := filepath.Join(dir.Path(), "wording.txt")
	if err := os.WriteFile(wording, []byte("ok | "+causekey.AnyWording+" | calibration\n"), 0o644); err != nil {
		return nil, nil, nil, err
	}
	behind := func(files ...string) (*engine, error) {
		g, err := newEngine(e.Options, files...)
		if err == nil {
			g.Parallel, g.clean, g.background = max(1, e.Parallel/faultsAtOnce), e.clean, background
		}
		return g, err
	}
	if gated, err = behind(file); err == nil {
		anyWording, err = behind(file, wording)
	}
	return gated, anyWording, differing, err
}

// knownToFail returns the cases that failed with this fault in the last full calibration, the shortest first.
func (e *engine) knownToFail(f *registry.Fault) []*scenario.Case {
	for _, known := range diagnose.Builtin() {
		if known.Name == f.Name {
			return slices.DeleteFunc(shortestFirst(e.Cases), func(c *scenario.Case) bool { return known.Failed[c.Name()] == "" })
		}
	}
	return nil
}
