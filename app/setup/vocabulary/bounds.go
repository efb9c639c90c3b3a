package vocabulary

import (
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	wholeNumber = lazyre.New(`^-?\d+$`)
	between     = lazyre.New(`between (-?\d+) and (\d+)`)
)

// boundsOf returns the smallest and the largest value of each numeric directive that is safe to set. listed is the reply to CONFIG GET *.
//
// A server names both bounds when it refuses a value that is out of range: "argument must be between 1 and 64". The value must parse first, so boundsOf
// tries two: the smallest int64, which parses as an integer, and the largest uint64, which parses as a memory size. If neither reply names the bounds and
// the server accepts the largest uint64, the range is taken to be from 0 to that value. The directive is then set back to its original value.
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
