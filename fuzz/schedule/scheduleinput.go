package schedule

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Ext is the extension of a saved schedule.
const Ext = ".schedule"

// Format returns the [subject.Format] for the simulator's schedules if simulated is set, and otherwise for those of real servers.
func Format(simulated bool, inputOf func(*sim.Schedule) subject.Input) subject.Format {
	return subject.Format{
		Simulated: simulated,
		Takes: func(ext string, text []byte) bool {
			return ext == Ext && bytes.Contains(text, []byte("engine="+sim.Simulator)) == simulated
		},
		Parse: func(_ context.Context, file string, text []byte) (subject.Input, error) {
			s := new(sim.Schedule)
			if err := s.UnmarshalText(text); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			return inputOf(s), nil
		},
	}
}

// Base implements [subject.Input], except for Run.
type Base struct{ Schedule *sim.Schedule }

// Name implements [subject.Input].
func (b Base) Name() string { return fmt.Sprintf("schedule %.8x", sha256.Sum256(b.Text())) }

// Text implements [subject.Input].
func (b Base) Text() []byte {
	text, err := b.Schedule.MarshalText()
	if err != nil {
		panic(err) // a schedule always marshals
	}
	return text
}

// Steps implements [subject.Input].
func (b Base) Steps() int { return len(b.Schedule.Events) }

// Trigger implements [subject.Input].
func (b Base) Trigger() []string { return kindsIn(b.Schedule) }

// Avoidable implements [subject.Input].
func (b Base) Avoidable(failure.Signature) []string { return b.Trigger() }

// Virtual implements [subject.Input].
func (Base) Virtual() bool { return false }

var wordStart = lazyre.New(`\B[A-Z]`)

func kindOf(ev sim.Event) string {
	name := fmt.Sprintf("%T", ev.Op)
	return strings.ToLower(wordStart.ReplaceAllString(name[strings.LastIndex(name, ".")+1:], " $0"))
}

func kindsIn(s *sim.Schedule) (kinds []string) {
	for _, ev := range s.Events {
		if !slices.Contains(kinds, kindOf(ev)) {
			kinds = append(kinds, kindOf(ev))
		}
	}
	return kinds
}

// Avoid removes one kind of event from a schedule for each trigger that list avoids. held counts the removed events.
func Avoid(list *avoid.List, s *sim.Schedule, seed uint64) (_ *sim.Schedule, held map[string]uint64) {
	dropped := list.Draw(seed, func(kind string) bool { return slices.Contains(kindsIn(s), kind) })
	if dropped == nil {
		return s, nil
	}
	out := *s
	out.Events = slices.DeleteFunc(slices.Clone(s.Events), func(ev sim.Event) bool { return slices.Contains(dropped, kindOf(ev)) })
	return &out, map[string]uint64{avoid.HeldAs: uint64(len(s.Events) - len(out.Events))}
}

var comments = lazyre.New(`(?m)^#.*\n`)

// Describe builds the description of a violation from the text of its schedule. detail may contain a stack trace.
func Describe(text []byte, c cause.Cause, detail string) subject.Description {
	setup, events, _ := strings.Cut(comments.ReplaceAllString(string(text), ""), "\n")
	return subject.Description{Symptom: c.Core, Text: text, Page: &bugpage.Page{
		Setup: "A cluster under faults. Each step has its delay.", Config: setup, Steps: events,
		Expected: "The cluster keeps its invariants, and recovers.", Actual: c.Title, Stack: detail,
	}}
}
