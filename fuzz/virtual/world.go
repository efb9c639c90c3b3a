// Package virtual runs a cluster of unchanged servers turn by turn, in virtual time. Apart from its probe (probe.go), it knows nothing of what the
// clients send.
//
// Each server preloads the library in the folder preload, which takes over its clock, randomness, sockets, threads and forks.
//
// A process keeps its turn until all its threads would block, and then reports its next deadline. Turns go only to servers that have an
// event or a timer, and when none has, the clock advances. It stands still within a turn, or it would depend on how often a build reads it;
// only a busy script sees it move.
//
// The network consists of Unix sockets that appear as ports of 127.0.0.1, or as a [Front]. The seed also decides when each server starts, the
// order of the turns and the layout of each heap.
//
// Invariant: a server or a task runs only inside a method of its [World], and only one runs at a time. The same calls with the same seed therefore
// get the same bytes, however busy the machine is.
//
// Limit: a socket holds about 400 KiB, and no address outside the cluster can be reached. A container that forbids turning off address randomization
// can make a replay inexact.
package virtual

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// epoch is the time at which every world begins.
var epoch = time.Unix(1_800_000_000, 0)

// turnsPerMillisecond is how many turns advance the clock by one millisecond. Otherwise servers that keep each other busy would stop the clock.
const turnsPerMillisecond = 200

// Config describes a world.
type Config struct {
	// Library is the result of [Library].
	Library string
	Seed    uint64
	// TurnLimit is how much real time a turn may take on an idle machine.
	TurnLimit time.Duration
	// ReadTimeout is how much virtual time a read may take on a connection that was dialed through [World.Context]. If it is zero, each
	// connection keeps to the timeout and the context with which it was dialed.
	ReadTimeout time.Duration
	// ShortIO lets the seed cut the servers' reads and writes on the network short, and make writes fail with EAGAIN (preload/short.c).
	ShortIO bool
	// Network is nil if the servers reach each other directly.
	Network *Network
	// Tap may be set if Network is nil. After each turn it gets the headers of the packets that the server has written to links that it has dialed.
	// That changes nothing in the run.
	Tap func(Packet)
}

// World is some servers, their clients and one clock. Only one goroutine and its tasks may use it.
type World struct {
	config Config
	ctx    context.Context
	fail   context.CancelCauseFunc
	// name is the prefix of the world's socket names. Processes connect to the scheduler listener, and exit when the lifeline listener closes.
	name                string
	scheduler, lifeline int

	now time.Time
	// turns counts the turns since the clock last moved.
	turns int
	// activity counts the events that a process may be waiting for: the turns with progress, the exits, and what clients do.
	activity int

	processes []*process
	clients   clients
	links     links
	// current is the task that is running, or nil.
	tasks   []*task
	current *task
	nodes   []*Node
	// lastTurn is the node that had the last turn.
	lastTurn *Node
	// unread is set if a socket of the clients or the links may have become readable.
	unread bool
	// ports and starts count the pairs of ports in use, and the starts of servers.
	ports, starts int
	// These are reused by each turn.
	message [packetNoteLength]byte
	sent    []Packet
	polled  []unix.PollFd
	ready   []*process
}

// New returns a world without servers.
func New(ctx context.Context, config Config) (*World, error) {
	w := &World{config: config, name: "slotdiff-" + cryptorand.Text(), now: epoch}
	w.ctx, w.fail = context.WithCancelCause(transport.WithDialer(clock.With(ctx, w), w.dialStream))
	w.clients.open, w.links.paths = map[int]*Conn{}, map[[2]*Node]Path{}
	var errs [3]error
	w.scheduler, errs[0] = listen(w.socketName("scheduler"))
	w.lifeline, errs[1] = listen(w.socketName("lifeline"))
	w.clients.poller, errs[2] = newPoller()
	if err := errors.Join(errs[:]...); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

func (w *World) socketName(name string) *unix.SockaddrUnix {
	return &unix.SockaddrUnix{Name: "@" + w.name + "/" + name}
}

// Context returns a context in which packages clock and dialer use the world. It ends if the world cannot go on, with a cause such as [ErrStalled].
func (w *World) Context() context.Context { return w.ctx }

// Close ends the tasks, closes the connections, and kills the servers that have not been stopped.
func (w *World) Close() {
	w.fail(nil)
	for len(w.tasks) > 0 {
		w.runTasks()
	}
	for _, c := range w.clients.open {
		c.Close()
	}
	for _, p := range w.processes {
		p.close()
	}
	closeAll(w.scheduler, w.lifeline, w.clients.poller.fd)
}

func closeAll(fds ...int) {
	for _, fd := range fds {
		if fd >= 0 {
			unix.Close(fd)
		}
	}
}

// Now implements [runenv.Clock].
func (w *World) Now() time.Time { return w.now }

// Sleep lets the servers run for a duration.
func (w *World) Sleep(d time.Duration) { w.RunUntil(d, func() bool { return false }) }

// RunUntil implements [runenv.Clock]. It gives turns until no process and no task is runnable, and then advances the clock to the next timer.
func (w *World) RunUntil(limit time.Duration, done func() bool) bool {
	if w.current != nil {
		return w.suspend(limit, done)
	}
	end := w.now.Add(limit)
	for {
		quiet := w.settle()
		if w.runTasks() && w.ctx.Err() == nil {
			continue
		}
		if done() {
			return true
		}
		if !w.now.Before(end) || w.ctx.Err() != nil {
			return false
		}
		if quiet {
			w.advance(w.nextTimer(end))
		}
	}
}

// nextTimer returns the first time at which a process, a task or a link has something to do, or end if that is earlier.
func (w *World) nextTimer(end time.Time) time.Time {
	next := end
	note := func(t time.Time) {
		if !t.IsZero() && t.Before(next) {
			next = t
		}
	}
	note(w.links.next)
	for _, t := range w.tasks {
		note(t.deadline)
	}
	for _, p := range w.processes {
		if !p.node.paused {
			note(p.deadline)
		}
	}
	return next
}

// advance never moves the clock back.
func (w *World) advance(to time.Time) {
	if to.After(w.now) {
		w.now, w.turns = to, 0
	}
}

// settle gives turns until no process is runnable, or the turns have taken a millisecond.
func (w *World) settle() (quiet bool) {
	for range turnsPerMillisecond {
		ready := w.readyProcesses()
		if len(ready) == 0 || w.ctx.Err() != nil {
			return true
		}
		w.turns++
		w.giveTurn(ready[w.random(w.now.UnixNano()+int64(w.turns))%uint64(len(ready))])
	}
	w.advance(w.now.Add(time.Millisecond))
	return false
}

// random returns a number determined by the seed and key. A choice does not depend on the earlier ones, so it survives the removal of unrelated
// input.
func (w *World) random(key int64) uint64 { return rand.NewPCG(w.config.Seed, uint64(key)).Uint64() }

// readyProcesses serves the clients, and then returns the processes that may be able to do something.
func (w *World) readyProcesses() []*process {
	if w.unread || len(w.clients.sending) > 0 {
		w.serveClients()
	}
	w.deliver()
	w.polled, w.ready = w.polled[:0], w.ready[:0]
	for _, p := range w.processes {
		w.polled = append(w.polled, unix.PollFd{Fd: int32(p.eventLoop), Events: unix.POLLIN})
	}
	if _, err := retry(func() (int, error) { return unix.Poll(w.polled, 0) }); err != nil {
		w.fail(err)
	}
	for i, p := range w.processes {
		hasEvent := p.wakers&byEventLoop != 0 && w.polled[i].Revents != 0
		hasNews := p.wakers&byAnyone != 0 && p.seen != w.activity
		isDue := !p.deadline.After(w.now)
		if !p.node.paused && (hasEvent || hasNews || isDue) {
			w.ready = append(w.ready, p)
		}
	}
	return w.ready
}

// remove forgets a process once the kernel has closed all its sockets.
func (w *World) remove(p *process) {
	if !w.awaitReadable(p.pidfd) {
		w.fail(ErrStalled)
	}
	p.close()
	w.processes = slices.DeleteFunc(w.processes, func(other *process) bool { return other == p })
	w.activity++
	w.unread = true
}

// retry repeats a system call that a signal has interrupted.
func retry(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); !errors.Is(err, unix.EINTR) {
			return n, err
		}
	}
}
