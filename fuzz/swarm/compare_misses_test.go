package swarm

import (
	"fmt"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// After four trials in vain, a run tries only the races that a further seed has shown. It then misses a rare one, and counts it.
func TestRaceAfterFourTrialsInVain(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		vain, onceIn int
		want         string
	}{{3, 10, "GET: nil, not bulk"}, {4, 10, ""}, {4, 2, "GET: nil, not bulk"}} {
		var mu sync.Mutex
		runs := map[string]int{}
		patches := map[string]patch{"GET": func(get call) string {
			mu.Lock()
			defer mu.Unlock()
			if runs[get.key]++; runs[get.key] == 1 || get.key == "{b}race" && runs[get.key]%c.onceIn == 0 {
				return "$-1"
			}
			return stock["GET"](get)
		}}
		var traces []*trace.Trace
		for i := range c.vain {
			traces = append(traces, traceOf(fmt.Sprint("GET {b}once", i)).InVirtualTime(1))
		}
		v := compareAll(t, patches, nil, append(traces, traceOf("GET {b}race").InVirtualTime(1))...)
		if v.causes() != c.want || len(v.failing)+v.facts[outcome.Transient] != c.vain+1 {
			t.Errorf("%+v: %q, %v", c, v.causes(), v.facts)
		}
	}
}

// Whichever builds crash, the steps before the crash are compared, and the others are counted.
func TestAnswersBeforeACrashAreCompared(t *testing.T) {
	t.Parallel()
	for _, crash := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		builds := [2]*store{{patches: map[string]patch{}}, {patches: map[string]patch{"STRLEN": always(":-5")}}}
		for i, b := range builds {
			if crash[i] {
				b.patches["INFO"] = always("")
			}
		}
		e := gateOf(builds[0], builds[1], nil)
		c, _ := e.runBoth(t.Context(), traceOf("STRLEN {b}k", "GET {b}k", "INFO").InVirtualTime(1)) // a store has no errors
		var stats campaign.Stats
		if m, _ := e.compare(t.Context(), c.target, c.reference, &stats); m == nil || stats.Facts[outcome.AfterFailure] == 0 {
			t.Errorf("crashes %v: a mismatch: %t, %v", crash, m != nil, stats.Facts)
		}
	}
}
