package sweep

import (
	"math/rand/v2"
	"slices"
)

// Choice is a directive with a few possible values, called positions.
type Choice struct {
	Name      string
	Positions []string
	// Costly is set if the first position is preferred. Another is then chosen only if it covers more pairs.
	Costly bool
}

// coveringRows returns a pairwise covering array. Each row holds a position index for every choice, and every pair of positions of two choices
// occurs in some row. It uses the greedy AETG construction: a row begins with an uncovered pair, and each further choice takes the position
// that covers the most new pairs.
func coveringRows(r *rand.Rand, choices []Choice) (rows [][]int) {
	var positions [][2]int // {choice index, position index}
	first := make([]int, len(choices))
	for c, choice := range choices {
		first[c] = len(positions)
		for p := range choice.Positions {
			positions = append(positions, [2]int{c, p})
		}
	}
	n := len(positions)
	covered := make([]bool, n*n)
	for _, pair := range r.Perm(n * n) {
		a, b := positions[pair/n], positions[pair%n]
		if covered[pair] || a[0] == b[0] {
			continue
		}
		row := slices.Repeat([]int{-1}, len(choices))
		var taken []int
		take := func(c, p int) {
			for _, other := range taken {
				covered[(first[c]+p)*n+other], covered[other*n+first[c]+p] = true, true
			}
			row[c], taken = p, append(taken, first[c]+p)
		}
		take(a[0], a[1])
		take(b[0], b[1])
		for _, c := range r.Perm(len(choices)) {
			if row[c] >= 0 {
				continue
			}
			order := r.Perm(len(choices[c].Positions))
			if choices[c].Costly {
				slices.Sort(order)
			}
			gain := func(p int) int {
				return len(slices.DeleteFunc(slices.Clone(taken), func(other int) bool { return covered[(first[c]+p)*n+other] }))
			}
			take(c, slices.MaxFunc(order, func(p, q int) int { return gain(p) - gain(q) }))
		}
		rows = append(rows, row)
	}
	return rows
}
