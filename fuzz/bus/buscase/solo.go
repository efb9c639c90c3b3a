package buscase

import (
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// SoloInput is what was sent to the target alone.
type SoloInput struct {
	Seed    uint64
	Dialect bus.Dialect
	// Met are the actors that the node was to meet. Unanswered is set if it never dialed them.
	Met        []int
	Unanswered bool
	Steps      []busgen.Step
}

// Solo renders a trial as a case that runs on the target alone.
func Solo(trial SoloInput, t Target) *scenario.Case {
	e := &busgen.Episode{Seed: trial.Seed, Met: trial.Met, Dialect: trial.Dialect}
	for _, st := range trial.Steps {
		e.Ops = append(e.Ops, busgen.Op{Do: st.Do, Link: st.Link, Frame: st.Frame, Args: st.Args})
	}
	w := newWriter(e, t)
	w.c.Header.TargetOnly, w.c.Header.ProbeAtEnd = true, true
	w.c.Header.Deadline = scenario.DefaultDeadline + time.Duration(len(trial.Steps))*20*time.Millisecond
	w.start(e)
	if !t.Lacks("SUBSCRIBE") {
		w.add("a/sub SUBSCRIBE c", nil, nil)
	}
	greeting := "MEET"
	for _, a := range trial.Met {
		if !t.NoMeet {
			w.meet(a)
			continue
		}
		meet := busgen.Introduction(a)
		w.step(&busgen.Step{Do: busgen.DoDial, Link: meet.Link}, false)
		w.send(&meet)
		greeting = "PING"
	}
	for _, a := range trial.Met {
		if !trial.Unanswered {
			w.handshake(a, greeting)
			w.wrote(&busgen.Step{Link: busgen.Link{Actor: a, Which: busgen.In}})
		}
	}
	w.c.Sections = append(w.c.Sections, scenario.Section{Title: "episode"})
	for i := range trial.Steps {
		st := &trial.Steps[i]
		if w.fencesBefore(st); st.Do == busgen.DoSettle {
			w.hold()
		} else {
			w.step(st, false)
		}
	}
	w.fences(busgen.Link{}, true)
	w.hold()
	return w.c
}

// hold lets the node run its cron twice.
func (w *writer) hold() {
	w.add("hold a for=240ms", []string{"PING"}, []string{"+PONG"})
}
