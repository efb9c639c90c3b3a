package draw

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
)

func TestClueHasWhatOneStepHasSent(t *testing.T) {
	step := func(n trace.Role, conn string, verb trace.Verb, args string) trace.Step {
		return trace.Step{Node: n, Conn: conn, Verb: verb, Args: strings.Fields(args)}
	}
	tr := &trace.Trace{Setup: trace.Setup{Nodes: trace.Shapes[1], Start: withFile[0]}, Steps: []trace.Step{
		step(trace.All, "op", trace.Do, "CONFIG SET maxmemory 1"),
		step(trace.All, "op", trace.Do, "CONFIG SET maxmemory 0"),
		step(trace.Master, "c1", trace.Do, "DEL a"),
		step(trace.Master, "c1", trace.Queue, "GET a"),
		step(trace.Master, "c2", trace.Do, "GET b"),
		step(trace.Master, "c1", trace.Do, "GET c"),
		step(trace.All, "op", trace.Do, "CONFIG SET lfu-log-factor 5"),
		step("", "", trace.Check, trace.AfterReload),
	}}
	plan := &reach.Plan{Events: []*reach.Event{{Name: "over", First: 2, End: 5}, {Name: "underway", First: 5, End: 6}, {Name: "later", First: 6, End: 7}}}
	for number, want := range map[int]Clue{
		0: {},
		6: {directives: [][2]string{{"maxmemory", "0"}}, calls: [][]string{{"GET", "c"}, {"GET", "a"}}, events: []string{"underway"}},
		9: {
			directives: [][2]string{{"maxmemory", "0"}, {"lfu-log-factor", "5"}}, events: []string{"over", "underway", "later"},
			checks: []string{trace.AfterReload},
		},
	} {
		want.nodes, want.start = tr.Nodes, tr.Start
		if diff := cmp.Diff(want, ClueAt(tr, plan, number), cmp.AllowUnexported(Clue{})); diff != "" {
			t.Errorf("step %d: %s", number, diff)
		}
	}
}

func TestFollowKeepsTheClueAndDrawsTheRest(t *testing.T) {
	const seeds = 30
	m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes, Starts: withFile, Clocks: OnlyVirtual, Seeded: true})
	clue := Clue{
		nodes: trace.Shapes[1], start: withFile[0], directives: [][2]string{{"lfu-log-factor", "77"}}, events: []string{longWait.name},
		calls: [][]string{{"XTRIM", "k", "MINID", "~", "5"}, {"NO-SUCH-COMMAND"}},
	}
	count := func(clue Clue) (kept map[string]int, thresholds map[string]bool) {
		kept, thresholds = map[string]int{}, map[string]bool{}
		for seed := range uint64(seeds) {
			tr, plan := m.Follow(seed, clue)
			has := drawn(tr, plan)
			has["set-up"] = slices.Equal(tr.Nodes, trace.Shapes[1]) && tr.AppendOnly()
			for _, s := range tr.Steps {
				has["value"] = has["value"] || s.Is("CONFIG", "SET", "lfu-log-factor", "77")
				if at := slices.Index(s.Args, "MINID"); s.Is("XTRIM") && at > 0 {
					has["call"], thresholds[strings.Join(s.Args[at:], " ")] = true, true
				}
			}
			for _, part := range []string{"set-up", "value", "call", reach.EventToken(longWait.name)} {
				kept[part] += map[bool]int{true: 1}[has[part]]
			}
		}
		return kept, thresholds
	}
	unaimed, _ := count(Clue{})
	aimed, thresholds := count(clue)
	for part, n := range aimed {
		if n <= seeds/2 || unaimed[part] >= seeds/2 {
			t.Errorf("%s is in %d of %d traces with the clue, and in %d without", part, n, seeds, unaimed[part])
		}
	}
	if len(thresholds) < seeds {
		t.Errorf("XTRIM has only %d different arguments", len(thresholds))
	}
}
