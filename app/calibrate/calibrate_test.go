package calibrate

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/oracle"
)

type idleDriver struct{ oracle.Driver }

func (idleDriver) Close() error { return nil }

// Only a mutant that keeps the node from starting is killed by it. A machine that cannot start nodes kills none.
func TestStartMutant(t *testing.T) {
	for _, tc := range []struct {
		name                    string
		starts                  string // whether each start succeeds, in order: mutant, control, mutant, control
		opened, killed, errored bool
	}{
		{name: "it starts", starts: "y", opened: true},
		{name: "the mutant breaks the start", starts: "nyny", killed: true},
		{name: "the machine fails once", starts: "nyy", opened: true},
		{name: "the machine fails", starts: "nn", errored: true},
		{name: "the machine fails at times", starts: "nynn", errored: true},
	} {
		n := 0
		m := &mutator{engine: &engine{start: func(_ context.Context, number int) (oracle.Driver, error) {
			if isControl := n%2 == 1; isControl != (number == 0) {
				t.Errorf("%s: start %d has fault %d", tc.name, n, number)
			}
			if n++; tc.starts[n-1] == 'n' {
				return nil, errors.New("no start")
			}
			return idleDriver{}, nil
		}}}
		var trial registry.Trial
		node, err := m.startMutant(t.Context(), &trial, 7)
		if (node != nil) != tc.opened || (trial.Verdict == registry.Killed) != tc.killed || (err != nil) != tc.errored {
			t.Errorf("%s: driver %v, verdict %q, error %v", tc.name, node, trial.Verdict, err)
		}
	}
}

// A fault that cannot be tried is an error, and counts neither as caught nor as missed.
func TestErrorLeavesOutItsFault(t *testing.T) {
	e := &engine{Progress: io.Discard}
	faults := []registry.Fault{{Name: "caught"}, {Name: "broken"}, {Name: "missed"}}
	sum, err := e.forEach(t.Context(), faults, func(f *registry.Fault, o *registry.Outcome) error {
		switch f.Name {
		case "broken":
			return errors.New("disk full")
		case "caught":
			o.Case = "some/case"
		}
		return nil
	})
	if sum.Total.Faults != 2 || sum.Total.Detected != 1 || err == nil || !strings.Contains(err.Error(), "fault broken: disk full") {
		t.Errorf("%+v, %v", sum.Total, err)
	}
}
