// Package excusetest tests which injected faults each excuse can hide. An excuse is an outcome that lets a run pass, such as a mask or a baseline
// entry. excuses.txt says which combinations of excuse and fault must fail, and the manual's list of what slotdiff misses is generated from the
// others.
//
// Injecting the faults is left to one TestExcuses for each engine. That test is in this package for cases, in fuzz/swarm for the
// swarm, in fuzz/cluster and fuzz/commands for those fuzzers, in fuzz/bus for all that needs a real bus link, and in cmd/slotdiff for a sample on
// real Redis.
package excusetest

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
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

// Faults lists the faults that each line of excuses.txt injects, in the order of that file's columns.
func Faults() []Fault {
	return []Fault{WrongValue, VaryingValue, Error, LostExpiry, LostReply, Crash, Hang}
}

// ErrorReply is what the fault Error answers.
const ErrorReply = "-ERR internal error"

// Number returns the number that a target with the fault f answers in the place of right. random, which must not be negative, makes a
// [VaryingValue] vary.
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

// Engine says which test runs a row of excuses.txt: the test of the cases, of one fuzzer, or of real Redis.
type Engine string

// The values of [Engine]. Unplanted is for a situation that no test has a server for, so that no fault is injected there.
const (
	Cases     Engine = "case"
	Swarm     Engine = "swarm"
	Cluster   Engine = "cluster"
	Commands  Engine = "commands"
	Bus       Engine = "bus"
	Redis     Engine = "redis"
	Unplanted Engine = "none"
)

// References returns the kinds of reference that an engine can have. The engine Redis only repeats a sample of the other engines' rows, so it need
// not cover any kind.
func (e Engine) References() []refkind.Kind {
	switch e {
	case Cases:
		return []refkind.Kind{refkind.OtherBuild, refkind.Trusted, refkind.Recorded}
	case Swarm, Cluster:
		return []refkind.Kind{refkind.OtherBuild, refkind.Trusted, refkind.None}
	case Commands, Bus:
		return []refkind.Kind{refkind.OtherBuild, refkind.Trusted}
	default:
		return nil
	}
}

// Row is a line of excuses.txt, for one excuse: a situation in which that outcome lets a run pass, and which injected faults pass there too.
type Row struct {
	Engine Engine
	// Scene names the set-up in the engine's test, and Where describes it for the manual. For an [Unplanted] row, which has no set-up, Scene lists
	// the engines that the row covers.
	Scene, Where string
	Excuse       outcome.Outcome
	// References has the kinds of reference with which the row is tested. It is empty if the row has no test set-up.
	References []refkind.Kind
	// Passes has each fault that is injected, and whether the run with that fault exits with 0. The zero Fault is the run without a fault.
	Passes map[Fault]bool
	// Idle is set if the test's set-up comes close to the row's excuse, but no run has to end with that excuse.
	Idle bool
	// Never is set if the excuse does not apply with these kinds of reference. Passes is then empty.
	Never bool
}

// neverCells is the word that a line of excuses.txt has in the place of its results for each fault, if [Row].Never is set.
const neverCells = "never"

//go:embed excuses.txt
var table string

// Rows parses excuses.txt. A line that names several excuses gives a row for each.
func Rows() (rows []Row) {
	for line := range strings.Lines(table) {
		if strings.HasPrefix(line, "#") || strings.TrimSpace(line) == "" {
			continue
		}
		head, where, _ := strings.Cut(line, "|")
		words := strings.Fields(head)
		if len(words) != 5 || words[4] != neverCells && (len(words[4]) != len(cellFaults) || strings.Trim(words[4], "=px-") != "") {
			panic(fmt.Sprintf("excuses.txt: bad line %q", line))
		}
		row := Row{Engine: Engine(words[0]), Scene: words[2], Where: strings.TrimSpace(where), References: parseReferences(words[3])}
		if cells := words[4]; cells == neverCells {
			row.Never = true
		} else {
			row.Passes, row.Idle = parseCells(cells), cells[0] == '=' || cells[0] == '-' && !strings.Contains(cells, "p")
		}
		for excuse := range strings.SplitSeq(words[1], ",") {
			row.Excuse = outcome.Outcome(excuse)
			rows = append(rows, row)
		}
	}
	return rows
}

// cellFaults has the fault that each character of the CELLS column in excuses.txt stands for. The first is the run without a fault.
var cellFaults = append([]Fault{""}, Faults()...)

func parseCells(cells string) map[Fault]bool {
	passes := map[Fault]bool{}
	for i, cell := range cells {
		if cell != '-' {
			passes[cellFaults[i]] = cell != 'x'
		}
	}
	return passes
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

// Missed lists the injected faults with which a run of this row still passes.
func (row Row) Missed() []Fault {
	return slices.DeleteFunc(Faults(), func(f Fault) bool { return !row.Passes[f] })
}
