package sim

import "github.com/slotdiff/slotdiff/node/cluster"

// data is a host's data plane: its replication offset and its master. Masters write at a constant rate, and a replica that can reach its
// master is up to date.
type data struct {
	offset     int64
	written    int64 // the virtual time up to which offset counts
	from       *host // its master; nil if it has none, or no host has that address
	follows    bool
	seen       cluster.Time // the local time of the last I/O with the master; 0 if there was none
	up         bool
	pauseUntil cluster.Time // the local time until which writes are paused
	stalled    int64        // the virtual time until which the stream is not read
	reported   cluster.Report
}

// writeRate is the number of bytes that a master's clients write in a millisecond.
const writeRate = 3

// catchUp brings the offset of a host up to date.
func (h *host) catchUp() {
	d, s := &h.data, h.sim
	defer func() { d.written = s.now }()
	if !d.follows {
		if h.clock.local(s.now) >= d.pauseUntil && h.core != nil && !h.core.Replica() {
			d.offset += (s.now - d.written) * writeRate
		}
		return
	}
	from := d.from
	d.up = from != nil && from != h && from.core != nil && !from.paused && !s.paths.apart(h.index, from.index)
	if !d.up {
		return
	}
	d.seen = h.clock.local(s.now)
	if s.now >= d.stalled {
		if !from.data.follows {
			from.catchUp()
		}
		d.offset = from.data.offset
		h.copyKeys(from)
	}
}

// report sends the core the state of the data plane, if that has changed.
func (h *host) report() {
	h.catchUp()
	r := cluster.Report{ReplOffset: h.data.offset, MasterLinkUp: h.data.up, MasterSeen: h.data.seen}
	if old := h.data.reported; r.ReplOffset != old.ReplOffset || r.MasterLinkUp != old.MasterLinkUp || r.MasterSeen != old.MasterSeen {
		h.data.reported = r
		h.step(r)
	}
}

func (h *host) performData(op cluster.DataOp) {
	h.catchUp()
	h.dataOp(op)
	switch op := op.(type) {
	case cluster.LeaveShard:
		h.data.offset = 0
	case cluster.Follow:
		h.data.follows, h.data.seen = true, 0
		h.data.from = h.sim.byClientAddr[addr{op.Host, op.Port}]
	case cluster.Unfollow:
		h.data.follows, h.data.from, h.data.up = false, nil, false
	case cluster.EmptyData:
		h.data.offset = 0
	case cluster.PauseWrites:
		h.data.pauseUntil = op.Until
	case cluster.ResumeWrites:
		h.data.pauseUntil = 0
	}
}
