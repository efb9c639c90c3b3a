package virtual

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	// A start takes up to maxStartTime, depending on the seed. That is one period of a server's timer, so the nodes' timers can have any phase.
	maxStartTime = 100 * time.Millisecond
	// readyWithin is how long a server may take from there to its event loop.
	readyWithin = 20 * time.Second
)

// start is one start of a server. It is a [runenv.Scheduler].
type start struct {
	node   *Node
	number int
	// hasRealPort is set if the driver has reserved the node's port, so that a server which ignores the library may listen there.
	hasRealPort bool
}

func (n *Node) nextStart() *start {
	w := n.world
	w.starts++
	s := &start{node: n, number: w.starts}
	w.Sleep(time.Duration(w.random(-int64(s.number)) % uint64(maxStartTime)).Truncate(time.Microsecond))
	if w.config.Network != nil {
		n.isOff = false
		n.listen()
	}
	return s
}

func (s *start) Env(usual []string) []string {
	w := s.node.world
	if w.config.Network != nil {
		usual = append(usual, "SLOTDIFF_VIRTUAL_LINKS=1", fmt.Sprintf("SLOTDIFF_VIRTUAL_SKEW=%020d", s.node.Skew.Microseconds()))
	}
	if w.config.ShortIO {
		usual = append(usual, "SLOTDIFF_VIRTUAL_SHORT_IO=1")
	}
	return append(usual,
		prepend(usual, "LD_PRELOAD", w.config.Library),
		prepend(usual, "ASAN_OPTIONS", "verify_asan_link_order=0"), // the library passes its calls on to the sanitizer's
		"SLOTDIFF_VIRTUAL_WORLD="+w.name,
		fmt.Sprintf("SLOTDIFF_VIRTUAL_SEED=%020d", w.random(int64(s.number))),
		fmt.Sprint("SLOTDIFF_VIRTUAL_NUMBER=", s.number),
		fmt.Sprint("SLOTDIFF_VIRTUAL_TIME=", w.now.UnixMicro()))
}

// prepend returns the environment entry for name, with first prepended to its colon-separated list.
func prepend(env []string, name, first string) string {
	rest := ""
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			rest = ":" + value
		}
	}
	return name + "=" + first + rest
}

var errIgnoresLibrary = errors.New("it is not a dynamically linked server with Redis's event loop")

// AwaitReady lets ctx end only the start in a probe. Any other server is known to join, so it has not stalled if a failed check has ended its run, or
// if a busy machine has used up the driver's time.
func (s *start) AwaitReady(ctx context.Context, addr netip.AddrPort, ended <-chan struct{}) error {
	n, w := s.node, s.node.world
	n.ended = ended
	for waited := time.Duration(0); n.server == nil && w.ctx.Err() == nil; waited += realSlice {
		select {
		case <-ended:
			return nil
		default:
		}
		switch {
		case isReadable(w.scheduler, realSlice):
			n.server = w.admit(n)
		case s.hasRealPort && accepts(ctx, addr):
			return errIgnoresLibrary
		case s.hasRealPort && ctx.Err() != nil, waited >= unseenFactor*w.config.TurnLimit:
			w.fail(ErrStalled)
		}
	}
	if !w.RunUntil(readyWithin, func() bool { return !n.Busy() }) {
		w.fail(ErrStalled)
	}
	return context.Cause(w.ctx)
}

func accepts(ctx context.Context, addr netip.AddrPort) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// errProxied says that the server which takes turns is not the program that clients connect to.
var errProxied = errors.New("another program stands between it and its clients")

// unsuited says why the way in which a server is run rules virtual time out, or returns nil. hook is its topology hook, if it has one.
func unsuited(ctx context.Context, d oracle.Driver, hook string) error {
	switch how := d.Identity().How; {
	case how == oracle.Bundled:
		return errors.New("it is a Go program")
	case how != oracle.Process && how != oracle.Command:
		return errors.New("slotdiff does not start it as a process")
	case hook != "":
		return errors.New("its topology hook needs real ports")
	case transport.In(ctx) != nil:
		return errors.New("TLS needs real time")
	}
	return nil
}

// AllocatorThread is the directive for jemalloc's background thread, which bypasses the preload library, and so must be off.
const AllocatorThread = "jemalloc-bg-thread"

// check starts a server once, and says why it cannot take turns. It uses a reserved port, because such a server would really open it.
func check(ctx context.Context, config Config, d oracle.Driver) error {
	w, err := New(ctx, config)
	if err != nil {
		return err
	}
	defer w.Close()
	s := (&Node{world: w}).nextStart()
	s.hasRealPort = true
	started, err := d.Start(clock.WithScheduler(ctx, s), oracle.NodeSpec{Name: "probe"})
	if exit, exited := errors.AsType[*oracle.ExitError](err); exited {
		return &endedError{exit}
	} else if failed, ok := errors.AsType[*oracle.StartError](err); ok {
		return failed.Cause
	} else if err != nil {
		return err
	}
	defer func() { _ = started.Stop() }() // the driver's Close reports what is left
	var info []byte
	conn, err := w.Dial(started.Addr(), func(p []byte) { info = append(info, p...) })
	if err != nil {
		return errProxied
	}
	conn.Send([]byte("*2\r\n$4\r\nINFO\r\n$6\r\nserver\r\n"))
	w.Sleep(0)
	if m := processorClock.FindSubmatch(info); m != nil {
		return fmt.Errorf("its timers are real, because it reads the processor's own clock (%s)", m[1])
	}
	return nil
}

// endedError says that a server has ended while it started with the library.
type endedError struct{ exit *oracle.ExitError }

func (e *endedError) Error() string {
	return fmt.Sprintf("it ends with %s when the library is preloaded", e.exit.Status)
}

// processorClock matches the INFO of a server that needs no call to read its monotonic clock. On arm64, no library can keep it from that.
var processorClock = lazyre.New(`monotonic_clock:([\w -]+) @ [\d.]+ ticks/us`)
