package engine

import (
	"fmt"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// A run stops trying races after four that reruns did not confirm. It then misses a frequent one, and counts it.
func TestRaceAfterFourUnconfirmedOnesIsOnlyCounted(t *testing.T) {
	t.Parallel()
	for unconfirmed, want := range map[int]string{3: "GET: nil, not bulk", 4: ""} {
		var seen sync.Map
		patches := map[string]patch{"GET": func(c call) string {
			if _, isRerun := seen.LoadOrStore(c.key, true); !isRerun || c.key == "{b}frequent" && c.IntN(2) == 0 {
				return "$-1"
			}
			return stock["GET"](c)
		}}
		var traces []*trace.Trace
		for i := range unconfirmed {
			traces = append(traces, traceOf(fmt.Sprint("GET {b}once", i)).InVirtualTime(1))
		}
		v := compareAll(t, patches, nil, append(traces, traceOf("GET {b}frequent").InVirtualTime(1))...)
		if v.causes() != want || len(v.failing)+v.facts[outcome.Transient] != unconfirmed+1 {
			t.Errorf("after %d: %q, %v", unconfirmed, v.causes(), v.facts)
		}
	}
}

// An episode in which only one build breaks a check misses a changed answer, and counts it.
func TestAnswersOfAnEpisodeThatOneBuildFailsAreCounted(t *testing.T) {
	t.Parallel()
	for _, bothCrash := range []bool{true, false} {
		target := &store{patches: map[string]patch{"STRLEN": always(":-5")}}
		if bothCrash {
			target.patches["INFO"] = always("")
		}
		e := gateOf(&store{patches: map[string]patch{"INFO": always("")}}, target, nil)
		c, _ := e.runBoth(t.Context(), traceOf("STRLEN {b}k", "GET {b}k", "INFO").InVirtualTime(1)) // a store has no errors
		var stats campaign.Stats
		m, _ := e.compare(t.Context(), c.target, c.reference, &stats)
		if allAreCounted := stats.Facts[outcome.AfterFailure] >= 3; (m != nil) != bothCrash || allAreCounted == bothCrash {
			t.Errorf("both crash: %t, a mismatch: %t, %v", bothCrash, m != nil, stats.Facts)
		}
	}
}
