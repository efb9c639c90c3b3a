package server

import (
	"errors"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/command"
)

// sourceLink is a connection to the node that slots are imported from. What is said there is the business of node/asm.
type sourceLink struct {
	ch   asm.Channel
	out  *outbox // nil while it is being dialled
	gone bool
	held bool // its reader waits until there is room for more
	done chan struct{}
}

// sources are these connections, by channel; nil: there is none.
type sources [2]*sourceLink

func (s *sources) close() {
	for _, l := range s {
		l.end()
	}
}

func (l *sourceLink) end() {
	if l != nil {
		l.gone = true
		if l.out != nil {
			l.out.end(true)
		}
		l.release()
	}
}

// release lets the reader go on.
func (l *sourceLink) release() {
	if l.held {
		l.held = false
		l.done <- struct{}{}
	}
}

// The events of these connections.
type (
	sourceDialled struct {
		l   *sourceLink
		nc  *net.TCPConn // nil: failed
		err error
	}
	sourceData struct {
		l *sourceLink
		b []byte
	}
	sourceLost struct {
		l   *sourceLink
		err error
	}
)

// DialSource implements command.SlotHost.
func (h *host) DialSource(ch asm.Channel, to string, port int) {
	s := (*server)(h)
	l := &sourceLink{ch: ch, done: make(chan struct{}, 1)}
	s.sources[ch] = l
	timeout := s.clock.wall(s.cfg.Int("repl-timeout") * 1e6)
	s.spawn(func() {
		ev := sourceDialled{l: l}
		ev.nc, ev.err = s.dialFrom(net.Dialer{Timeout: timeout, KeepAlive: -1}, net.JoinHostPort(to, strconv.Itoa(port)))
		if !s.send(ev) && ev.nc != nil {
			ev.nc.Close()
		}
	})
}

// SendSource implements command.SlotHost.
func (h *host) SendSource(ch asm.Channel, b []byte) {
	if l := h.sources[ch]; l != nil && l.out != nil {
		l.out.write(b)
	}
}

// HangUpSource implements command.SlotHost.
func (h *host) HangUpSource(ch asm.Channel) {
	h.sources[ch].end()
	h.sources[ch] = nil
}

func (s *server) handleSourceDialled(ev sourceDialled) {
	l := ev.l
	if l.gone {
		if ev.nc != nil {
			ev.nc.Close()
		}
		return
	}
	if ev.err == nil {
		l.out, ev.err = s.newOutbox(ev.nc)
	}
	if ev.err != nil {
		s.handleSourceLost(l, ev.err)
		return
	}
	s.engine.SourceUp(l.ch)
	s.spawn(func() { s.readSource(l, ev.nc) })
}

// readSource is the goroutine of the connection.
func (s *server) readSource(l *sourceLink, nc net.Conn) {
	b := make([]byte, 256<<10)
	for {
		n, err := nc.Read(b)
		if n > 0 {
			if !s.send(sourceData{l, b[:n]}) {
				return
			}
			select {
			case <-l.done:
			case <-s.stopped:
				return
			}
		}
		if err != nil {
			s.send(sourceLost{l, err})
			return
		}
	}
}

func (s *server) handleSourceData(ev sourceData) {
	if !ev.l.gone {
		s.engine.SourceData(ev.l.ch, ev.b)
	}
	ev.l.held = true
	if ev.l.gone || ev.l.ch == asm.Snapshot || s.engine.SourceHungry() {
		ev.l.release()
	}
}

// feedSources lets a reader go on that had to wait.
func (s *server) feedSources() {
	if l := s.sources[asm.Main]; l != nil && l.held && s.engine.SourceHungry() {
		l.release()
	}
}

func (s *server) handleSourceLost(l *sourceLink, err error) {
	if l.gone {
		return
	}
	why := "Success" // as the C library words that there was no error
	if number, ok := errors.AsType[syscall.Errno](err); ok {
		why = capital(number.Error())
	} else if !errors.Is(err, io.EOF) {
		why = err.Error()
	}
	s.engine.SourceLost(l.ch, why)
}

// slotsSent is the end of a snapshot of slots.
type slotsSent struct {
	c   *conn
	sn  *sending
	err error
}

// SendSlots implements command.SlotHost. The keys are those of this moment; sending begins when the replies before it are written.
func (h *host) SendSlots(c *command.Client, snap *command.SlotSnapshot) {
	s := (*server)(h)
	sn := &snapshot{keys: snap.Keys, more: make(chan []slotKeys, 1)}
	s.slowDown(sn, snap.Delay)
	s.sending[c] = &sending{sn: sn, slots: snap, timeout: s.clock.wall(s.cfg.Int("repl-timeout") * 1e6)}
}

// StopProcess implements command.Stopper.
func (h *host) StopProcess() bool {
	if !h.alone {
		return false
	}
	h.log.notice("Process is about to stop.")
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		h.log.warning("The process cannot stop itself: %v", err)
		return false
	}
	time.Sleep(100 * time.Millisecond) // any thread may take the signal, and this one runs on until then
	h.log.notice("Process has been continued.")
	return true
}

// WriteJournal implements command.Recorder.
func (h *host) WriteJournal() { (*server)(h).writeLog() }

// Written implements command.SlotHost.
func (h *host) Written(cl *command.Client) (taken, waiting int64) {
	c := h.conns[cl]
	if c == nil {
		return 0, 0
	}
	waiting = c.queued()
	return cl.BytesOut - waiting, waiting
}
