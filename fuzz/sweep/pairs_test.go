package sweep

import (
	"math/rand/v2"
	"testing"
)

func TestCoveringRows(t *testing.T) {
	var choices []Choice
	pairs, positions := 0, 0
	for i := range 60 {
		n := max(2, 8-2*i)
		choices = append(choices, Choice{Positions: make([]string, n)})
		pairs, positions = pairs+n*positions, positions+n
	}
	rows, seen := coveringRows(rand.New(rand.NewPCG(1, 1)), choices), map[[4]int]bool{}
	for _, row := range rows {
		for i := range row {
			for j := range i {
				seen[[4]int{i, row[i], j, row[j]}] = true
			}
		}
	}
	if least := 8 * 6; len(seen) != pairs || len(rows) > least*5/4 {
		t.Errorf("%d rows have %d of %d pairs; %d rows are needed", len(rows), len(seen), pairs, least)
	}
}
