package caserun

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// StateOK is the line of CLUSTER INFO by which a node shows that it serves its slots.
const StateOK = "cluster_state:ok"

// MaxLongWait caps a wait that should succeed, such as any wait of the sweep: a setting may still keep its condition from coming true.
const MaxLongWait = 10 * time.Second

// MaxDeadline bounds the running time of a mutant on one side.
const MaxDeadline = 20 * time.Second

// MaxWait caps each wait, because many mutants wait for something that the mutation removed. It exceeds the two seconds that a server needs
// to come up (CLUSTER_WRITABLE_DELAY).
const MaxWait = 3 * time.Second

// CapWaits shortens the waits of a step to a limit.
func CapWaits(st *scenario.Step, limit time.Duration) {
	for _, key := range []string{"within", "for"} {
		value, ok := st.Option(key)
		if long, err := time.ParseDuration(value.String()); ok && err == nil && long > limit {
			st.SetOption(key, limit.String())
		}
	}
}

// Stripped returns a copy of a case with its sections merged and its expected answers removed. It keeps the conditions of polling steps, and
// the replies that identify the channels of a slot migration.
func Stripped(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	var steps []scenario.Step
	for _, st := range out.Steps() {
		if !verb.HasCondition(st) && !slices.Contains(st.Expect, bugs.MainChannel) && !slices.Contains(st.Expect, bugs.RDBChannel) {
			st.Expect = nil
		}
		st.Comment = ""
		steps = append(steps, *st)
	}
	out.Sections = []scenario.Section{{Steps: steps}}
	out.Path, out.Loose = "mutant"+scenario.Ext, true
	out.Header.Rules, out.Header.Recorded = nil, ""
	out.Comments = nil
	return out
}

// ActorsOf returns the names of a case's actors of one kind: "node" or "puppet".
func ActorsOf(c *scenario.Case, kind string) (names []string) {
	for _, st := range c.Steps() {
		if st.Actor == kind && len(st.Words) > 0 {
			names = append(names, st.Words[0].String())
		}
	}
	return names
}
