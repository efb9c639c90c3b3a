package stats

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/internal/clock"
)

func TestLatencyGraph(t *testing.T) {
	l := &latencyEvent{name: "command", most: 300, samples: []latencySample{{at: 10, ms: 100}, {at: 100, ms: 200}, {at: 4000, ms: 300}}}
	got := l.graph(4005)
	want := `command - high 300 ms, low 100 ms (all time high 300 ms)
` + strings.Repeat("-", 80) + `
  #
  #
 ##
_##

115
hhs
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// The keys that cost most are found among many that cost little.
func TestHeavyKeys(t *testing.T) {
	h := newHeavy(2)
	for i := range 2000 {
		h.add([]byte(strconv.Itoa(i)), 1)
		h.add([]byte("a"), 10)
		h.add([]byte("b"), 5)
	}
	if top := h.top(2); top[0] != "a" || top[1] != "b" || h.sums["a"] != 20_000 || len(h.sums) > 200 || h.total != 32_000 {
		t.Errorf("top %v of %d keys, a %d", top, len(h.sums), h.sums["a"])
	}
}

func TestRate(t *testing.T) {
	var p rate
	for i := range int64(20) {
		p.sample(i*50, clock.Mono(1000+i*100))
	}
	if got := p.perSecond(); got != 500 {
		t.Errorf("%d a second, want 500", got)
	}
}

func TestHuman(t *testing.T) {
	for n, want := range map[int64]string{0: "0B", 1023: "1023B", 1024: "1.00K", 1536: "1.50K", 25275895808: "23.54G"} {
		if got := Human(n); got != want {
			t.Error(fmt.Sprint(n), got, want)
		}
	}
}

func TestMemoryIssues(t *testing.T) {
	const mb = 1 << 20
	for _, tc := range []struct {
		facts memoryFacts
		want  string
	}{
		{memoryFacts{peak: 150 * mb}, ""},
		{memoryFacts{peak: 151 * mb}, "Peak memory"},
		{memoryFacts{resident: 141 * mb}, "High total RSS"},
		{memoryFacts{replicas: 11 * mb}, "Big replica buffers"},
		{memoryFacts{clients: mb}, ""},
		{memoryFacts{clients: 3 * mb}, "Big client buffers"},
		{memoryFacts{Scripts: 1001}, "Many scripts"},
	} {
		tc.facts.Total = 100 * mb
		if got, _, _ := strings.Cut(strings.Join(memoryIssues(tc.facts, 10), ""), ":"); got != tc.want {
			t.Errorf("%+v: got %q, want %q", tc.facts, got, tc.want)
		}
	}
}
