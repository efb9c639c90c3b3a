//go:build slow

package live

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const healthy = `a :1@2 master - 0 0 1 connected 0-99
b :3@4 master - 0 0 2 connected 100-16383
c :5@6 slave a 0 0 1 connected
cluster_state:ok
cluster_current_epoch:2`

func viewOf(t *testing.T, self, text string) *check.View {
	t.Helper()
	port := map[string]string{"a": "@2 ", "b": "@4 ", "c": "@6 ", "d": "@8 "}[self]
	v, err := check.ParseView(resp.Value{Str: []byte(strings.Replace(text, port, port+"myself,", 1))}, resp.Value{Str: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestFlagCountsUnlessANodeWasHeldUp(t *testing.T) {
	for heldUp, counts := range map[time.Duration]bool{0: true, time.Second: false} {
		_, c := scripted(t.Context(), t, "", nil)
		c.machine = new(holdUps)
		c.machine.note(heldUp)
		c.observer.observe(c.members[0], viewOf(t, "a", strings.Replace(healthy, "b :3@4 master", "b :3@4 master,fail", 1)))
		if err := c.close(t.Context()); err != nil || (c.run.Of(record.Converges) != nil) != counts {
			t.Errorf("held up for %v: a false alarm gives %v, %v", heldUp, c.run.Violations, err)
		}
	}
}

func TestOnlyALongHoldUpDiscountsARun(t *testing.T) {
	const nodeTimeout = 2 * time.Second
	for heldUp, starved := range map[time.Duration]bool{nodeTimeout: true, nodeTimeout / 4: false} {
		flagged, crash := record.Violated(record.Converges, "flagged", ""), record.Violated(record.Crash, "ends", "")
		run := record.Run{Violations: []*record.Violation{flagged, crash}}
		var h holdUps
		h.note(heldUp)
		h.discount(&run, nodeTimeout)
		if run.Starved != starved || slices.Contains(run.Violations, flagged) == starved || !slices.Contains(run.Violations, crash) {
			t.Errorf("held up for %v: starved: %t, with %v", heldUp, run.Starved, run.Violations)
		}
	}
}

func TestExposure(t *testing.T) {
	restore := func(e *exposure) {
		e.converged(1)
		e.restore(func(uint16) int { return 1 })
	}
	for name, c := range map[string]struct {
		happens func(*exposure)
		want    history.Level
	}{
		"manual failover":      {func(e *exposure) { e.promoted(0, true, false); e.converged(1); e.fault() }, history.Linearizable},
		"interrupted":          {func(e *exposure) { e.promoted(0, true, false); e.fault() }, history.KeepsPrefix},
		"two failovers":        {func(e *exposure) { e.promoted(0, false, false); e.promoted(0, false, false) }, history.KeepsConfirmed},
		"stale replica":        {func(e *exposure) { e.promoted(0, false, true) }, history.Intact},
		"migration":            {func(e *exposure) { e.migrating(5, 5); e.converged(1); e.fault() }, history.Linearizable},
		"disturbed migration":  {func(e *exposure) { e.migrating(5, 5); e.fault() }, history.Intact},
		"next round":           {func(e *exposure) { e.promoted(0, false, true); restore(e) }, history.Linearizable},
		"stranded keys stay":   {func(e *exposure) { e.migrating(5, 5); e.fault(); restore(e) }, history.Intact},
		"old shard fails over": {func(e *exposure) { e.migrating(5, 5); restore(e); e.promoted(0, false, false) }, history.Linearizable},
		"new shard fails over": {func(e *exposure) { e.migrating(5, 5); restore(e); e.promoted(1, false, false) }, history.KeepsPrefix},
		"old keys come back":   {func(e *exposure) { e.migrating(5, 5); restore(e); e.promoted(0, false, true) }, history.Intact},
		"seized":               {func(e *exposure) { e.migrating(5, 5); e.seized = []uint16{5} }, history.Intact},
		"seized before":        {func(e *exposure) { e.migrating(5, 5); e.seized = []uint16{5}; restore(e) }, history.Linearizable},
	} {
		e := newExposure(3)
		if c.happens(&e); e.level(5, 0) != c.want {
			t.Errorf("%s: %v, want %v", name, e.level(5, 0), c.want)
		}
	}
}

// A policy that the reference breaks ends no run, and is no longer held against the target. An invariant still is.
func TestWaivers(t *testing.T) {
	var waivers Waivers
	violations := func(reference bool, v *record.Violation) int {
		c := &cluster{Reference: reference, waivers: &waivers, abort: func() {}}
		c.violate(v)
		return len(c.run.Violations)
	}
	policy, invariant := record.Violated(record.Votes, "too soon", "").AsPolicy(), record.Violated(record.Votes, "twice", "")
	got := []int{violations(false, policy), violations(true, policy), violations(false, policy), violations(true, invariant), violations(false, invariant)}
	if !slices.Equal(got, []int{1, 0, 0, 1, 1}) {
		t.Errorf("got %v", got)
	}
}

// The replicas c and d have lost their master a, and c is promoted.
func TestPromotionIsJudgedByWhatIsCertain(t *testing.T) {
	const orphans = `a :1@2 master,fail - 0 0 1 connected 0-8191
b :3@4 master - 0 0 2 connected 8192-16383
c :5@6 slave a 0 0 1 connected
d :7@8 slave a 0 0 1 connected
`
	fair := func(c *operator) { c.beheaded, c.faults, c.fairSince = c.members[0], 1, time.Now() }
	cutOff := func(c *operator) {
		c.setup.Validity, c.settings[plan.PingPeriod], c.net.world = 1, "1", &realWorld{data: relay.New(relay.Config{})}
		c.net.paths[0][2].cut, c.net.paths[2][0].cut = true, true
		c.members[2].changed = time.Now().Add(-time.Minute)
	}
	for name, test := range map[string]struct {
		happens func(*operator)
		want    string
	}{
		"behind":            {fair, "another has more data"},
		"second fault":      {func(c *operator) { fair(c); c.faults++ }, ""},
		"the other is slow": {func(c *operator) { fair(c); c.members[3].stalled = time.Now() }, ""},
		"asked":             {func(c *operator) { fair(c); c.members[2].asked = time.Now() }, ""},
		"barred":            {func(c *operator) { c.settings[plan.NoFailover] = "yes" }, "in spite of"},
		"cut off":           {cutOff, "too old"},
		"cut off just now":  {func(c *operator) { cutOff(c); c.net.times[0][2].cutSince = time.Now() }, ""},
	} {
		_, c := scripted(t.Context(), t, "", nil)
		c.members = append(c.members, &member{index: 3, name: "d", id: "d"})
		c.net, c.faults = newNetwork(&realWorld{}, clock.Time{}, 4), 1
		for i, m := range c.members[2:] {
			v := viewOf(t, m.name, orphans)
			v.Offset, v.Asked = uint64(100+i), time.Now()
			c.observer.observe(m, v)
		}
		test.happens(c)
		c.observer.observe(c.members[2], viewOf(t, "c", strings.NewReplacer(" 0-8191", "", "6 slave a 0 0 1 connected", "6 master - 0 0 3 connected 0-8191").Replace(orphans)))
		got := c.run.Violations
		if err := c.close(t.Context()); err != nil || c.masters[0].name != "c" || (got == nil) != (test.want == "") || got != nil && !strings.Contains(got[0].Cause, test.want) {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}

func TestOnlyAReplicaIsBoundByTheBarrier(t *testing.T) {
	for before, blamed := range map[string]bool{"slave a": true, "master -": false} {
		_, c := scripted(t.Context(), t, "", nil)
		c.setup.Barrier = 1
		c.members[2].seen = viewOf(t, "c", strings.Replace(healthy, "slave a", before, 1))
		c.observer.observe(c.members[2], viewOf(t, "c", strings.Replace(healthy, "slave a", "slave b", 1)))
		if err := c.close(t.Context()); err != nil || (c.run.Of(record.Converges) != nil) != blamed {
			t.Errorf("from %s: %v, %v", before, c.run.Violations, err)
		}
	}
}
