package server

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
)

// gcTuner adjusts GOGC to the size of the live heap. A small heap may grow to several times its size between collections, or a busy node
// would do little but collect. A large heap may not, or the process would use far more memory than its data needs.
type gcTuner struct {
	enabled bool // the node has the process to itself and GOGC is not set
	percent int
	next    int64 // when to check again, in ms
}

const (
	gcHeadroom                 = 64 << 20 // bytes of garbage to allow, within the bounds below
	minGCPercent, maxGCPercent = 50, 400  // percent of the live heap
	gcTuneInterval             = 1000     // ms
)

func newGCTuner(alone bool) gcTuner {
	return gcTuner{enabled: alone && os.Getenv("GOGC") == ""}
}

// tick adjusts GOGC, at most once per gcTuneInterval.
func (c *gcTuner) tick(now int64) {
	if !c.enabled || now < c.next {
		return
	}
	c.next = now + gcTuneInterval
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	if p := gcPercent(live[0].Value.Uint64()); p > c.percent*5/4 || p < c.percent*4/5 {
		c.percent = p
		debug.SetGCPercent(p) // briefly stops the world
	}
}

// gcPercent returns the GOGC value for a live heap of the given size in bytes.
func gcPercent(live uint64) int {
	return int(min(max(100*gcHeadroom/max(live, 1), minGCPercent), maxGCPercent))
}
