package stats

import "github.com/slotdiff/slotdiff/node/internal/clock"

// reports is what [Heap.Report] remembers of its collections.
type reports struct {
	dataset dataset    // at the last one
	paid    clock.Mono // when the pauses for all of them will have passed
}

// dataset identifies a state of the keyspace. The count of changes is not enough, because a save resets it.
type dataset struct {
	changes int64
	keys    int
}

const (
	// fewKeys is the number of keys up to which the heap may be mostly garbage, and is collected in a few milliseconds.
	fewKeys = 500
	// reportPause is the pause that a collection for a report costs, as a multiple of its duration.
	reportPause = 100
	// reportCredit is how many ms of such pauses may be outstanding, so that the few reports of a test are all exact.
	reportCredit = 10_000
)

// Report returns used_memory, and whether it has collected garbage for that. changes is the count of changes since the last save.
//
// The figure normally includes garbage, up to maxmemory. But tests read it from a nearly empty node and set maxmemory slightly above it. For
// that limit to behave as in Redis, such a node collects first.
func (h *Heap) Report(changes int64) (used int64, collected bool) {
	if now := (dataset{changes, h.DB.Len()}); h.reportCollects(now) {
		h.Collect()
		h.reports = reports{now, max(h.reports.paid, h.Clock.Mono) + clock.Mono(h.took*reportPause/1000)}
		return h.Live, true
	}
	if limit := h.Settings.MaxMemory; limit > 0 && h.CheapToCollect() {
		return h.Measure(limit), false
	}
	return int64(UsedMemory()), false
}

func (h *Heap) reportCollects(now dataset) bool {
	switch {
	case now.keys > fewKeys:
		return false
	case h.reports.paid != 0 && now == h.reports.dataset:
		return false
	case h.reports.paid.Sub(h.Clock.Mono) > reportCredit:
		return false
	}
	return h.CheapToCollect()
}
