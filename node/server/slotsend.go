package server

import (
	"net"
	"time"
)

// slotBuffer is how many bytes of a slot snapshot are written at a time.
const slotBuffer = 256 << 10

// writeSlots writes the keys of a slot snapshot as commands. It fails if a write makes no progress within the timeout.
func (s *server) writeSlots(nc net.Conn, sn *snapshotSend) error {
	b := sn.slots.Head
	flush := func() error {
		if err := nc.SetWriteDeadline(time.Now().Add(sn.timeout)); err != nil {
			return err
		}
		_, err := nc.Write(b)
		b = b[:0]
		return err
	}
	for {
		batch, err := s.requestKeys(sn.snap)
		if err != nil {
			return err
		}
		if len(batch) == 0 {
			b = sn.slots.AppendEnd(b)
			return flush()
		}
		for _, sk := range batch {
			b = sn.slots.AppendSlot(b, sk.slot, sk.keys)
			for _, o := range sk.keys {
				b = sn.slots.AppendKey(b, o)
				if sn.slots.Delay > 0 || len(b) >= slotBuffer {
					if err := flush(); err != nil {
						return err
					}
				}
				if sn.slots.Delay > 0 {
					sn.snap.wroteKey()
				}
			}
		}
	}
}

func (s *server) handleSlotsSent(c *conn, sn *snapshotSend, err error) {
	s.slotWriters--
	sn.snap.keys.Close()
	delete(s.sending, c.client) // the client may have disconnected, even after the last key; the task still needs the result
	if err != nil {
		s.log.warning("Sending slots to %s failed: %v", c.client.Peer, err)
	} else {
		s.log.notice("Streamed slots snapshot transfer succeeded")
	}
	s.engine.SlotsSent(c.client, err == nil)
}
