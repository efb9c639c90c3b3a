package contracttest

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// donor is the source of a migration. It owns all slots.
type donor struct{}

func (donor) ID() bus.ID                                { return bus.IDFrom(meshID(1)) }
func (donor) Replica() bool                             { return false }
func (s donor) Owner(uint16) bus.ID                     { return s.ID() }
func (donor) Resharding() bool                          { return false }
func (donor) Master(bus.ID) bool                        { return true }
func (donor) Knows(bus.ID) bool                         { return true }
func (donor) Addr(bus.ID) (string, int)                 { return "127.0.0.1", 7000 }
func (donor) Keys(*slot.Set) int                        { return 0 }
func (donor) Paused() bool                              { return false }
func (donor) DiskFails() bool                           { return false }
func (donor) Tracked() bool                             { return false }
func (donor) Written(asm.Client) (taken, waiting int64) { return 0, 0 }
func (donor) Settings() asm.Settings {
	return asm.Settings{MaxLag: 100, PauseTimeout: 10_000, DrainTimeout: 60_000, MaxArchived: 4, Timeout: 60_000}
}

// U011: a cross-slot write cancels the migration of a master that is streaming its writes, but only in beforeSleep; nothing more is sent
// until then. Otherwise every write to the migrating slots is sent, in order, and no other.
func crossSlotWritesEndAMigration(x *trial) {
	const main, snapshot = asm.Client(1), asm.Client(2)
	m := asm.New(donor{}, x)
	var moved slot.Set
	lo := x.IntN(slot.Count)
	moved.AddRange(uint16(lo), uint16(min(slot.Count-1, lo+x.IntN(100))))
	id := strings.Repeat("f", bus.IDLen)
	now := int64(1000)
	x.must(m.Sync(now, main, bus.IDFrom(meshID(2)), id, &moved) == "", "the migration does not begin")
	x.must(m.OpenSnapshot(now, snapshot, id) == "", "its snapshot does not begin")
	m.Effects()
	var sent, want []string
	dropped, resumed := map[asm.Client]bool{}, false
	take := func() {
		for _, e := range m.Effects() {
			switch e := e.(type) {
			case asm.Write:
				sent = append(sent, string(e.Bytes))
			case asm.Drop:
				dropped[e.Client] = true
			case asm.ResumeWrites:
				resumed = true
			}
		}
	}
	torn, fed := false, 0
	for range 40 {
		now += int64(x.IntN(50))
		feeds := m.Feeds()
		switch x.IntN(12) {
		case 0:
			m.SnapshotSent(now, snapshot, true)
			x.given("the snapshot was sent")
		case 1:
			applied := int64(x.IntN(fed + 1))
			m.Ack(now, main, "streaming-buffer", applied)
			x.given("the destination has %d bytes", applied)
		case 2:
			m.Tick(now)
			x.given("tick")
		case 3:
			m.BeforeSleep(now)
			x.given("sleep")
			take()
			if torn {
				t := m.Find(id)
				x.got("%s: %s", t.State, t.Error)
				x.must(t.State == asm.Canceled && strings.Contains(t.Error, "propagating cross slot command"), "the task is %s: %s", t.State, t.Error)
				x.must(m.Active() == 0 && dropped[main] && dropped[snapshot] && resumed, "it goes on: dropped %v, writes resumed %v", dropped, resumed)
				x.must(fmt.Sprint(sent) == fmt.Sprint(want), "sent %q, want %q", sent, want)
				return
			}
		case 4:
			if x.IntN(3) > 0 {
				continue
			}
			m.Feed(asm.CrossSlot, []byte("torn"))
			x.given("a write of several slots, taken: %v", feeds)
			torn = torn || feeds
		default:
			s := uint16(lo)
			if x.IntN(3) == 0 {
				s = uint16(x.IntN(slot.Count))
			}
			text := fmt.Sprintf("write %d of %d;", fed, s)
			m.Feed(int(s), []byte(text))
			x.given("%s taken: %v", text, feeds)
			if feeds && !torn && moved.Has(s) {
				want = append(want, text)
				fed += len(text)
			}
		}
		take()
		if t := m.Find(id); torn {
			x.must(t.State != asm.Canceled, "it ends while commands run")
		}
		x.must(fmt.Sprint(sent) == fmt.Sprint(want), "sent %q, want %q", sent, want)
	}
	x.got("%d writes", len(sent))
}
