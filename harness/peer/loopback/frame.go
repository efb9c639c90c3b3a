package loopback

import (
	"fmt"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Frame returns an error if a cluster-bus packet names a forbidden address, either the sender's or one in its gossip. It does not matter
// whether the receiver would accept the packet, because servers differ in that. Frame allocates only on an error.
func (g Guard) Frame(frame []byte) error {
	for i, ip := range bus.Addresses(frame) {
		if !g.Host(ip) {
			if i == bus.OfSender {
				return g.check("packet header", ip)
			}
			return g.check(fmt.Sprintf("packet gossip entry %d", i), ip)
		}
	}
	return g.framePorts(frame)
}

// reach is the length of the packet prefix that can hold addresses.
const reach = bus.HeaderLen + 0xffff*bus.GossipLen

// Stream frames the bytes of one bus link as a receiver of any dialect does: a packet may arrive in pieces, and a truncated one is
// completed by whatever is sent next. The zero value is a new link.
type Stream struct {
	part  []byte // the incomplete packet, up to reach bytes
	sized bool   // its length is known
	left  int    // its missing bytes, if it is sized
	dead  bool   // the receiver reads no further
}

// Next returns an error if b completes a packet that [Guard.Frame] rejects. In that case b must not be sent.
func (s *Stream) Next(g Guard, b []byte) error {
	for len(b) > 0 && !s.dead {
		if len(s.part) == 0 {
			if frame, rest, _ := bus.CutAnyFrame(b); len(frame) > 0 {
				if err := g.Frame(frame); err != nil {
					return err
				}
				b = rest
				continue
			}
		}
		if b = s.gather(b); s.left > 0 || !s.sized || s.dead {
			continue
		}
		if err := g.Frame(s.part); err != nil {
			return err
		}
		s.part, s.sized = s.part[:0], false
	}
	return nil
}

// gather consumes the part of b that belongs to the incomplete packet, and returns the rest.
func (s *Stream) gather(b []byte) []byte {
	if !s.sized {
		s.part, b = append(s.part, b[0]), b[1:]
		size, err := bus.AnyFrameLen(s.part)
		s.sized, s.dead = size > 0, err != nil
		s.left = max(0, size-len(s.part))
		return b
	}
	n := min(len(b), s.left)
	s.left -= n
	s.part = append(s.part, b[:min(n, max(0, reach-len(s.part)))]...)
	return b[n:]
}
