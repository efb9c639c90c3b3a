package server

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/store"
)

// snapshotSend is a snapshot that is written directly to the connection of a replica, or of a node that imports slots.
type snapshotSend struct {
	snap    *snapshot
	eof     bool   // the replica supports EOF-marked snapshots
	dir     string // where to write a temporary file if it does not
	started bool
	slots   *command.SlotSnapshot // nil for a full sync
	timeout time.Duration         // how long a write may make no progress
}

// SendSnapshot implements command.DataHost. The snapshot is taken now; sending starts once earlier replies have been written.
func (h *host) SendSnapshot(c *command.Client, want command.Snapshot) {
	s := (*server)(h)
	head := s.engine.SaveHead()
	if want.NoFunctions {
		head.Functions = nil
	}
	s.log.notice("Background RDB transfer started by pid %d", pid)
	sn := s.newSnapshot(head, nil)
	if want.NoKeys {
		sn.keys.Close()
		sn.keys = store.New().Snapshot()
	}
	sn.w.Compress = sn.w.Compress && !want.Plain
	s.sending[c] = &snapshotSend{snap: sn, eof: want.EOF, dir: s.dir, timeout: s.replTimeout()}
}

// startSending starts the goroutine that writes a client's pending snapshot, once all earlier output has been written. Nothing else is
// written to the connection meanwhile.
func (s *server) startSending(c *conn) {
	sn := s.sending[c.client]
	if sn == nil || sn.started || len(c.client.Out) > 0 || c.queued() > 0 {
		return
	}
	nc, giveBack, err := c.borrow()
	if err != nil {
		s.log.warning("Sending to %s failed: %v", c.client.Peer, err)
		s.closeClient(c)
		return
	}
	if tcp, is := nc.(*net.TCPConn); is && s.cfg.Bool("repl-disable-tcp-nodelay") {
		_ = tcp.SetNoDelay(false) // a failure surfaces at the next write
	}
	sn.started = true
	if sn.slots != nil {
		s.slotWriters++
	}
	s.spawn(func() {
		defer giveBack()
		defer context.AfterFunc(s.ctx, func() { nc.Close() })()
		if sn.slots != nil {
			err := s.writeSlots(nc, sn)
			s.send(func() { s.handleSlotsSent(c, sn, err) })
			return
		}
		err := s.sendSnapshot(nc, sn)
		s.send(func() { s.handleSnapshotSent(c, sn, err) })
	})
}

// deadlineConn is a connection whose writes fail if they make no progress within timeout.
type deadlineConn struct {
	net.Conn
	timeout time.Duration
}

func (c deadlineConn) Write(b []byte) (n int, err error) {
	const part = 1 << 20 // renew the deadline per part, or a slow but live reader would time out
	for len(b) > 0 && err == nil {
		if err = c.SetWriteDeadline(time.Now().Add(c.timeout)); err != nil {
			break
		}
		var m int
		m, err = c.Conn.Write(b[:min(len(b), part)])
		b = b[m:]
		n += m
	}
	_ = c.SetWriteDeadline(time.Time{}) // the command stream may follow; this fails only on a closed connection
	return n, err
}

func (s *server) sendSnapshot(nc net.Conn, sn *snapshotSend) error {
	to := deadlineConn{nc, sn.timeout}
	more := func() ([]slotKeys, error) { return s.requestKeys(sn.snap) }
	if !sn.eof {
		return sn.sendFile(to, more)
	}
	var random [20]byte
	rand.Read(random[:])
	mark := hex.EncodeToString(random[:])
	if _, err := fmt.Fprintf(to, "$EOF:%s\r\n", mark); err != nil {
		return err
	}
	sn.snap.w.SetOutput(to)
	if _, err := sn.snap.write(more); err != nil {
		return err
	}
	_, err := io.WriteString(to, mark)
	return err
}

// sendFile serves an old replica, which needs the length first, by writing the snapshot to an unlinked temporary file.
func (sn *snapshotSend) sendFile(to io.Writer, more func() ([]slotKeys, error)) error {
	tmp, err := os.CreateTemp(sn.dir, fmt.Sprintf("temp-%d-*.rdb", pid))
	if err != nil {
		return err
	}
	defer tmp.Close()
	if err := os.Remove(tmp.Name()); err != nil {
		return err
	}
	sn.snap.w.SetOutput(tmp)
	size, err := sn.snap.write(more)
	if err == nil {
		_, err = tmp.Seek(0, io.SeekStart)
	}
	if err == nil {
		_, err = fmt.Fprintf(to, "$%d\r\n", size)
	}
	if err == nil {
		_, err = io.Copy(to, tmp)
	}
	return err
}

func (s *server) handleSnapshotSent(c *conn, sn *snapshotSend, err error) {
	sn.snap.keys.Close()
	if err != nil { // also if the connection has ended: a replica closes its RDB channel only after the last write
		s.engine.SnapshotFailed(c.client)
	}
	if s.sending[c.client] != sn {
		return // the replica is gone
	}
	if err != nil {
		s.log.warning("SYNC with replica %s failed: %v", c.client.Peer, err)
		s.closeClient(c)
		return
	}
	delete(s.sending, c.client)
	s.engine.SnapshotSent(c.client)
}

// stopSending aborts the snapshot for a client that has disconnected.
func (s *server) stopSending(cl *command.Client) {
	if sn := s.sending[cl]; sn != nil {
		if sn.slots == nil && sn.snap.written.Load() < int64(sn.snap.keys.Keys) {
			s.log.warning("Background transfer error: the connection to %s has ended", cl.Peer)
		}
		sn.snap.abort()
		if !sn.started {
			sn.snap.keys.Close() // no goroutine will close it
		}
		if !sn.started && sn.slots == nil {
			s.engine.SnapshotFailed(cl)
		}
		delete(s.sending, cl)
	}
}
