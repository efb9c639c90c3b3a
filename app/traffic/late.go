package traffic

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// maxDelay is for how long after a change a packet with the sender's previous state is taken to be a late one from another link. It matters only if the
// epochs do not show which packet is older.
const maxDelay = 2 * time.Second

// sender follows what one node announces about itself. TCP keeps the order on a link, but a packet on one link can overtake an older one
// on another.
type sender struct {
	last  *Event // the latest packet that was not late
	links []flow // the links that have carried a packet with the same state as last

	// former is the last packet with the sender's previous state, and changed is when that state ended. former is nil before the first change.
	former  *Event
	changed time.Time
}

// advance takes the next packet of the sender. It reports false if the packet is older than the last one.
func (s *sender) advance(e *Event) bool {
	if s.last != nil && s.isLate(e) {
		return false
	}
	if s.last != nil && !sameState(s.last.Packet, e.Packet) {
		s.former, s.changed, s.links = s.last, e.At, nil
	}
	if link := flowOf(&e.Message); !slices.Contains(s.links, link) {
		s.links = append(s.links, link)
	}
	s.last = e
	return true
}

func (s *sender) isLate(e *Event) bool {
	p, last := e.Packet, s.last.Packet
	switch {
	case p.CurrentEpoch != last.CurrentEpoch:
		return p.CurrentEpoch < last.CurrentEpoch
	case slices.Contains(s.links, flowOf(&e.Message)):
		return false
	case last.ReplicaOf.IsZero() && !last.Slots.Empty() && p.ConfigEpoch < last.ConfigEpoch: // a master with slots never lowers its config epoch
		return true
	}
	return s.former != nil && sameState(s.former.Packet, p) && e.At.Sub(s.changed) < maxDelay
}

func sameState(a, b *bus.Packet) bool {
	return a.ReplicaOf == b.ReplicaOf && a.ConfigEpoch == b.ConfigEpoch && a.Slots == b.Slots && a.State == b.State
}
