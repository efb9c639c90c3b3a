package heapgoal

import (
	"runtime"
	"runtime/debug"
	"testing"
)

// The limit rises with what the program retains, and returns when that is gone.
func TestLimitFollowsTheLiveHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	await := func(reached func(limit int64) bool) {
		for !reached(debug.SetMemoryLimit(-1)) {
			runtime.GC()
		}
	}
	Set()
	if got := debug.SetMemoryLimit(-1); got != room {
		t.Fatalf("the limit begins at %d", got)
	}
	retained := make([]byte, room) // its pages are never touched
	await(func(limit int64) bool { return limit >= room+slack })
	runtime.KeepAlive(retained)
	await(func(limit int64) bool { return limit == room })
}
