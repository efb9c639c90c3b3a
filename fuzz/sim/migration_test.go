package sim

import (
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/node/asm"
)

// These are the states that a process can be in, by its role in the migration.
var (
	importing = []asm.State{
		asm.Connecting, asm.AuthReply, asm.HandshakeReply, asm.SyncSlotsReply, asm.InitSnapshotChannel, asm.AccumulateBuffer,
		asm.StreamingBuffer, asm.WaitStreamEOF, asm.Completed,
	}
	migrating = []asm.State{
		asm.WaitSnapshotChannel, asm.SendSnapshotAndStream, asm.SendStream, asm.Handoff, asm.StreamEOF, asm.Completed,
	}
)

// After any fault on either side of a migration, in any state, the slots have one owner that holds every acknowledged write.
func TestImportFaultsInEveryState(t *testing.T) {
	const source, dest = 1, 0
	for _, side := range []struct {
		host   Host
		states []asm.State
	}{{dest, importing}, {source, migrating}} {
		faults := []Op{
			&Kill{side.host}, &Crash{Host: side.host}, &Pause{side.host, 3000}, &Pause{side.host, 15_000}, &Split{Hosts{side.host}},
			&Cut{source, dest}, &Cut{dest, source}, &Skew{side.host, 3_600_000, 1000}, &Skew{side.host, 0, 300},
			&Crash{Host: side.host, Point: BeforePersist}, &Crash{Host: side.host, Point: AfterPersist},
			&Crash{Host: side.host, Point: AfterSends, Sends: 1},
		}
		for _, state := range side.states {
			for _, fault := range faults {
				t.Run(fmt.Sprintf("%s %s", state, FormatOp(fault)), func(t *testing.T) {
					faultAt(t, side.host, state, fault, &Import{Lo: 6000, Hi: 6100, To: dest})
				})
			}
		}
	}
}

// faultAt injects a fault when a host reaches a state, and heals everything a little later.
func faultAt(t *testing.T, at Host, state asm.State, fault Op, begin *Import) {
	s, err := New(Setup{Seed: 1, Nodes: 3, Masters: 3, Timeout: 1000}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	s.written = []uint16{uint16(begin.Lo)} // clients write from the beginning
	s.full = state == asm.Handoff          // a source leaves that state once its output is written
	reached := false
	s.watch = func(h *host) {
		if list := h.migrator.m.Tasks(); !reached && h.index == int(at) && len(list) > 0 && list[0].State == state {
			reached = true
			s.call(0, func() {
				fault.apply(s)
				s.full = false
			})
		}
	}
	for _, ev := range []Event{
		{5000, begin}, {20_000, &Heal{}}, {0, &StartAll{}}, {0, &Converge{120_000}},
	} {
		if err = s.Advance(ev.After); err == nil {
			err = s.Apply(ev.Op)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if !reached {
		t.Fatal("the state is never reached")
	}
	if n := len(s.acked[uint16(begin.Lo)]); n < 30 {
		t.Errorf("only %d writes were made", n)
	}
}

// The crash breaks the move off, which leaves slots of n1 open. n1 then rightly refuses every import.
func TestImportFromASourceWithAnOpenSlotIsNoFailure(t *testing.T) {
	s, err := New(Setup{Seed: 1, Nodes: 3, Masters: 3, Timeout: 1000}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, op := range []Op{
		&Crash{Host: 2, Point: BeforePersist}, &Move{Lo: 6239, Hi: 6279, To: 2}, &Import{Lo: 9034, Hi: 9094, To: 0}, &Converge{120_000},
	} {
		if err := s.Apply(op); err != nil {
			t.Fatal(err)
		}
	}
	if !s.awaitsOperator(s.hosts[0].migrator.m) {
		t.Error("the import has not been refused")
	}
}
