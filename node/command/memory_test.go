// The race detector makes slices.Grow allocate twice.

//go:build !race

package command

import (
	"strconv"
	"strings"
	"testing"
)

// Writing a small value allocates only what the key keeps: its object, and for a collection its name and its page. Garbage would stay
// resident until the next collection.
func TestSmallValuesLeaveNoGarbage(t *testing.T) {
	for command, want := range map[string]float64{
		"SET key 0123456789":                     1,
		"RPUSH key m1 m2 m3 m4 m5":               3,
		"SADD key 11 12 13 14 15":                3,
		"SADD key m1 m2 m3 m4 m5":                3,
		"HSET key f1 v1 f2 v2 f3 v3 f4 v4 f5 v5": 3,
		"ZADD key 11 m1 12 m2 13 m3 14 m4 15 m5": 3,
	} {
		r := newRig(t)
		c, argv, keys := r.client("a"), bytesOf(strings.Fields(command)), int64(0)
		got := testing.AllocsPerRun(1000, func() {
			keys++
			argv[1] = strconv.AppendInt(append(argv[1][:0], "{b}"...), keys, 10)
			c.Out = c.Out[:0]
			r.e.Execute(c, argv)
		})
		if int64(r.e.DB.Len()) != keys || got > want {
			t.Errorf("%s: %d of %d keys written, with %v allocations each, want %v", command, r.e.DB.Len(), keys, got, want)
		}
	}
}
