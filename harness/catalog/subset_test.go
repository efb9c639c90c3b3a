package catalog

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Shards are disjoint and complete, whatever is selected in whatever order, and the long cases are spread over them.
func TestShardsOfCases(t *testing.T) {
	all, _, err := Select(nil, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		list := slices.Clone(all)
		rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
		list = list[:rng.IntN(len(list)+1)]
		shuffled := slices.Clone(list)
		rng.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })

		n := 1 + rng.IntN(12)
		count := map[string]int{}
		var parts [][]*scenario.Case
		for i := range n {
			part := Shard(list, uint64(i), uint64(n))
			if !slices.Equal(names(part), names(Shard(shuffled, uint64(i), uint64(n)))) {
				t.Fatalf("shard %d of %d depends on the order of the cases", i, n)
			}
			for _, c := range part {
				count[c.Name()]++
			}
			parts = append(parts, part)
		}
		for _, c := range list {
			if count[c.Name()] != 1 {
				t.Fatalf("%s is in %d of %d shards", c.Name(), count[c.Name()], n)
			}
		}
		if len(count) != len(list) {
			t.Fatalf("the shards have %d cases, not %d", len(count), len(list))
		}
		balanced(t, list, parts)
	}
}

// balanced wants each shard to have as many of the longest cases as the others, or one more or less.
func balanced(t *testing.T, list []*scenario.Case, parts [][]*scenario.Case) {
	t.Helper()
	order := suite.LongestFirst(list)
	for _, k := range []int{len(order) / 50, len(order) / 10, len(order) / 2, len(order)} {
		if k == 0 {
			continue
		}
		shortest := list[order[k-1]].Deadline() // of the k longest
		least, most := len(list), 0
		for _, part := range parts {
			n := 0
			for _, c := range part {
				if c.Deadline() >= shortest {
					n++
				}
			}
			least, most = min(least, n), max(most, n)
		}
		if most-least > 1 {
			t.Fatalf("of the cases that may take %s, one of %d shards has %d, another %d", shortest, len(parts), least, most)
		}
	}
}

func names(list []*scenario.Case) []string {
	var out []string
	for _, c := range list {
		out = append(out, c.Name())
	}
	slices.Sort(out)
	return out
}
