package stream

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// TreeNodes agrees with a count that descends the tree.
func TestTreeNodes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var ids []ID
		for range 1 + r.IntN(30) {
			ids = append(ids, ID{r.Uint64() & 0x0100000001000101, r.Uint64() & 0x0101000000000103})
		}
		slices.SortFunc(ids, ID.Compare)
		var s Stream
		var keys [][]byte
		for _, id := range slices.Compact(ids) {
			s.nodes, keys = append(s.nodes, &node{id: id}), append(keys, id.Bytes())
		}
		if got, want := s.TreeNodes(), treeNodes(keys, 0); got != want {
			t.Fatalf("%v: %d nodes, want %d", ids, got, want)
		}
	}
}

// treeNodes counts the nodes for sorted keys that are equal before byte from: one for their common prefix, one where they branch, and one
// for the end of each.
func treeNodes(keys [][]byte, from int) int {
	first, last := keys[0], keys[len(keys)-1]
	at := from
	for at < len(first) && first[at] == last[at] {
		at++
	}
	n := 1 // the branch node, or the end of the only key
	if at > from {
		n++
	}
	if len(keys) == 1 {
		return n
	}
	for len(keys) > 0 {
		same := 1
		for same < len(keys) && keys[same][at] == keys[0][at] {
			same++
		}
		n += treeNodes(keys[:same], at+1)
		keys = keys[same:]
	}
	return n
}
