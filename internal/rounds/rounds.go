// Package rounds is the loop of every benchmark. It measures two things in turn, again and again, so that other load on the machine slows
// both alike. What is measured, and in which unit, is up to its callers.
package rounds

import (
	"cmp"
	"context"
	"math"
	"slices"
)

// Pair is two things that are compared.
type Pair[T any] struct {
	// Measure measures side 0 or 1 once. Rounds count from 0.
	Measure func(round, side int) (T, error)
	// Ordered makes side 0 go first in every round, for a side 1 that depends on it. Otherwise the sides take turns going first.
	Ordered bool
}

// Run measures both sides of every pair in each of n rounds. It returns the measurements by pair, round and side.
func Run[T any](ctx context.Context, n int, pairs ...Pair[T]) ([][][2]T, error) {
	out := make([][][2]T, len(pairs))
	for round := range n {
		for i, p := range pairs {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			first := round % 2
			if p.Ordered {
				first = 0
			}
			var both [2]T
			for _, side := range []int{first, 1 - first} {
				var err error
				if both[side], err = p.Measure(round, side); err != nil {
					return nil, err
				}
			}
			out[i] = append(out[i], both)
		}
	}
	return out, nil
}

// Median returns the median of one figure of a list that is not empty. Of two middle values it is the greater, so it is always one that
// was measured.
func Median[R any, F cmp.Ordered](list []R, figure func(R) F) F {
	return sorted(list, figure)[len(list)/2]
}

// Interval returns the 95 % confidence interval of the median, from the binomial distribution.
func Interval[R any, F cmp.Ordered](list []R, figure func(R) F) (low, high F) {
	values, n := sorted(list, figure), float64(len(list))
	k := max(int(math.Floor((n-1.96*math.Sqrt(n))/2)), 0)
	return values[k], values[len(values)-1-k]
}

func sorted[R any, F cmp.Ordered](list []R, figure func(R) F) []F {
	values := make([]F, len(list))
	for i, r := range list {
		values[i] = figure(r)
	}
	slices.Sort(values)
	return values
}
