package calibrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// scriptedFuzzer has the faults that each finding needs. Fault 2 hides fault 4.
type scriptedFuzzer map[string][]int

func (s scriptedFuzzer) fuzz(ctx context.Context, _ string, on []int) (found []finding, _ time.Duration, _ error) {
	for _, cause := range []string{"of the plain node", "of a pair", "of 2", "of 2 again", "of 4"} {
		f := finding{cause: cause}
		if fails, _ := s.fails(ctx, f, on); fails && (cause != "of 4" || !slices.Contains(on, 2)) {
			found = append(found, f)
		}
	}
	return found, time.Duration(len(on)) * time.Second, nil
}

func (s scriptedFuzzer) fails(_ context.Context, f finding, on []int) (bool, error) {
	return !slices.ContainsFunc(s[f.cause], func(n int) bool { return !slices.Contains(on, n) }), nil
}

// A fault counts only if it alone makes a finding fail, and also if another has hidden it at first.
func TestFindingsAreTracedToFaults(t *testing.T) {
	s := &fuzzSearch{
		fuzzer: scriptedFuzzer{"of a pair": {2, 5}, "of 2": {2}, "of 2 again": {2}, "of 4": {4}},
		names:  []string{"one", "two", "three", "four", "five"}, progress: io.Discard,
	}
	got, err := s.run(t.Context(), []string{"cases"}, [][]int{{1, 2, 3, 4, 5}})
	found := []string{"two", "four"}
	want := &Yield{Faults: 5, Missed: []string{"one", "three", "five"}, Turns: []Turn{{
		Fuzzer: "cases", Alone: found, Found: found, Only: found, CPUSeconds: 4, Campaigns: 3, Findings: 7, Replayed: 7,
		Untraced: []string{"of the plain node", "of a pair", "of the plain node", "of the plain node"},
	}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}
}

// specialists are fuzzers, each of which finds the faults that are listed under its name.
type specialists map[string][]int

func (s specialists) fuzz(_ context.Context, engine string, on []int) (found []finding, _ time.Duration, _ error) {
	for _, number := range s[engine] {
		if slices.Contains(on, number) {
			found = append(found, finding{cause: strconv.Itoa(number)})
		}
	}
	return found, time.Second, nil
}

func (specialists) fails(_ context.Context, f finding, on []int) (bool, error) {
	number, err := strconv.Atoi(f.cause)
	return slices.Contains(on, number), err
}

func TestEachFuzzerIsMeasuredAlone(t *testing.T) {
	s := &fuzzSearch{fuzzer: specialists{"bus": {1, 2}, "cases": {2, 3}}, names: []string{"a", "b", "c", "d"}, progress: io.Discard}
	y, err := s.run(t.Context(), []string{"bus", "cases"}, [][]int{{1, 2, 4}, {3}})
	if err != nil {
		t.Fatal(err)
	}
	bus, cases := y.Turns[0], y.Turns[1]
	got := fmt.Sprint(bus.Alone, bus.Found, bus.Only, cases.Alone, cases.Found, cases.Only, y.Missed)
	if want := "[a b] [a b] [a] [b c] [c] [c] [d]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A slotdiff that runs in a checkout reads the cases there. An earlier release must use its own.
func TestProgramRunsOutsideTheCheckout(t *testing.T) {
	longtest.Slow(t)
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("cases", 0o755), os.WriteFile("earlier", []byte("#!/bin/sh\ntest ! -d cases || exit 3\n"), 0o755)); err != nil {
		t.Fatal(err)
	}
	program, err := executable("./earlier")
	if err != nil {
		t.Fatal(err)
	}
	p := &fuzzProgram{Program: program, node: filepath.Join(t.TempDir(), "slotnode")}
	if _, err := p.run(t.Context(), nil, "fuzz"); err != nil {
		t.Error(err)
	}
}

// The choice of a fault has to reach the node through the program and its driver. Otherwise every fault is missed, without an error.
func TestFuzzFindsAFault(t *testing.T) {
	longtest.Skip(t)
	oracletest.Redis(t)
	t.Chdir("../..")
	program := setuptest.Build(t, t.TempDir(), "./cmd/slotdiff")
	const name = "fail-length-counts-gossip"
	faults := slices.DeleteFunc(slices.Clone(faults.Yardstick()), func(f faults.Fault) bool { return f.Name != name })
	y, err := Fuzz(t.Context(), Fuzzing{Program: program, Oracle: "process", Fuzzers: []string{"bus"}, Episodes: 2, Seed: 1}, faults, t.Output())
	if err != nil || !slices.Equal(y.Turns[0].Found, []string{name}) {
		t.Errorf("%+v, %v", y, err)
	}
}
