package vocabulary

import (
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	wholeNumber = lazyre.New(`^-?\d+$`)
	between     = lazyre.New(`between (-?\d+) and (\d+)`)
)

// boundsOf returns the smallest and the largest value of each numeric directive. A server names them when it refuses a value beyond them.
// One of the two that it is asked for parses as a number, and the other as a size. If it takes the latter, that is the largest.
func boundsOf(do session, listed resp.Value) map[string][]string {
	const leastSigned, mostUnsigned = "-9223372036854775808", "18446744073709551615"
	bounds, values := map[string][]string{}, members(listed)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !plainName.MatchString(name) || !wholeNumber.Match(values[name].Str) || matrix.Directive(name).Held != "" {
			continue
		}
		set := func(value string) []string { return []string{"CONFIG", "SET", name, value} }
		replies := do(set(leastSigned), set(mostUnsigned), set(string(values[name].Str)))
		if m := between.FindStringSubmatch(string(replies[0].Str) + "\n" + string(replies[1].Str)); m != nil {
			bounds[name] = m[1:]
		} else if string(replies[1].Str) == "OK" {
			bounds[name] = []string{"0", mostUnsigned}
		}
	}
	return bounds
}
