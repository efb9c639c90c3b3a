package virtual

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file carries the connections between two servers in a world with a [Network]. A server that dials port P reaches the scheduler at "via/P",
// which dials P for it, or the port behind a node's [Front]. Links behave as TCP does: they delay, stall and break, but never
// lose, repeat or reorder their own bytes.

const (
	// latency is the unit of delay. A segment on a healthy path takes one or two such units.
	latency = 200 * time.Microsecond
	// After a cut of the network ends, each link resumes within the time of one TCP retransmission.
	retransmission = 200 * time.Millisecond
	// keepAlive is how long a silent server takes to learn that its peer has lost a connection. It is far below Redis's default, which is longer than
	// any run.
	keepAlive = 5 * time.Second
)

// link is one connection. Side 0 has dialed, and queues[side] has what that side has sent.
type link struct {
	id, port int
	// source is the port that the connection comes from.
	source  string
	isBus   bool
	nodes   [2]*Node
	ends    [2]*Conn // ends[1] is nil until the connection has reached its listener
	queues  [2][]segment
	partial [2][]byte // the beginning of a packet
}

type segment struct {
	due   time.Time
	kind  segmentKind
	bytes []byte
}

type segmentKind int

const (
	opening segmentKind = iota
	data
	closing
)

// links are the connections between a world's servers.
type links struct {
	// all has the links that are not over, and busy has the links with a segment under way. Both are ordered by id.
	all, busy []*link
	paths     map[[2]*Node]Path
	// next is when the next segment is due. It is zero if none is.
	next time.Time
}

var localhost = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// viaName returns the name that a server dials for an IPv4 address. It matches listener_at in network.c.
func viaName(addr netip.AddrPort) string {
	if addr.Addr() == localhost {
		return fmt.Sprintf("via/%d", addr.Port())
	}
	return fmt.Sprintf("via/%d@%d", addr.Port(), binary.BigEndian.Uint32(addr.Addr().AsSlice()))
}

// listenAt returns a listener for what servers send to an address. accept gets each connection with the socket name of the connection's other end.
func (w *World) listenAt(addr netip.AddrPort, accept func(fd int, peer string)) *Conn {
	listener, err := w.listenOnceFree(w.socketName(viaName(addr)))
	if err != nil {
		w.fail(err)
		return &Conn{closed: true}
	}
	c := w.adopt(listener, nil)
	c.accept = func() {
		for {
			fd, peer, err := acceptStream(listener)
			if err != nil {
				if !errors.Is(err, unix.EAGAIN) {
					w.fail(err)
				}
				return
			}
			accept(fd, peer.(*unix.SockaddrUnix).Name)
		}
	}
	return c
}

// listenOnceFree listens on a socket name, and waits if the name is still in use after the world has closed its listener. That happens while another
// goroutine starts a process: the new process holds a copy of the closed socket until it has loaded its program.
func (w *World) listenOnceFree(name *unix.SockaddrUnix) (listener int, err error) {
	const pollEvery = time.Millisecond
	for waited := time.Duration(0); ; waited += pollEvery {
		listener, err = listenStream(name)
		if !errors.Is(err, unix.EADDRINUSE) || waited >= w.config.TurnLimit {
			return listener, err
		}
		time.Sleep(pollEvery)
	}
}

// listen lets other servers dial the node. Without these listeners, their connections are refused at once.
func (n *Node) listen() {
	n.stopListening()
	w := n.world
	fronts := []netip.AddrPort{n.front.Client, n.front.Bus}
	for i, port := range []uint16{n.port.Client(), n.port.Bus()} {
		accept := func(fd int, peer string) {
			// Connections are accepted after each turn, so the node that had the last turn has dialed this connection. next_source in network.c
			// defines the form of the name in peer.
			l := &link{port: int(port), source: strings.Split(peer, "/")[1], isBus: i == 1, nodes: [2]*Node{w.lastTurn, n}}
			l.ends[0] = w.adopt(fd, func(p []byte) { w.receive(l, 0, p) })
			l.id = l.ends[0].id
			w.links.all = append(slices.DeleteFunc(w.links.all, (*link).isOver), l)
			w.enqueue(l, 0, opening, nil)
		}
		n.listeners = append(n.listeners, w.listenAt(netip.AddrPortFrom(localhost, port), accept))
		if fronts[i].IsValid() {
			n.listeners = append(n.listeners, w.listenAt(fronts[i], accept))
		}
	}
}

func (n *Node) stopListening() {
	for _, c := range n.listeners {
		c.Close()
	}
	n.listeners = nil
}

func (l *link) isIdle() bool { return len(l.queues[0])+len(l.queues[1]) == 0 }

func (l *link) isOver() bool {
	return l.ends[0].closed && (l.ends[1] == nil || l.ends[1].closed) && l.isIdle()
}

func (w *World) hasPackets(l *link) bool { return l.isBus && !w.config.Network.OwnBus }

// receive takes what one side has written, or nil when it has closed its end.
func (w *World) receive(l *link, side int, p []byte) {
	switch {
	case p == nil && l.ends[1] == nil && w.isHeld(l, 0): // closed during a cut, so never connected
		l.queues[0] = nil
	case p == nil:
		w.enqueue(l, side, closing, nil)
	case !w.hasPackets(l):
		w.enqueue(l, side, data, slices.Clone(p))
	default:
		rest := slices.Concat(l.partial[side], p)
		for len(rest) > 0 {
			packet, after, err := bus.CutAnyFrame(rest)
			if err != nil { // the receiver decides what to make of it
				packet, after = rest, nil
			} else if packet == nil {
				break
			}
			w.enqueue(l, side, data, packet)
			rest = after
		}
		l.partial[side] = rest
	}
}

func (w *World) enqueue(l *link, side int, kind segmentKind, bytes []byte) {
	from, to := l.nodes[side], l.nodes[1-side]
	delay := w.links.paths[[2]*Node{from, to}].Delay + latency + w.upTo(2*latency, l, side)
	w.enqueueAt(w.now.Add(delay), l, side, kind, bytes)
	if kind == data && w.hasPackets(l) {
		w.config.Network.Sent(Packet{from, to, bytes})
	}
}

func (w *World) enqueueAt(due time.Time, l *link, side int, kind segmentKind, bytes []byte) {
	l.queues[side] = append(l.queues[side], segment{due, kind, bytes})
	if i, found := slices.BinarySearchFunc(w.links.busy, l.id, func(l *link, id int) int { return cmp.Compare(l.id, id) }); !found {
		w.links.busy = slices.Insert(w.links.busy, i, l)
	}
}

// upTo draws a delay below limit. The delay depends only on the link's ends and the time, so that other traffic does not change it. It is a multiple
// of latency, so that packets arrive together and their receivers need fewer turns.
func (w *World) upTo(limit time.Duration, l *link, side int) time.Duration {
	const timeBits = 44 // 44 bits of nanoseconds cover several hours
	ends := int64(l.nodes[side].number<<10 | l.nodes[1-side].number<<2 | side<<1)
	if l.isBus {
		ends++
	}
	return time.Duration(w.random(w.now.UnixNano()^ends<<timeBits) % uint64(limit)).Truncate(latency)
}

// isHeld reports whether the bytes that a side has sent must wait, because the path is cut or the receiver has no power. A TCP handshake needs both
// directions.
func (w *World) isHeld(l *link, side int) bool {
	isCut := func(from, to *Node) bool { return to.isOff || w.links.paths[[2]*Node{from, to}].cuts(l) }
	from, to := l.nodes[side], l.nodes[1-side]
	return isCut(from, to) || l.ends[1] == nil && isCut(to, from)
}

// deliver passes on what is due, and notes when the next segment is.
func (w *World) deliver() {
	w.links.next = time.Time{}
	for _, l := range w.links.busy { // an arrival adds segments only to its own link
		for side := range l.queues {
			for len(l.queues[side]) > 0 && !l.queues[side][0].due.After(w.now) && !w.isHeld(l, side) {
				s := l.queues[side][0]
				l.queues[side] = l.queues[side][1:]
				w.arrive(l, side, s)
			}
		}
		for side, q := range l.queues {
			isNext := len(q) > 0 && (w.links.next.IsZero() || q[0].due.Before(w.links.next))
			if isNext && !w.isHeld(l, side) {
				w.links.next = q[0].due
			}
		}
	}
	w.links.busy = slices.DeleteFunc(w.links.busy, (*link).isIdle)
}

func (w *World) arrive(l *link, side int, s segment) {
	switch end, receiver := l.ends[1-side], l.nodes[1-side]; {
	case s.kind == opening:
		fd, err := connect(w.socketName(fmt.Sprintf("%s/link/%d", l.source, l.id)), w.socketName(strconv.Itoa(l.port)))
		if err != nil {
			l.reset()
			return
		}
		l.nodes[1] = w.nodeAt(l.port) // the address may have changed hands on the way
		l.ends[1] = w.adopt(fd, func(p []byte) { w.receive(l, 1, p) })
	case s.kind == closing:
		end.Close()
	case !end.closed:
		if w.hasPackets(l) {
			w.config.Network.Delivered(Packet{l.nodes[side], receiver, s.bytes})
		}
		end.Send(s.bytes)
	default: // the receiver has closed: its host sends a reset without waiting for a keep-alive
		l.queues[1-side] = slices.DeleteFunc(l.queues[1-side], func(s segment) bool { return s.kind == closing })
		l.queues[side] = nil
		w.enqueue(l, 1-side, closing, nil)
	}
}

// reset closes both ends, and drops what is under way.
func (l *link) reset() {
	for side, end := range l.ends {
		l.queues[side] = nil
		if end != nil {
			end.Close()
		}
	}
}

// lose closes one end of a link without notifying the other end. What the closed end has sent still arrives.
func (w *World) lose(l *link, side int) {
	switch {
	case l.ends[1] == nil && side == 0: // the peer does not know of the link yet
		l.reset()
	case l.ends[1] != nil && !l.ends[side].closed:
		l.ends[side].Close()
		w.enqueueAt(w.now.Add(keepAlive), l, side, closing, nil)
	}
}
