// Package plural puts a count before a noun, for text that people read.
package plural

import "fmt"

// Of returns "1 case" or "2 cases". It suits only nouns whose plural adds an s.
func Of[N ~int | ~int64 | ~uint64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
