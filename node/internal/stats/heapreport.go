package stats

// reports is what [Heap.Report] remembers between calls.
type reports struct {
	dataset  dataset // at the last count of the keys
	keyBytes int64
	// collections is the number of the runtime's collections at the last estimate of the overhead.
	collections uint64
}

// dataset identifies a state of the keyspace. The count of changes is not enough, because a save resets it.
type dataset struct {
	changes int64
	keys    int
}

const (
	// fewKeys is the number of keys up to which the heap may be mostly garbage, and the keys are counted in a few microseconds.
	fewKeys = 500
	// emptyHeap is about the live size of a node that has just started, in bytes.
	emptyHeap = 768 << 10
)

// Report returns used_memory, and whether that is a new value of [Heap.Live]. It never collects garbage. changes is the count of changes
// since the last save.
//
// The figure normally includes garbage, up to maxmemory. But tests read it from a nearly empty node and set maxmemory slightly above it. For
// that limit to behave as in Redis, such a node adds up its keys and clients, and whatever else the last collection found.
func (h *Heap) Report(changes int64) (used int64, counted bool) {
	used = int64(UsedMemory())
	switch {
	case !h.CheapToCollect():
		return used, false
	case h.DB.Len() <= fewKeys:
		h.count(dataset{changes, h.DB.Len()})
		h.Live = min(h.Live, used)
		return h.Live, true
	case h.Settings.MaxMemory > 0 && used > h.Settings.MaxMemory && h.measured == h.Clock.Now:
		return h.Live, false
	}
	return used, false
}

// count updates Live and Exempt without a collection.
func (h *Heap) count(now dataset) {
	if now != h.reports.dataset {
		h.reports.dataset, h.reports.keyBytes = now, h.keyBytes()
	}
	h.Exempt = h.Clients.ReplicaOutput()
	data := h.reports.keyBytes + h.clientBytes() + h.Exempt
	unlimited := h.Settings.MaxMemory == 0
	if n := readMetric(collections); h.overhead == 0 || unlimited && n != h.reports.collections {
		h.reports.collections = n
		found := max(int64(readMetric(heapLive))-data, emptyHeap) // the data may be newer than the collection
		// A small rise is working buffers, or keys that have been deleted since.
		if h.overhead == 0 || found < h.overhead || found > h.overhead+workingRoom {
			h.overhead = found
		}
	}
	if unlimited {
		h.excess = 0
	}
	h.Live = data + h.overhead + h.excess
}
