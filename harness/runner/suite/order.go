package suite

import (
	"cmp"
	_ "embed"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// LongestFirst returns the indexes of the cases, ordered by deadline and then by [Waits], both descending. The sort is stable.
func LongestFirst(cases []*scenario.Case) []int {
	order, waits := make([]int, len(cases)), make([]time.Duration, len(cases))
	for i, c := range cases {
		order[i], waits[i] = i, Waits(c)
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(cases[b].Deadline(), cases[a].Deadline()), cmp.Compare(waits[b], waits[a]))
	})
	return order
}

// FewCases is how many cases are over too soon for their progress to matter.
const FewCases = 100

// turnover is about how long it takes for as many cases to end as may run at once.
const turnover = 4 * time.Second

// Preference selects cases that are likelier to fail than others, such as those that have failed before.
type Preference func(*scenario.Case) bool

// OrderFile lists the cases that have caught the most faults for their cost. tools/genorder writes it.
const OrderFile = "harness/runner/suite/order.txt"

//go:embed order.txt
var orderText string

// learnedOrder has the position of each case in [OrderFile].
var learnedOrder = sync.OnceValue(func() map[string]int {
	positions := map[string]int{}
	for line := range strings.Lines(orderText) {
		if !strings.HasPrefix(line, "#") {
			positions[strings.TrimSpace(line)] = len(positions)
		}
	}
	return positions
})

// likeliest returns the indexes of the cases that are likeliest to fail: the cases of each preference in turn, and then the others in [OrderFile].
// That file also orders the cases of one preference.
func likeliest(cases []*scenario.Case, preferences []Preference) (first []int) {
	type key struct{ preference, position int }
	keys, last := make([]key, len(cases)), key{len(preferences), len(learnedOrder())}
	for i, c := range cases {
		keys[i] = last
		if at := slices.IndexFunc(preferences, func(prefers Preference) bool { return prefers(c) }); at >= 0 {
			keys[i].preference = at
		}
		if at, listed := learnedOrder()[c.Name()]; listed {
			keys[i].position = at
		}
		if keys[i] != last {
			first = append(first, i)
		}
	}
	slices.SortStableFunc(first, func(a, b int) int {
		return cmp.Or(cmp.Compare(keys[a].preference, keys[b].preference), cmp.Compare(keys[a].position, keys[b].position))
	})
	return first
}

// schedule returns the indexes of the cases in the order in which they begin, parallel at a time. The [likeliest] lead. After those, long and short
// ones are mixed, so that the suite advances at a steady rate and those that wait leave the processors to those that do not. Any long case still
// begins early enough to end with the others.
func schedule(cases []*scenario.Case, parallel int, preferences []Preference) []int {
	order := LongestFirst(cases)
	if len(cases) <= FewCases {
		return order
	}
	first := likeliest(cases, preferences)
	places, latest := make([]float64, len(cases)), make([]float64, len(cases))
	for rank, i := range order {
		overtaken := float64(parallel) * float64(length(cases[i])) / float64(turnover) // by the cases that begin while it runs
		latest[i] = max(0, float64(len(cases))-overtaken)
		earliest := min(float64(len(first)), latest[i])
		_, share := math.Modf(float64(rank) * math.Phi) // any run of ranks is spread evenly over [0, 1)
		places[i] = earliest + share*(latest[i]-earliest)
	}
	for rank, i := range first {
		places[i] = min(float64(rank), latest[i])
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(places[a], places[b]) })
	return order
}

// length guesses how long a case takes at worst. The limits of its steps are generous, and hardly any case exceeds 25 s
// unless it has to wait for longer.
func length(c *scenario.Case) time.Duration {
	d := Waits(c)
	for _, st := range c.Steps() {
		d += limit(st) / 4
	}
	return max(Waits(c), min(d, 25*time.Second))
}

// limit returns the time that a step names with for= or within=.
func limit(st *scenario.Step) (d time.Duration) {
	for _, w := range st.Words {
		if key, value, ok := w.KeyValue(); ok && (key == "for" || key == "within") {
			if long, err := time.ParseDuration(value.String()); err == nil {
				d += long
			}
		}
	}
	return d
}

// writableDelay is how long a master stays down after it starts (CLUSTER_WRITABLE_DELAY in cluster_legacy.c).
const writableDelay = 2 * time.Second

// Waits estimates how long a case waits for timers: its holds, and the first time that its cluster comes up.
func Waits(c *scenario.Case) (d time.Duration) {
	up := time.Duration(0)
	for _, st := range c.Steps() {
		switch {
		case st.Actor == "hold", slices.Contains(st.Expect, "nothing"):
			d += limit(st)
		case slices.Contains(st.Expect, "cluster_state:ok"):
			up = writableDelay
		}
	}
	return d + up
}
