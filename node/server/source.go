package server

import (
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/command"
)

// sourceLink is a connection to the source of a slot import. node/asm interprets its data.
type sourceLink struct {
	dataLink
	ch asm.Channel
}

// sources holds the connections to the source, by channel. A nil entry is not connected.
type sources [2]*sourceLink

func (s *sources) close() {
	for _, l := range s {
		l.end()
	}
}

func (l *sourceLink) end() {
	if l != nil {
		l.close()
	}
}

// DialSource implements command.SlotHost.
func (h *host) DialSource(ch asm.Channel, to string, port int) {
	s := (*server)(h)
	l := &sourceLink{dataLink{done: make(chan struct{}, 1)}, ch}
	s.sources[ch] = l
	dialer := net.Dialer{Timeout: s.replTimeout(), KeepAlive: -1}
	s.dialInBackground(dialer, to, port, func(nc *net.TCPConn, err error) any { return func() { s.handleSourceDialed(l, nc, err) } })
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

func (s *server) handleSourceDialed(l *sourceLink, nc *net.TCPConn, err error) {
	if l.closed {
		if nc != nil {
			nc.Close()
		}
		return
	}
	if err == nil {
		l.out, err = s.newOutbox(nc)
	}
	if err != nil {
		s.handleSourceLost(l, err)
		return
	}
	s.engine.SourceUp(l.ch)
	l.listen(s, 256<<10, func(b []byte) { s.handleSourceData(l, b) }, func(err error) { s.handleSourceLost(l, err) })
}

func (s *server) handleSourceData(l *sourceLink, b []byte) {
	if !l.closed {
		s.engine.SourceData(l.ch, b)
	}
	l.paused = true
	if l.closed || l.ch == asm.Snapshot || s.engine.CanReadSource() {
		l.resume()
	}
}

// resumeSources resumes the main channel's reader once the import can accept more data.
func (s *server) resumeSources() {
	if l := s.sources[asm.Main]; l != nil && l.paused && s.engine.CanReadSource() {
		l.resume()
	}
}

func (s *server) handleSourceLost(l *sourceLink, err error) {
	if l.closed {
		return
	}
	why := "Success" // libc's text for errno 0, which Redis reports at EOF
	if !errors.Is(err, io.EOF) {
		why = strerror(err)
	}
	s.engine.SourceLost(l.ch, why)
}

// SendSlots implements command.SlotHost. The snapshot is taken now; sending starts once earlier replies have been written.
func (h *host) SendSlots(c *command.Client, snap *command.SlotSnapshot) {
	s := (*server)(h)
	sn := &snapshot{keys: snap.Keys, more: make(chan []slotKeys, 1)}
	if snap.Delay > 0 { // an abort does not cut the delay short: Redis's child notices a closed connection only when it writes
		sn.delay, sn.ctx = s.clock.realDuration(snap.Delay), s.ctx
	}
	s.sending[c] = &snapshotSend{snap: sn, slots: snap, timeout: s.replTimeout()}
}

// SendingSlots reports whether a slot snapshot is being written, even for a client that has gone.
func (h *host) SendingSlots() bool { return h.slotWriters > 0 }

// StopProcess implements command.Stopper.
func (h *host) StopProcess() bool {
	if !h.ownsProcess {
		return false
	}
	h.log.notice("Process is about to stop.")
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		h.log.warning("Can't send SIGSTOP to this process: %v", err)
		return false
	}
	time.Sleep(100 * time.Millisecond) // any thread may take the signal, and this one keeps running until then
	h.log.notice("Process has been continued.")
	return true
}

// WriteJournal implements command.Recorder.
func (h *host) WriteJournal() { (*server)(h).flushAOF() }

// Written implements command.SlotHost.
func (h *host) Written(cl *command.Client) (taken, waiting int64) {
	c := h.conns[cl]
	if c == nil {
		return 0, 0
	}
	waiting = c.queued()
	return cl.BytesOut - waiting, waiting
}
