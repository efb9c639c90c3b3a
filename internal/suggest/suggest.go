// Package suggest suggests corrections for typos.
package suggest

import (
	"fmt"
	"slices"
	"strings"
)

// DidYouMean returns "did you mean x?" for the nearest of names, or "" when
// none is near.
func DidYouMean(got string, names []string) string {
	if near := Nearest(got, names, 1); len(near) > 0 {
		return fmt.Sprintf("did you mean %q?", near[0])
	}
	return ""
}

// Nearest returns up to limit names that are near got, the nearest first: a
// third of the letters may differ, or one name contains the other.
func Nearest(got string, names []string, limit int) []string {
	type scored struct {
		name string
		dist int
	}
	var list []scored
	low := strings.ToLower(got)
	for _, n := range names {
		ln := strings.ToLower(n)
		d := editDistance(low, ln)
		switch {
		case d <= max(1, len(low)/3):
			list = append(list, scored{n, d})
		case len(low) >= 3 && (strings.Contains(ln, low) || strings.Contains(low, ln) && len(ln) >= 3):
			list = append(list, scored{n, 100 + d})
		}
	}
	slices.SortStableFunc(list, func(a, b scored) int { return a.dist - b.dist })
	out := make([]string, 0, limit)
	for _, s := range list[:min(limit, len(list))] {
		out = append(out, s.name)
	}
	return out
}

// editDistance counts the insertions, deletions, substitutions and adjacent swaps that turn b into a.
func editDistance(a, b string) int {
	before, last := make([]int, len(b)+1), make([]int, len(b)+1) // the two rows above
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row := make([]int, len(b)+1)
		row[0] = i
		for j := 1; j <= len(b); j++ {
			replaced := last[j-1]
			if a[i-1] != b[j-1] {
				replaced++
			}
			row[j] = min(last[j]+1, row[j-1]+1, replaced)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before, last = last, row
	}
	return last[len(b)]
}
