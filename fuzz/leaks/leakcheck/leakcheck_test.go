package leakcheck

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A core and a complete node survive garbage without leaking.
func TestFlat(t *testing.T) {
	longtest.Slow(t)
	for _, c := range []struct {
		name   string
		run    func(context.Context, Options) ([]Sample, error)
		resets int
	}{{"in process", InProcess, 5}, {"socket", Socket, 2}} {
		samples, err := c.run(t.Context(), Options{Seed: 1, Packets: uint64(c.resets) * packetsPerReset, Every: packetsPerReset})
		if err == nil {
			err = Flat(samples)
		}
		if err != nil || len(samples) != c.resets || samples[c.resets-1].Packets != uint64(c.resets)*packetsPerReset {
			t.Errorf("%s: %v: %v", c.name, samples, err)
		}
	}
}

// The source has every packet type, and its mutants reach every action.
func TestSource(t *testing.T) {
	src, err := newSource(1)
	if err != nil {
		t.Fatal(err)
	}
	types := map[bus.Type]int{}
	for _, f := range src.frames {
		if v := bus.Check(f); v.Action != bus.Accept {
			t.Fatalf("a packet is not legal: %v", v.Rule)
		}
		types[bus.Type(f[13])]++
	}
	for typ := range bus.Type(bus.TypeCount) {
		if types[typ] == 0 {
			t.Errorf("no packet is a %s", typ)
		}
	}
	verdicts := map[bus.Action]int{}
	const most = 10_000
	for range most {
		f, bad := src.next(nil)
		v := bus.Check(f)
		if verdicts[v.Action]++; bad != (v.Action == bus.CloseLink) {
			t.Fatalf("a packet is %v, and ends the connection: %v", v.Rule, bad)
		}
	}
	if verdicts[bus.CloseLink] == 0 || verdicts[bus.Ignore] < most/20 || verdicts[bus.Accept] < most/4 {
		t.Errorf("verdicts %v", verdicts)
	}
}

// A leak is reported.
func TestGrowthIsNoticed(t *testing.T) {
	flat := Sample{Heap: 5 << 20, Goroutines: 10, Files: 9}
	for want, last := range map[string]Sample{
		"heap":       {Heap: 9 << 20, Goroutines: 10, Files: 9},
		"goroutines": {Heap: 5 << 20, Goroutines: 100, Files: 9},
		"files":      {Heap: 5 << 20, Goroutines: 10, Files: 90},
	} {
		if err := Flat([]Sample{flat, last}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	if err := Flat([]Sample{flat, flat}); err != nil {
		t.Error(err)
	}
}

// An interrupted check does not wait for the node that the interruption has ended.
func TestInterrupt(t *testing.T) {
	longtest.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	dials := 0
	ctx = transport.WithDialer(ctx, func(netip.AddrPort) (net.Conn, error) {
		dials++
		return nil, context.Canceled
	})
	if _, err := Socket(ctx, Options{Packets: packetsPerReset}); !errors.Is(err, context.Canceled) || dials > 1 {
		t.Errorf("%v after %d attempts to connect", err, dials)
	}
}
