package sim

import (
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Options control how a run is observed, and which fault is injected.
type Options struct {
	// Trace receives a line for every event, effect and op. It may be nil.
	Trace io.Writer
	// Log adds the cores' log records to the trace.
	Log bool
	// Plant is the fault to inject. It is empty for none.
	Plant Fault
}

// Stats count what happened in a run.
type Stats struct {
	Steps     uint64 // events and requests that cores handled
	Frames    uint64 // frames that cores sent
	Votes     uint64 // votes that were given
	Elections uint64 // elections that were won
	Millis    int64  // virtual time
}

// Sim is the hosts, the network between them, and the virtual time. It is not safe for concurrent use.
type Sim struct {
	setup    Setup
	opt      Options
	logLevel cluster.Level
	now      int64 // virtual milliseconds since the beginning
	queue    queue
	net      *rand.Rand // the random source of the network and the disks

	hosts        []*host
	byAddr       map[addr]*host // by bus address; never iterated
	byClientAddr map[addr]*host
	paths        paths
	held         []held   // streams and SYNs whose path is cut
	suspect      int      // the host whose view disagreed last
	pruneAt      int      // the length of held at which abandoned SYNs are dropped
	frames       []*frame // a free list
	wakes        []*wake  // a free list

	acting *host // the host whose core is running, to blame for a panic
	ledger ledger
	fault  injector
	broken *Broken
	stats  Stats

	written []uint16         // the slots that clients write to, one for each import
	writes  int              // the number of writes so far
	acked   map[uint16][]int // the acknowledged writes, by slot
	excused string           // why some may have been lost since the last convergence; empty if none may
	full    bool             // the send buffers of migrations are full
	watch   func(h *host)    // called when a migration makes progress; may be nil
}

// New sets a cluster up and starts its hosts.
func New(setup Setup, opt Options) (*Sim, error) {
	if err := setup.check(); err != nil {
		return nil, err
	}
	s := &Sim{
		setup: setup, opt: opt, logLevel: cluster.LevelWarning + 1,
		net:    rand.New(rand.NewPCG(setup.Seed, 0x6e657477)),
		byAddr: make(map[addr]*host), byClientAddr: make(map[addr]*host),
		paths: newPaths(setup.Nodes), ledger: newLedger(), acked: map[uint16][]int{},
	}
	if opt.Log {
		s.logLevel = cluster.LevelDebug
	}
	s.fault.is = opt.Plant
	for i := range setup.Nodes {
		h := &host{
			sim: s, index: i, machine: setup.machine(i), past: make(map[bus.ID]*nodeHistory), ip: hostIP(i),
			set: setup.settings(i), clock: clock{base: epoch, rate: 1000}, on: true,
		}
		s.fault.settings(&h.set)
		s.hosts = append(s.hosts, h)
		s.byAddr[addr{h.ip.String(), clientPort + 10000}] = h
		s.byClientAddr[addr{h.ip.String(), clientPort}] = h
	}
	s.guard(func() { s.form() })
	if s.broken != nil {
		return s, s.broken
	}
	return s, nil
}

// Stats returns the counts so far.
func (s *Sim) Stats() Stats {
	st := s.stats
	st.Millis = s.now
	return st
}

// Advance lets span milliseconds of virtual time pass. The error is a [*Broken].
func (s *Sim) Advance(span int64) error {
	s.guard(func() { s.run(s.now + span) })
	if s.broken != nil {
		return s.broken
	}
	return nil
}

// Apply performs one op now. The error is a [*Broken].
func (s *Sim) Apply(op Op) error {
	s.guard(func() {
		s.tracef("%d op %s\n", s.now, FormatOp(op))
		op.apply(s)
	})
	if s.broken != nil {
		return s.broken
	}
	return nil
}

// Run runs a schedule. The error is a [*Broken], or says what is wrong with the setup.
func Run(sched *Schedule, opt Options) (Stats, error) {
	s, err := New(sched.Setup, opt)
	if err != nil {
		return Stats{}, err
	}
	for i, ev := range sched.Events {
		if err = s.Advance(ev.After); err == nil {
			err = s.Apply(ev.Op)
		}
		if err != nil {
			s.broken.Event = i
			break
		}
	}
	return s.Stats(), err
}

// guard runs f, and turns a panic into a violation of [NoPanic].
func (s *Sim) guard(f func()) {
	defer func() {
		if p := recover(); p != nil {
			s.violate(NoPanic, s.acting, "%v", p)
		}
	}()
	if s.broken == nil {
		f()
	}
}

// run handles all events up to a time.
func (s *Sim) run(until int64) {
	for len(s.queue.heap) > 0 && s.queue.heap[0].at <= until && s.broken == nil {
		ev := s.queue.pop()
		s.now = ev.at
		s.handle(ev)
	}
	s.now = max(s.now, until)
}

func (s *Sim) handle(ev event) {
	switch ev.kind {
	case evTick:
		h := ev.host
		switch {
		case ev.gen != h.tickGen || h.core == nil:
		case h.paused:
			h.late = true
		default:
			h.report()
			h.step(cluster.Tick{})
			s.turn(h)
			h.tickMigrations()
		}
	case evWake:
		s.wake(ev.host, ev.wake)
	case evDial:
		s.arrive(ev.end)
	case evCall:
		ev.call()
	case evResume:
		if ev.gen == ev.host.pauses {
			ev.host.resume()
		}
	}
}

// call schedules f to run after so many milliseconds.
func (s *Sim) call(after int64, f func()) {
	s.queue.push(event{at: s.now + after, kind: evCall, call: f})
}

func (s *Sim) tracef(format string, args ...any) {
	if s.opt.Trace != nil {
		fmt.Fprintf(s.opt.Trace, format, args...)
	}
}

func (s *Sim) traceEvent(h *host, ev cluster.Event) {
	if s.opt.Trace == nil {
		return
	}
	switch ev := ev.(type) {
	case cluster.Tick:
		s.tracef("%d %s tick\n", s.now, h.name())
	case cluster.Recv:
		s.tracef("%d %s recv %d %s %08x\n", s.now, h.name(), ev.Link, peekType(ev.Frame), sum(ev.Frame))
	default:
		s.tracef("%d %s %T %+v\n", s.now, h.name(), ev, ev)
	}
}

func (s *Sim) traceReady(h *host, rd *cluster.Ready) {
	if s.opt.Trace == nil {
		return
	}
	for _, r := range rd.Log {
		s.tracef("%d %s log %s\n", s.now, h.name(), r.Text)
	}
	if s.opt.Log {
		for i := range rd.Marks {
			s.tracef("%d %s log %s\n", s.now, h.name(), rd.Marks[i].String())
		}
	}
	if rd.Persist != nil {
		s.tracef("%d %s persist %08x sync=%v\n", s.now, h.name(), sum(rd.Persist), rd.Sync)
	}
	for _, op := range rd.Data {
		s.tracef("%d %s data %T\n", s.now, h.name(), op)
	}
	for _, id := range rd.Close {
		s.tracef("%d %s close %d\n", s.now, h.name(), id)
	}
	for _, d := range rd.Dial {
		s.tracef("%d %s dial %d %s\n", s.now, h.name(), d.Link, d.Host)
	}
	for _, snd := range rd.Send {
		s.tracef("%d %s send %d %s %08x\n", s.now, h.name(), snd.Link, peekType(snd.Frame), sum(snd.Frame))
	}
}

func sum(b []byte) uint32 { return crc32.ChecksumIEEE(b) }
