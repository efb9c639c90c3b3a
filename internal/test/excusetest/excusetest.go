// Package excusetest crosses every kind of fault with every outcome that lets a run pass. excuses.txt says which cells must fail, and the manual's
// list of what slotdiff misses is generated from the others.
//
// It leaves the planting to one TestExcuses for each engine: this package's for cases, fuzz/swarm/internal/engine's for the swarm, those of
// fuzz/cluster and fuzz/commands for these fuzzers, fuzz/bus's for all that needs a real bus link, and cmd/slotdiff's for a sample on real Redis.
package excusetest

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
)

// Fault is what a target does wrong in one command. The zero value is none.
type Fault string

// The faults. With LostExpiry the reply is right, and a key loses its expiry time.
const (
	WrongValue   Fault = "wrong value"
	VaryingValue Fault = "varying wrong value"
	Error        Fault = "error"
	LostExpiry   Fault = "lost expiry time"
	LostReply    Fault = "lost reply"
	Crash        Fault = "crash"
	Hang         Fault = "hang"
)

// Faults lists the columns of the table.
func Faults() []Fault {
	return []Fault{WrongValue, VaryingValue, Error, LostExpiry, LostReply, Crash, Hang}
}

// ErrorReply is what the fault Error answers.
const ErrorReply = "-ERR internal error"

// Number returns what a target answers in the place of the right number. random is not negative.
func (f Fault) Number(right, random int64) int64 {
	const far = 1_000_000
	switch f {
	case WrongValue:
		return right + far
	case VaryingValue:
		return right + far + random%far
	default:
		return right
	}
}

// Engine says what runs a row.
type Engine string

// The engines. Unplanted is for a place that no test has a server for.
const (
	Cases     Engine = "case"
	Swarm     Engine = "swarm"
	Cluster   Engine = "cluster"
	Commands  Engine = "commands"
	Bus       Engine = "bus"
	Redis     Engine = "redis"
	Unplanted Engine = "none"
)

// Row is one place to which an excuse applies.
type Row struct {
	Engine Engine
	// Scene names the set-up in the engine's test, and Where describes it for the manual.
	Scene, Where string
	Excuse       outcome.Outcome
	// References has the kinds of reference with which the scene runs. It is empty if the row has no scene.
	References []refkind.Kind
	// Passes has the cells that are planted, and whether their runs exit with 0. The zero Fault is the run without a fault.
	Passes map[Fault]bool
	// Idle is set if the excuse comes close, but need not apply in any run.
	Idle bool
}

//go:embed excuses.txt
var table string

// Rows returns the table.
func Rows() (rows []Row) {
	columns := append([]Fault{""}, Faults()...)
	for line := range strings.Lines(table) {
		if strings.HasPrefix(line, "#") || strings.TrimSpace(line) == "" {
			continue
		}
		head, where, _ := strings.Cut(line, "|")
		words := strings.Fields(head)
		if len(words) != 5 || len(words[4]) != len(columns) || strings.Trim(words[4], "=px-") != "" {
			panic(fmt.Sprintf("excuses.txt: bad line %q", line))
		}
		cells := words[4]
		idle := cells[0] == '=' || cells[0] == '-' && !strings.Contains(cells, "p")
		row := Row{Engine(words[0]), words[2], strings.TrimSpace(where), outcome.Outcome(words[1]), parseReferences(words[3]), map[Fault]bool{}, idle}
		for i, cell := range cells {
			if cell != '-' {
				row.Passes[columns[i]] = cell != 'x'
			}
		}
		rows = append(rows, row)
	}
	return rows
}

var referenceWords = map[string]refkind.Kind{"new": refkind.OtherBuild, "trusted": refkind.Trusted, "recorded": refkind.Recorded, "none": refkind.None}

func parseReferences(list string) (kinds []refkind.Kind) {
	if list == "-" {
		return nil
	}
	for word := range strings.SplitSeq(list, ",") {
		kind, ok := referenceWords[word]
		if !ok {
			panic(fmt.Sprintf("excuses.txt: %q is no kind of reference", word))
		}
		kinds = append(kinds, kind)
	}
	return kinds
}

// Missed lists the faults with which a run passes.
func (row Row) Missed() []Fault {
	return slices.DeleteFunc(Faults(), func(f Fault) bool { return !row.Passes[f] })
}

// Result is what became of one run. Report is shown if that is not what the table says.
type Result struct {
	outcome.Counts
	ExitCode int
	Report   string
}

// Cross runs every cell of an engine's rows, with each of the row's kinds of reference. A row must have a scene and a scene a row.
// Unless a row is idle, one of its runs must count its excuse.
func Cross[Scene any](t *testing.T, engine Engine, scenes map[string]Scene, run func(*testing.T, Scene, refkind.Kind, Fault) Result) {
	t.Helper()
	unused := maps.Clone(scenes)
	for _, row := range Rows() {
		if row.Engine != engine {
			continue
		}
		scene, ok := scenes[row.Scene]
		if !ok {
			t.Fatalf("the scene %q is missing", row.Scene)
		}
		delete(unused, row.Scene)
		for _, kind := range row.References {
			t.Run(row.Scene+"/"+kind.String(), func(t *testing.T) {
				t.Parallel()
				row.check(t, func(t *testing.T, f Fault) Result { return run(t, scene, kind, f) })
			})
		}
	}
	if len(unused) > 0 {
		t.Errorf("scenes without a row in excuses.txt: %v", slices.Sorted(maps.Keys(unused)))
	}
}

func (row Row) check(t *testing.T, run func(*testing.T, Fault) Result) {
	t.Helper()
	var counts outcome.Counts
	var mu sync.Mutex
	cell := func(t *testing.T, f Fault) {
		t.Helper()
		r := run(t, f)
		if passes := r.ExitCode == outcome.ExitOK; passes != row.Passes[f] {
			t.Errorf("fault %q: exit code %d, but in excuses.txt passing is %t\n%+v\n%s", f, r.ExitCode, row.Passes[f], r.Counts, r.Report)
		}
		mu.Lock()
		defer mu.Unlock()
		counts.Merge(r.Counts)
	}
	var cells sync.WaitGroup
	for _, f := range slices.Sorted(maps.Keys(row.Passes)) {
		if row.Engine == Bus { // its cells mostly wait in real time, so -parallel should not limit them
			cells.Go(func() { t.Run(cmp.Or(string(f), "no fault"), func(t *testing.T) { cell(t, f) }) })
		} else {
			cell(t, f)
		}
	}
	cells.Wait()
	if !row.Idle && !counts.Has(row.Excuse) {
		t.Errorf("no run has the outcome %s: %+v", row.Excuse, counts)
	}
}
