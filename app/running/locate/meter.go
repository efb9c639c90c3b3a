package locate

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/counters"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// meter finds out which changed lines the target runs. It is safe for concurrent use.
type meter interface {
	// Measure calls work with a driver of the target, and returns the changed lines that work's servers have run.
	Measure(ctx context.Context, work func(context.Context, oracle.Driver)) ([]linecov.Place, error)
	// Places returns all changed lines. It is called after the measurements.
	Places() []linecov.Place
	Close() error
}

// openMeter returns nil if no code of the target is known to have changed. packages has those of the bundled node, if that is the target.
func openMeter(ctx context.Context, r Run, packages map[string]string) (meter, error) {
	switch {
	case packages != nil:
		return openGoCounters(ctx, r.Base, packages)
	case r.Armed != nil && r.Armed.Places != nil:
		// The cases have been ruled on, so the failures that they repeat are no news for the register.
		return breakpoints{r.Armed, register.Unwatched(r.Suite.Target)}, nil
	}
	return nil, nil
}

// breakpoints is the meter of an ordinary build.
type breakpoints struct {
	armed  *linecov.Armed
	target oracle.Driver
}

func (b breakpoints) Measure(ctx context.Context, work func(context.Context, oracle.Driver)) ([]linecov.Place, error) {
	return b.armed.Measure(ctx, func(ctx context.Context) { work(ctx, b.target) })
}

func (b breakpoints) Places() []linecov.Place { return b.armed.Places }

func (breakpoints) Close() error { return nil }

// goCounters is the meter of the bundled node: a second build, with counters in the changed packages.
type goCounters struct {
	*rundir.Dir
	base  *linecov.Base
	build *bundled.Counted

	mu     sync.Mutex
	places []linecov.Place // nil until some counters have been read, because they say which lines have code
}

// openGoCounters compares the checkout with base, or with HEAD if that is nil.
func openGoCounters(ctx context.Context, base *linecov.Base, packages map[string]string) (meter, error) {
	if base == nil {
		base, _ = linecov.Resolve(ctx, ".", "HEAD") // a copy of the source without its history has no changes
	}
	if base == nil {
		return nil, nil
	}
	changed, err := changedPackages(ctx, base, packages)
	if changed == nil {
		return nil, err
	}
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, err
	}
	build, err := bundled.BuildCounted(ctx, dir.Path(), changed)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return &goCounters{Dir: dir, base: base, build: build}, nil
}

// changedPackages returns the import paths of those packages whose code differs from base.
func changedPackages(ctx context.Context, base *linecov.Base, packages map[string]string) (changed []string, _ error) {
	files, err := base.ChangedFiles(ctx)
	dirs := map[string]bool{}
	for _, file := range files {
		if strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") {
			dirs[filepath.Dir(file)] = true
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(packages)) {
		if dir, _ := linecov.Relative(base.Root, packages[pkg]); dirs[dir] {
			changed = append(changed, pkg)
		}
	}
	return changed, err
}

func (g *goCounters) Measure(ctx context.Context, work func(context.Context, oracle.Driver)) ([]linecov.Place, error) {
	dir, err := g.Node("counters")
	if err != nil {
		return nil, err
	}
	store := counters.New(dir)
	target, err := g.build.Open(ctx, store)
	if err != nil {
		return nil, err
	}
	work(ctx, target)
	if err := target.Close(); err != nil {
		return nil, err
	}
	profile, _, err := linecov.Read(ctx, store)
	if err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.places == nil {
		g.places, err = g.base.Places(ctx, profile)
	}
	return g.base.Ran(profile, g.places), err
}

func (g *goCounters) Places() []linecov.Place { return g.places }
