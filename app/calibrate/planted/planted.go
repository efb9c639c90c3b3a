// Package planted selects among the faults in a build. The node imports it only after app/calibrate/faults has patched its
// source.
package planted

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Env is the environment variable that chooses the faults of a process: their numbers, separated by commas.
const Env = "SLOTNODE_FAULT"

// Choose returns the environment that selects faults by their numbers. No two of them may change the same function.
func Choose(numbers ...int) []string {
	words := make([]string, len(numbers))
	for i, n := range numbers {
		words[i] = strconv.Itoa(n)
	}
	return []string{Env + "=" + strings.Join(words, ",")}
}

// Chosen is the number of this process's first fault, or 0 for none. It may only be changed while no node is running.
var Chosen, others = parse(os.Getenv(Env))

// parse reads the value of Env. A value that is not a list of numbers selects no fault.
func parse(list string) (first int, rest []int) {
	var numbers []int
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(word)
		if err != nil {
			return 0, nil
		}
		numbers = append(numbers, n)
	}
	return numbers[0], numbers[1:]
}

// Among returns the selected fault among those that change one function, or a number that is none of them. It panics if two are selected,
// because each has its own copy of the function and only one copy can run.
func Among(numbers ...int) int {
	if len(others) == 0 {
		return Chosen
	}
	found := 0
	for _, n := range numbers {
		if n != Chosen && !slices.Contains(others, n) {
			continue
		}
		if found != 0 {
			panic(fmt.Sprintf("%s: faults %d and %d change the same function; select only one of them", Env, found, n))
		}
		found = n
	}
	return found
}
