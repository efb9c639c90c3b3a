package state_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestComparison(t *testing.T) {
	const ok, fail = "a state: ok", "a state: fail"
	for name, tc := range map[string]struct {
		looks     [][2]string
		want, got string
	}{
		"equal":                          {[][2]string{{ok, ok}}, ok, ok},
		"different":                      {[][2]string{{ok, fail}, {ok, fail}}, ok, fail},
		"the target catches up":          {[][2]string{{ok, fail}, {ok, ok}}, ok, ok},
		"both pass through a value":      {[][2]string{{"a keys: 1", "a keys: 0"}, {"a keys: 2", "a keys: 1"}}, "a keys: 1", "a keys: 1"},
		"both move and never meet":       {[][2]string{{"a keys: 1", "a keys: 3"}, {"a keys: 2", "a keys: 4"}}, "a keys: 2", "a keys: 4"},
		"the reference refuses a query":  {[][2]string{{ok, ok + "\na links $p.id: to"}}, ok, ok},
		"the target refuses it":          {[][2]string{{"a links $p.id: to", ok}}, "a links $p.id: to", "a links $p.id: (missing)"},
		"the harness does not ask":       {[][2]string{{ok + "\na shard $p.id: $p.id", ok + "\na shard: (not asked)"}}, ok, ok},
		"a mask hides that it did not":   {[][2]string{{ok + "\na health: <varies>\na shard: (not asked)", ok}}, ok, ok},
		"the reference is in a transfer": {[][2]string{{"b transfer: in progress", ok}}, "", ""},
		"only the target is":             {[][2]string{{ok, "b transfer: in progress"}}, "b transfer: (missing)", "b transfer: in progress"},
		"one fact does not excuse another": {
			[][2]string{{"a flags $p.id: master\n" + ok, "a flags $p.id: slave\n" + ok}}, "a flags $p.id: master\n" + ok, "a flags $p.id: slave\n" + ok,
		},
	} {
		var c state.Comparison
		var agreed bool
		for _, look := range tc.looks {
			agreed = c.Add(strings.Split(look[0], "\n"), strings.Split(look[1], "\n"))
		}
		want, got := c.Result()
		if strings.Join(want, "\n") != tc.want || strings.Join(got, "\n") != tc.got || agreed != (tc.want == tc.got) {
			t.Errorf("%s: %q and %q, agreed: %t", name, want, got, agreed)
		}
	}
}

func TestSelect(t *testing.T) {
	want := []string{"a keys: 1", "a address $p.id: ::1:7000@17000", "a state: ok"}
	differences := state.Differences(want, []string{"a address $p.id: :0@0", "a keys: 1", "a state: ok"})
	if got := state.Select(want, differences); !slices.Equal(got, want[1:2]) {
		t.Errorf("selected %q", got)
	}
	if got := state.Select(want[:1], differences); !slices.Equal(got, []string{"a address $p.id: (missing)"}) {
		t.Errorf("a snapshot without the fact gives %q", got)
	}
	if got := state.Select(nil, differences); got != nil {
		t.Errorf("no snapshot gives %q", got)
	}
}

func TestTimedCounters(t *testing.T) {
	for _, tc := range []struct {
		key, want, got string
		outcome        outcome.Outcome
	}{
		{"b packets publish_received", "11", "8", outcome.Timers},
		{"b packets publish_received", "8", "8", outcome.Equal},
		{"b packets publish_received", "8", "", ""},
		{"b packets publish_sent", "11", "8", ""},
	} {
		c, got := state.Comparison{Timed: []string{"publish_received"}}, []string{tc.key + ": " + tc.got}
		if tc.got == "" {
			got = nil
		}
		if agree := c.Add([]string{tc.key + ": " + tc.want}, got); agree != (tc.outcome != "") || agree && c.Tally()[tc.outcome] != 1 {
			t.Errorf("%+v: agree is %t; %s", tc, agree, c.Tally())
		}
	}
}

func TestRequestThatFoundNoLink(t *testing.T) {
	for _, tc := range []struct {
		counter, want, got string
		redials, agree     bool
	}{
		{"auth-req_sent", "6", "5", true, true},
		{"auth-req_sent", "6", "5", false, false},
		{"auth-req_sent", "6", "9", true, false},
		{"auth-req_sent", "0", "1", true, false},
		{"auth-ack_sent", "2", "1", true, false},
	} {
		c, key := state.Comparison{Redials: tc.redials}, "a packets "+tc.counter+": "
		if agree := c.Add([]string{key + tc.want}, []string{key + tc.got}); agree != tc.agree || (c.Tally()[outcome.Timers] == 1) != agree {
			t.Errorf("%+v: agree is %t; %s", tc, agree, c.Tally())
		}
	}
}
