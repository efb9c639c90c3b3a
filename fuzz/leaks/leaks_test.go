package leaks

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// A core and a complete node survive garbage without leaking.
func TestFlat(t *testing.T) {
	longtest.Slow(t)
	for socket, samples := range map[bool]uint64{false: 5, true: 2} {
		var progress strings.Builder
		e := &Engine{Packets: samples * leastInterval, Progress: &progress, Socket: socket}
		stats, found, err := e.Episode(t.Context(), 1)
		if err != nil || found != nil || stats.Packets != e.Packets || strings.Count(progress.String(), "\n") != int(samples) {
			t.Errorf("socket %t: %d packets, %d findings, %v:\n%s", socket, stats.Packets, len(found), err, &progress)
		}
	}
}

// A leak is reported.
func TestGrowthIsNoticed(t *testing.T) {
	level := sample{Heap: 5 << 20, Goroutines: 10, Files: 9}
	for want, last := range map[string]sample{
		"heap":       {Heap: 9 << 20, Goroutines: 10, Files: 9},
		"goroutines": {Heap: 5 << 20, Goroutines: 100, Files: 9},
		"files":      {Heap: 5 << 20, Goroutines: 10, Files: 90},
	} {
		if err := flat([]sample{level, last}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	if err := flat([]sample{level, level}); err != nil {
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
	if _, err := (&Engine{Packets: leastInterval}).overSocket(ctx, 1); !errors.Is(err, context.Canceled) || dials > 1 {
		t.Errorf("%v after %d attempts to connect", err, dials)
	}
}
