package live

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/history"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/target/topology"
)

func wantCause(t *testing.T, got *record.Violation, want string) {
	t.Helper()
	if (got == nil) != (want == "") || got != nil && !strings.Contains(got.Cause, want) {
		t.Errorf("got %v, want %q", got, want)
	}
}

const healthy = `a :1@2 master - 0 0 1 connected 0-99
b :3@4 master - 0 0 2 connected 100-16383
c :5@6 slave a 0 0 1 connected
cluster_state:ok
cluster_current_epoch:2`

func viewOf(self, text string) *view {
	v := &view{info: text}
	for text := range strings.Lines(text) {
		if line, ok := topology.ParseLine(text); ok {
			v.lines = append(v.lines, line)
		}
	}
	v.self = v.line(self)
	return v
}

func TestCompareViews(t *testing.T) {
	for _, c := range []struct{ node, old, new, want string }{
		{"a", "", "", ""},
		{"a", "0-99", "0-100", "claim one slot"},
		{"a", "0-99", "0-98", "not served"},
		{"a", "0-99", "0-99 [5->-b]", "stays open"},
		{"a", "0 0 1", "0 0 2", "one config epoch"},
		{"c", "slave a", "slave c", "not a running master"},
		{"b", "slave a", "slave b", "on a role"},
		{"c", "0-99", "0-9", "owner of a slot"},
		{"c", "0 0 2", "0 0 3", "on a config epoch"},
		{"b", "c :5", "d :5", "on the members"},
		{"b", "slave", "slave,fail", "flagged"},
		{"b", "epoch:2", "epoch:3", "on the current epoch"},
		{"b", ":ok", ":fail", "return to ok"},
	} {
		var all views
		for _, name := range []string{"a", "b", "c"} {
			text := healthy
			if name == c.node {
				text = strings.Replace(text, c.old, c.new, 1)
			}
			all = append(all, memberView{&member{name: name}, viewOf(name, text)})
		}
		wantCause(t, compareViews(all, 3, true), c.want)
	}
}

// An outage never has the name of the harmless race that chains replicas.
func TestDeadMasterHasItsOwnCause(t *testing.T) {
	running := func(text string) views {
		return views{{&member{name: "b"}, viewOf("b", text)}, {&member{name: "c"}, viewOf("c", text)}}
	}
	wantCause(t, compareViews(running(healthy), 3, true), "a dead master is not replaced")
	wantCause(t, compareViews(running(strings.Replace(healthy, "slave a", "slave c", 1)), 3, true), "slots are not served")
	wantCause(t, compareViews(running(strings.Replace(healthy, "100-16383", "0-16383", 1)), 3, true), "a master that is gone")
}

func TestMachineIsBlamedOnlyIfTheReferenceIsSlow(t *testing.T) {
	for referenceDelay, blamed := range map[time.Duration]bool{0: false, time.Second: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, abort := context.WithCancel(t.Context())
			defer abort()
			c := &cluster{machine: &Load{}, abort: abort, sleep: workload.Sleep}
			err := c.await(ctx, 4*time.Second, func() *record.Violation {
				time.Sleep(600 * time.Millisecond) // a slow answer
				c.machine.note(referenceDelay)
				return record.Violated(record.Converges, "slow", "")
			})
			if _, violated := errors.AsType[*record.Violation](err); c.run.Starved != blamed || violated == blamed {
				t.Errorf("the reference is slow: %t; given up: %t, %v", blamed, c.run.Starved, err)
			}
		})
		_, c := scripted(t.Context(), t, "", nil)
		c.machine = &Load{}
		c.machine.note(referenceDelay)
		c.observe(c.members[0], viewOf("a", strings.Replace(healthy, "b :3@4 master", "b :3@4 master,fail", 1)))
		if err := c.close(); err != nil || c.run.Fails(record.Converges) == blamed {
			t.Errorf("the reference is slow: %t; a false alarm gives %v, %v", blamed, c.run.Violations, err)
		}
	}
}

func TestEpochs(t *testing.T) {
	before, fallen := viewOf("b", healthy), viewOf("b", strings.Replace(healthy, "epoch:2", "epoch:1", 1))
	wantCause(t, checkEpochs("b", before, before, 2), "")
	wantCause(t, checkEpochs("b", before, fallen, 0), "current epoch falls")
	fallen.life++
	wantCause(t, checkEpochs("b", before, fallen, 0), "")
	wantCause(t, checkEpochs("b", before, fallen, 2), "in which it voted")
	wantCause(t, checkEpochs("b", before, viewOf("b", strings.Replace(healthy, "0 0 2", "0 0 1", 1)), 0), "config epoch")
}

func TestExposure(t *testing.T) {
	for name, c := range map[string]struct {
		happens func(*exposure)
		want    history.Level
	}{
		"manual failover":     {func(e *exposure) { e.promoted(0, true, false); e.converged(1); e.fault() }, history.Linearizable},
		"interrupted":         {func(e *exposure) { e.promoted(0, true, false); e.fault() }, history.KeepsPrefix},
		"two failovers":       {func(e *exposure) { e.promoted(0, false, false); e.promoted(0, false, false) }, history.KeepsConfirmed},
		"stale replica":       {func(e *exposure) { e.promoted(0, false, true) }, history.Intact},
		"migration":           {func(e *exposure) { e.migrating(5, 5); e.converged(1); e.fault() }, history.Linearizable},
		"disturbed migration": {func(e *exposure) { e.migrating(5, 5); e.fault() }, history.Intact},
	} {
		e := &exposure{shards: make([]shardExposure, 3), migrated: map[uint16]bool{}}
		if c.happens(e); e.level(5, 0) != c.want {
			t.Errorf("%s: %v, want %v", name, e.level(5, 0), c.want)
		}
	}
}
