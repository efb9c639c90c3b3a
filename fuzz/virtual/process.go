package virtual

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// This file gives turns to processes. preload/turn.c has the other end of the protocol.

// These say what a process waits for besides its deadline. They match enum waker in preload.h.
const (
	byEventLoop = 1
	byAnyone    = 2
)

// afterSave matches enum save in preload.h.
const afterSave = 2

// process is a server, or a child that it has forked.
type process struct {
	node *Node
	pid  int
	// conn carries its turns, and a read from it waits for at most realSlice. eventLoop is a copy of its epoll descriptor, or -1.
	conn, pidfd, eventLoop int

	// deadline and wakers are from its last report. seen is the world's activity at that moment.
	deadline time.Time
	wakers   int64
	seen     int
}

func (p *process) close() { closeAll(p.conn, p.pidfd, p.eventLoop) }

// realSlice is how long one wait in real time takes. Limits count slices, so that a stall of slotdiff itself uses up only one.
const realSlice = 50 * time.Millisecond

func isReadable(fd int, within time.Duration) bool {
	n, _ := retry(func() (int, error) {
		return unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(within.Milliseconds()))
	})
	return n > 0
}

func (w *World) awaitReadable(fd int) bool {
	return w.await(func() bool { return isReadable(fd, realSlice) })
}

// await repeats a wait of one slice, which only the machine can prolong, until it succeeds. It returns false at last, or when the world ends.
func (w *World) await(wait func() bool) bool {
	for range unseenFactor * w.config.TurnLimit / realSlice {
		if wait() {
			return true
		}
		if w.ctx.Err() != nil {
			break
		}
	}
	return false
}

// admit adds the next process that has connected. It returns nil if that has ended already, or was never forked.
func (w *World) admit(n *Node) *process {
	p := &process{node: n, conn: -1, pidfd: -1, eventLoop: -1}
	err := p.accept(w.scheduler, w.awaitReadable)
	if err == nil {
		w.processes = append(w.processes, p)
		return p
	}
	p.close()
	if !errors.Is(err, unix.ESRCH) {
		w.fail(err)
	}
	return nil
}

// These are the fields of a report, each of which has eight bytes.
const (
	reportNow = iota
	reportDeadline
	reportWakers
	reportProgressed
	reportForks
	reportSave
	reportFields
)

// clockNoteLength is the length of the message with which a process says, during its turn, that it keeps reading a clock that stands still.
const clockNoteLength = 1

// packetNoteLength is the length of the message with which it shows a packet that it has sent: the receiver's port, and the header.
const packetNoteLength = 2 + bus.HeaderLen

// awaitReport reads the report with which a process ends its turn. If the process has ended, the length is not that of a report.
func (w *World) awaitReport(p *process, report []byte) (length int, _ error) {
	var turn *slowTurn // nil during the first slice
	began := time.Now()
	for {
		length, err := retry(func() (int, error) { return unix.Read(p.conn, report) })
		switch {
		case length == clockNoteLength:
			turn.noteClockRead()
		case length == packetNoteLength:
			w.notePacket(p.node, binary.BigEndian.Uint16(report), report[2:])
		case !errors.Is(err, unix.EAGAIN):
			return length, nil
		case w.ctx.Err() != nil:
			return 0, w.ctx.Err()
		}
		if turn == nil && time.Since(began) >= realSlice {
			turn = newSlowTurn(p.pid, w.config.TurnLimit)
		}
		if turn != nil && turn.end.Passed() {
			return 0, &StallError{p.node, turn.loops()}
		}
	}
}

// notePacket keeps a packet for the tap, if it has gone to a node's bus port.
func (w *World) notePacket(from *Node, port uint16, header []byte) {
	at := slices.IndexFunc(w.nodes, func(n *Node) bool { return n.port != nil && n.port.Bus() == port })
	if at >= 0 && w.config.Tap != nil {
		w.sent = append(w.sent, Packet{from, w.nodes[at], slices.Clone(header)})
	}
}

// giveTurn returns when the process waits again, or has ended.
func (w *World) giveTurn(p *process) {
	w.lastTurn, w.unread = p.node, true
	var grant [24]byte
	binary.NativeEndian.PutUint64(grant[:], uint64(w.now.UnixMicro()))
	binary.NativeEndian.PutUint64(grant[16:], uint64(p.node.Skew.Microseconds()))
	if n := p.node; p == n.server && n.clockRuns {
		grant[8], n.clockRuns = 1, false
	}
	_, _ = unix.Write(p.conn, grant[:]) // it fails if the process has ended, which the read notices
	report := w.message[:]
	w.sent = w.sent[:0]
	length, err := w.awaitReport(p, report)
	if err != nil {
		w.fail(err)
		return
	}
	if length != 8*reportFields {
		p.node.noteExit(p)
		return
	}
	field := func(i int) int64 { return int64(binary.NativeEndian.Uint64(report[8*i:])) }
	w.advance(time.UnixMicro(field(reportNow)))
	w.activity += int(field(reportProgressed))
	p.deadline, p.wakers, p.seen = time.UnixMicro(field(reportDeadline)), field(reportWakers), w.activity
	for _, packet := range w.sent {
		w.config.Tap(packet)
	}
	for range field(reportForks) {
		w.admit(p.node)
	}
	if save := field(reportSave); save != 0 {
		w.serveClients()
		w.config.Network.Saves(p.node, save == afterSave)
	}
}
