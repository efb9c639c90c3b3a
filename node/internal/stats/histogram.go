package stats

import (
	"math/bits"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Range and precision of a command's latencies, in nanoseconds (server.h:LATENCY_HISTOGRAM_MIN_VALUE and following).
const (
	leastLatency, mostLatency = 1, 1_000_000_000
	latencyDigits             = 2
	precisionBits             = 8 // a bucket's values share their highest bits: enough to count to 2 * 10^latencyDigits
)

// LATENCY HISTOGRAM has a level for each power of two, from about a microsecond to mostLatency.
const firstLevelBits, lastLevelBits = 10, 30

// latencies are the durations of a command's calls.
type latencies struct {
	fine *hdrhistogram.Histogram
	// levels has the sums of the buckets of fine that LATENCY HISTOGRAM shows, which saves it a walk over thousands of them.
	levels [lastLevelBits - firstLevelBits + 1]int64
}

func newLatencies() *latencies {
	return &latencies{fine: hdrhistogram.New(leastLatency, mostLatency, latencyDigits)}
}

func (l *latencies) record(nanos int64) {
	nanos = min(max(nanos, leastLatency), mostLatency)
	_ = l.fine.RecordValue(nanos) // it is in range
	bucketStart := nanos &^ (bucketSize(nanos) - 1)
	l.levels[max(bits.Len64(uint64(bucketStart-1))-firstLevelBits, 0)]++
}

// bucketSize returns how many values share the bucket of v.
func bucketSize(v int64) int64 { return 1 << max(bits.Len64(uint64(v))-precisionBits, 0) }

// levelEnd returns the highest value of a level, which ends with the bucket of its power of two.
func levelEnd(level int) int64 {
	power := int64(1) << (firstLevelBits + level)
	return power + bucketSize(power) - 1
}
