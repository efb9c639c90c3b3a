package clock

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// running returns the time without standstills. Only the difference of two such times has a meaning.
func (t Time) running() time.Time {
	if t.IsVirtual() {
		return t.virtual.Now()
	}
	now, stood := standstills.read()
	return now.Add(-stood)
}

// Stopwatch measures the own time of some servers: the time in which they sleep or run, but not that in which they are ready to run and have no
// processor. Of several servers, the one that was held up most counts. A stopwatch without servers leaves out only standstills.
type Stopwatch struct {
	on      Time
	began   time.Time
	servers []mark
}

// mark is what the meter of a server showed when a stopwatch began to watch that server.
type mark struct {
	meter *Meter
	reading
}

const (
	// fresh is the age of a reading that decides something.
	fresh = look / 2
	// recent and stale are the greatest ages of the readings from which [StartOnCluster] and a [Deadline] start. Reading a meter costs more than a
	// request, so requests share a reading. A server may therefore be credited with a hold-up from shortly before the start.
	recent = 250 * time.Millisecond
	stale  = 2 * time.Second
)

// Start starts a stopwatch without servers.
func (t Time) Start() Stopwatch { return Stopwatch{on: t, began: t.running()} }

// Start is [Time.Start] in real time.
func Start() Stopwatch { return Time{}.Start() }

// StartOnCluster starts a stopwatch on several servers and on slotdiff, whose puppets, relays and clients take part in their work.
func StartOnCluster(ctx context.Context, servers ...netip.AddrPort) Stopwatch {
	return Of(ctx).Start().watching(withSelf(metersAt(ctx, servers...)), recent)
}

// Start starts a stopwatch on the meter's server, in real time.
func (m *Meter) Start() Stopwatch { return Start().watching([]*Meter{m}, 0) }

// metersAt returns the meters of those servers whose processes can be seen. The ports of a simulation say nothing about processes.
func metersAt(ctx context.Context, servers ...netip.AddrPort) (found []*Meter) {
	if env := runenv.Of(ctx); env.Clock != nil || env.Dialer != nil {
		return nil
	}
	for _, addr := range servers {
		if m := meterAt(addr); m != nil {
			found = append(found, m)
		}
	}
	return found
}

// withSelf adds slotdiff's own meter, unless no server's process can be seen.
func withSelf(servers []*Meter) []*Meter {
	if len(servers) == 0 {
		return nil
	}
	return append(servers, self)
}

// watching returns a stopwatch that also watches some more servers, from readings that are at most maxAge old.
func (s Stopwatch) watching(more []*Meter, maxAge time.Duration) Stopwatch {
	s.servers = slices.Clip(s.servers)
	for _, m := range more {
		isKnown := slices.ContainsFunc(s.servers, func(known mark) bool { return known.meter == m })
		if m != nil && !isKnown {
			s.servers = append(s.servers, mark{m, m.read(maxAge)})
		}
	}
	return s
}

// lap is what a [Stopwatch] shows.
type lap struct {
	// real is the time without standstills, and own is the servers' own time.
	real, own time.Duration
	// used and heldUp are the most processor time, and the longest wait for a processor, that any single server has had.
	used, heldUp time.Duration
	// waits is set if a server is being held up, and own may therefore be too long.
	waits bool
}

// lap looks at the stopwatch, with readings that are at most maxAge old.
func (s Stopwatch) lap(maxAge time.Duration) lap {
	l := lap{real: s.on.running().Sub(s.began)}
	l.own = l.real
	for _, start := range s.servers {
		now := start.meter.read(maxAge)
		used := now.used - start.used
		heldUp := now.heldUp - start.heldUp
		l.own = min(l.own, max(l.real-heldUp, used)) // one thread may run while another waits
		l.heldUp = max(l.heldUp, heldUp)
		l.used = max(l.used, used)
		l.waits = l.waits || now.waits
	}
	return l
}

// Elapsed returns the servers' own time since the start.
func (s Stopwatch) Elapsed() time.Duration { return s.lap(fresh).own }

// Used returns the most processor time that any single server has had since the start.
func (s Stopwatch) Used() time.Duration { return s.lap(fresh).used }

// HeldUp returns for how long the machine has held up any single server since the start.
func (s Stopwatch) HeldUp() time.Duration { return s.lap(fresh).heldUp }

// HeldUpSoFar returns for how long the machine has held up the server at an address since that server started.
func HeldUpSoFar(ctx context.Context, server netip.AddrPort) (heldUp time.Duration) {
	for _, m := range metersAt(ctx, server) {
		heldUp = m.read(0).heldUp
	}
	return heldUp
}
