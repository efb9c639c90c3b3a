// Package calibrate measures how many bugs the cases catch: it gives a server one fault at a time and runs cases until one fails.
//
// The faults, the mutants and the build that contains them come from app/calibrate/faults. The cases run through harness/gate,
// against their recordings.
package calibrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Options are what all measurements share.
type Options struct {
	Cases []*scenario.Case
	// Named means that the user chose Cases. They then run in their own order, and no others are added.
	Named bool
	// Exhaustive runs every case that a fault can affect, instead of stopping at the first failure.
	Exhaustive bool
	// Parallel is how many cases run at once. Zero picks a number for the machine.
	Parallel int
	// Progress receives a few lines for each fault.
	Progress io.Writer
}

// engine runs cases on servers that have a fault.
type engine struct {
	Options
	gates map[string]*gate.Gate // by mode
	// references makes the cases run as under --oracle recorded:any. It may be nil.
	references witness.References

	// start opens the bundled node with the fault of that number, or without a fault for 0.
	start func(ctx context.Context, number int) (oracle.Driver, error)
	// clean is the server without a fault. If background is not nil, the cases reach that server through a relay that adds those differences.
	clean      oracle.Driver
	background *liar.Fault
	passes     sync.Map // caches passesClean, by mode and case name

	unsafe []*scenario.Case // the cases that break Redis; they run first for a fault of hardened mode

	exe      string            // the path of the node's executable, which contains all faults
	cacheDir string            // keeps exe and the traces between runs; empty if nothing is kept
	traces   map[string]*trace // by case name; nil until traceCases has run
	replayer *replayer
}

// newEngine returns an engine that accepts the differences in the baselines, besides those known of the bundled node.
func newEngine(o Options, baselines ...string) (_ *engine, err error) {
	o.Parallel = cmp.Or(o.Parallel, suite.DefaultParallel(nil))
	e := &engine{Options: o, gates: map[string]*gate.Gate{}}
	for _, mode := range []string{verdict.Strict, verdict.Hardened} {
		if e.gates[mode], err = gate.New(gate.Options{Mode: mode, Baselines: baselines, NoProbe: true}); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// build compiles the node with all faults of an overlay, and opens it as e.clean with every fault switched off. The caller must call closeAll.
func (e *engine) build(ctx context.Context, overlay *registry.Overlay) (closeAll func() error, err error) {
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, err
	}
	e.start = func(ctx context.Context, number int) (oracle.Driver, error) {
		return bundled.OpenProgram(ctx, e.exe, planted.Choose(number), nil)
	}
	if e.exe, err = overlay.Build(ctx, cmp.Or(e.cacheDir, dir.Path())); err == nil {
		e.clean, err = e.start(ctx, 0)
	}
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	e.replayer = &replayer{exe: e.exe}
	return func() error {
		e.replayer.stop()
		return errors.Join(e.clean.Close(), dir.Close())
	}, nil
}

// Faults injects each fault into the source of the bundled node. The summary is not nil if any fault was tried, even with an error.
func Faults(ctx context.Context, o Options, faults []registry.Fault) (_ *registry.Summary, err error) {
	e, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	all := registry.Faults() // the same build for any selection, so that Go's cache has it
	overlay, inCore, err := registry.Trace(".", all)
	if err == nil && e.Exhaustive {
		err = e.cacheIn("artifacts/faults")
	}
	if err != nil {
		return nil, err
	}
	if e.unsafe, err = loadDirs(hardenedDir, findingsDir); err != nil {
		return nil, err
	}
	closeAll, err := e.build(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeAll()) }()
	if e.Exhaustive {
		if err := e.traceCases(ctx, len(all)+1); err != nil {
			return nil, err
		}
	}
	return e.forEach(ctx, faults, func(f *registry.Fault, out *registry.Outcome) (err error) {
		number := numberOf(all, f)
		node, err := e.start(ctx, number)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, node.Close()) }()
		if e.Exhaustive && !f.Hardened() { // the cases were traced in strict mode
			cases, err := e.affected(ctx, number, inCore[number-1])
			if err == nil {
				err = e.search(ctx, out, subject{Driver: node}, cases)
			}
			if err != nil || out.Detected() {
				return err
			}
			// Tracing misses code that runs once per process, so a miss is tried on all cases.
		}
		return e.searchAll(ctx, out, f, subject{Driver: node})
	})
}

// numberOf returns the number that switches on the fault f in a node that was built with all the faults in all. The numbers start at 1.
func numberOf(all []registry.Fault, f *registry.Fault) int {
	return 1 + slices.IndexFunc(all, func(g registry.Fault) bool { return g.Name == f.Name })
}

// RelayFaults returns the faults that [Relay] can inject.
func RelayFaults() (out []registry.Fault) {
	for _, f := range registry.RelayFaults() {
		out = append(out, f.Fault)
	}
	return out
}

// Relay is [Faults] for an unmodified target, in the syntax of --target, behind a relay that injects each fault into its traffic.
func Relay(ctx context.Context, o Options, target string, faults []registry.Fault) (_ *registry.Summary, err error) {
	e, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	s, err := e.gates[verdict.Strict].Open(ctx, gate.Servers{Oracle: gate.Recorded, Target: target})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	e.clean = s.Target
	rewrites := map[string]*liar.Fault{}
	for _, f := range registry.RelayFaults() {
		rewrites[f.Name] = &f.Told
	}
	return e.forEach(ctx, faults, func(f *registry.Fault, out *registry.Outcome) error {
		return e.searchAll(ctx, out, f, subject{Driver: e.clean, relay: rewrites[f.Name]})
	})
}

// faultsAtOnce is how many faults are tried at the same time. It exceeds the number of cores because a case mostly waits.
var faultsAtOnce = 2 * resources.CPUs()

// tryFunc tries one fault, and fills in its outcome.
type tryFunc func(*registry.Fault, *registry.Outcome) error

// forEach calls try for several faults at a time, which divide Parallel among them, and prints each outcome. If try returns an error, only that fault is
// left out of the summary.
func (e *engine) forEach(ctx context.Context, faults []registry.Fault, try tryFunc) (*registry.Summary, error) {
	e.Parallel = max(1, e.Parallel/faultsAtOnce)
	done, errs := make([]*registry.Outcome, len(faults)), make([]error, len(faults))
	var printing sync.Mutex
	var group errgroup.Group
	group.SetLimit(faultsAtOnce)
	for i := range faults {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			out := registry.NewOutcome(&faults[i])
			switch err := try(&faults[i], &out); {
			case ctx.Err() != nil:
			case err != nil:
				errs[i] = fmt.Errorf("fault %s: %w", out.Fault, err)
			default:
				done[i] = &out
				printing.Lock()
				defer printing.Unlock()
				printOutcome(e.Progress, &out)
			}
			return nil
		})
	}
	err := errors.Join(group.Wait(), errors.Join(errs...))
	outcomes := present(done)
	if ctx.Err() != nil {
		err = errors.Join(err, fmt.Errorf("interrupted: %d of %d faults were tried", len(outcomes), len(faults)))
	}
	fmt.Fprintln(e.Progress)
	return registry.Summarize(outcomes), err
}

func printOutcome(w io.Writer, o *registry.Outcome) {
	if o.Detected() {
		fmt.Fprintf(w, "detected  %s %s: %s\n          %s\n", o.Row, o.Fault, o.Case, o.Title)
	} else {
		fmt.Fprintf(w, "MISSED    %s %s: %d cases\n          %s\n", o.Row, o.Fault, o.Played, o.Doc)
	}
}

// present returns the values of the pointers that are not nil.
func present[T any](list []*T) (out []T) {
	for _, p := range list {
		if p != nil {
			out = append(out, *p)
		}
	}
	return out
}

// OfShard returns the elements of a list that belong to a shard. The zero shard has all of them.
func OfShard[T any](list []T, s campaign.Shard) (out []T) {
	for i, x := range list {
		if uint64(i)%max(1, s.Count) == s.Index {
			out = append(out, x)
		}
	}
	return out
}
