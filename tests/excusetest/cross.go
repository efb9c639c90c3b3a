package excusetest

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// This file runs the tests that excuses.txt describes: one run for each line, kind of reference and injected fault.

// Result is what became of one run with an injected fault. Report is shown if the result is not what excuses.txt says.
type Result struct {
	outcome.Counts
	ExitCode int
	Report   string
}

// Cross tests the rows of excuses.txt that belong to an engine. It calls run for each fault that a row injects, with each of the row's kinds of
// reference. Every row must have a scene (a test set-up) in scenes, and every scene must have a row. Unless [Row].Idle is set, one of a row's runs
// must count the row's excuse. Every outcome of a run that passes must have a row for that engine and kind of reference, so a mechanism that reuses
// the outcome of another engine needs a row of its own.
func Cross[Scene any](t *testing.T, engine Engine, scenes map[string]Scene, run func(*testing.T, Scene, refkind.Kind, Fault) Result) {
	t.Helper()
	byScene := map[string][]Row{}
	for _, row := range Rows() {
		if row.Engine == engine {
			byScene[row.Scene] = append(byScene[row.Scene], row)
		}
	}
	named, known := slices.Sorted(maps.Keys(byScene)), slices.Sorted(maps.Keys(scenes))
	if !slices.Equal(named, known) {
		t.Fatalf("excuses.txt names the scenes\n%v\nbut the test has\n%v", named, known)
	}
	for _, name := range named {
		t.Run(name, func(t *testing.T) {
			if engine.needsServers() {
				longtest.RotateWith(t, sources...) // by scene, because the rows of one share their runs
			}
			t.Parallel()
			for _, row := range byScene[name] {
				for _, kind := range row.References {
					t.Run(kind.String(), func(t *testing.T) {
						t.Parallel()
						row.check(t, kind, func(t *testing.T, f Fault) Result { return run(t, scenes[name], kind, f) })
					})
				}
			}
		})
	}
}

// sources are the files that define a scene, as seen from the directory of an engine's test.
var sources = []string{"excuses_test.go", "../../tests/excusetest/excuses.txt"}

// needsServers reports whether an engine's scenes start processes. They take a hundred times as long as those in memory, for the same judge.
func (e Engine) needsServers() bool { return e == Cluster || e == Bus || e == Redis }

func (row Row) check(t *testing.T, kind refkind.Kind, run func(*testing.T, Fault) Result) {
	t.Helper()
	var counts outcome.Counts
	var mu sync.Mutex
	cell := func(t *testing.T, f Fault) {
		t.Helper()
		r := run(t, f)
		passes := r.ExitCode == outcome.ExitOK
		if !row.Never && passes != row.Passes[f] {
			t.Errorf("fault %q: exit code %d, but in excuses.txt passing is %t\n%+v\n%s", f, r.ExitCode, row.Passes[f], r.Counts, r.Report)
		}
		if unlisted := withoutRow(r.Counts, row.Engine, kind); passes && unlisted != nil {
			t.Errorf("fault %q: the run passes with %v, for which excuses.txt has no row with this engine and kind of reference", f, unlisted)
		}
		mu.Lock()
		defer mu.Unlock()
		counts.Merge(r.Counts)
	}
	var cells sync.WaitGroup
	for _, f := range row.planted() {
		if row.Engine == Bus { // the runs on the bus mostly wait in real time, so -parallel should not limit them
			cells.Go(func() { t.Run(cmp.Or(string(f), "no fault"), func(t *testing.T) { cell(t, f) }) })
		} else {
			cell(t, f)
		}
	}
	cells.Wait()
	switch applies := counts.Has(row.Excuse); {
	case row.Never && applies:
		t.Errorf("a run has the outcome %s, but excuses.txt says never: %+v", row.Excuse, counts)
	case !row.Never && !row.Idle && !applies:
		t.Errorf("no run has the outcome %s: %+v", row.Excuse, counts)
	}
}

// planted returns the faults that are injected for a row of excuses.txt. A row marked "never" lists none, and takes the faults of the first other
// row with the same test set-up.
func (row Row) planted() []Fault {
	if row.Never {
		rows := Rows()
		row = rows[slices.IndexFunc(rows, func(r Row) bool { return r.Engine == row.Engine && r.Scene == row.Scene && !r.Never })]
	}
	return slices.Sorted(maps.Keys(row.Passes))
}

// withoutRow returns the outcomes in counts, other than equal, for which excuses.txt has no row with this engine and kind of reference.
func withoutRow(counts outcome.Counts, engine Engine, kind refkind.Kind) (unlisted []outcome.Outcome) {
	if engine.References() == nil {
		return nil
	}
	rows := slices.DeleteFunc(Rows(), func(r Row) bool {
		isPlanted := r.Engine == engine && slices.Contains(r.References, kind) && !r.Never
		return !isPlanted && (r.Engine != Unplanted || !slices.Contains(strings.Split(r.Scene, ","), string(engine)))
	})
	for _, rule := range outcome.All() {
		o := rule.Outcome
		if o != outcome.Equal && counts.Has(o) && !slices.ContainsFunc(rows, func(r Row) bool { return r.Excuse == o }) {
			unlisted = append(unlisted, o)
		}
	}
	return unlisted
}
