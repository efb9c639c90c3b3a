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

// sending is a snapshot on its way to a replica, straight to its connection.
type sending struct {
	sn      *snapshot
	eof     bool   // the replica understands a snapshot whose end is marked
	dir     string // for one that does not
	started bool
	slots   *command.SlotSnapshot // nil: the whole keyspace, to a replica
	timeout time.Duration         // how long the other end may take nothing
}

// sent is the end of it.
type sent struct {
	c   *conn
	sn  *sending
	err error
}

// SendSnapshot implements command.DataHost. The keys are those of this moment; sending begins when the replies before it are written.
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
	s.sending[c] = &sending{sn: sn, eof: want.EOF, dir: s.dir, timeout: s.clock.wall(s.cfg.Int("repl-timeout") * 1e6)}
}

// startSending lets a goroutine write a snapshot to the connection, if there is one to send and all before it is written. Nothing else is
// written meanwhile.
func (s *server) startSending(c *conn) {
	sn := s.sending[c.client]
	if sn == nil || sn.started || len(c.client.Out) > 0 || c.queued() > 0 {
		return
	}
	nc, giveBack, err := c.borrow()
	if err != nil {
		s.log.warning("Sending to %s failed: %v", c.client.Peer, err)
		s.hangUp(c)
		return
	}
	if tcp, is := nc.(*net.TCPConn); is && s.cfg.Bool("repl-disable-tcp-nodelay") {
		_ = tcp.SetNoDelay(false) // what fails shows at the next write
	}
	sn.started = true
	s.spawn(func() {
		defer giveBack()
		defer context.AfterFunc(s.ctx, func() { nc.Close() })()
		if sn.slots != nil {
			s.send(slotsSent{c, sn, s.writeSlots(nc, sn)})
			return
		}
		s.send(sent{c, sn, s.sendSnapshot(nc, sn)})
	})
}

// alive is a connection whose other end must take something all the time.
type alive struct {
	net.Conn
	timeout time.Duration
}

func (a alive) Write(b []byte) (n int, err error) {
	const part = 1 << 20 // else a long write to a slow reader would count as none
	for len(b) > 0 && err == nil {
		if err = a.SetWriteDeadline(time.Now().Add(a.timeout)); err != nil {
			break
		}
		var m int
		m, err = a.Conn.Write(b[:min(len(b), part)])
		b = b[m:]
		n += m
	}
	_ = a.SetWriteDeadline(time.Time{}) // the stream may follow on this connection; it fails only if that is closed
	return n, err
}

func (s *server) sendSnapshot(nc net.Conn, sn *sending) error {
	to := alive{nc, sn.timeout}
	more := func() ([]slotKeys, error) { return s.ask(sn.sn) }
	if !sn.eof {
		return sn.sendFile(to, more)
	}
	var random [20]byte
	rand.Read(random[:])
	mark := hex.EncodeToString(random[:])
	if _, err := fmt.Fprintf(to, "$EOF:%s\r\n", mark); err != nil {
		return err
	}
	sn.sn.w.SetOutput(to)
	if _, err := sn.sn.write(more); err != nil {
		return err
	}
	_, err := io.WriteString(to, mark)
	return err
}

// sendFile is for an old client, which wants the length first: all is written to a file that has no name.
func (sn *sending) sendFile(to io.Writer, more func() ([]slotKeys, error)) error {
	tmp, err := os.CreateTemp(sn.dir, fmt.Sprintf("temp-%d-*.rdb", pid))
	if err != nil {
		return err
	}
	defer tmp.Close()
	if err := os.Remove(tmp.Name()); err != nil {
		return err
	}
	sn.sn.w.SetOutput(tmp)
	size, err := sn.sn.write(more)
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

func (s *server) handleSent(ev sent) {
	ev.sn.sn.keys.Close()
	if s.sending[ev.c.client] != ev.sn {
		return // the replica is gone
	}
	if ev.err != nil {
		s.log.warning("SYNC with replica %s failed: %v", ev.c.client.Peer, ev.err)
		s.engine.SnapshotFailed(ev.c.client)
		ev.c.end(true)
		s.drop(ev.c)
		return
	}
	delete(s.sending, ev.c.client)
	s.engine.SnapshotSent(ev.c.client)
}

// stopSending gives up what is sent to a client that is gone.
func (s *server) stopSending(cl *command.Client) {
	if sn := s.sending[cl]; sn != nil {
		if sn.slots == nil && sn.sn.written.Load() < int64(sn.sn.keys.Keys) {
			s.log.warning("Background transfer error: the connection to %s has ended", cl.Peer)
		}
		sn.sn.giveUp()
		if !sn.started {
			sn.sn.keys.Close() // no goroutine will
		}
		delete(s.sending, cl)
	}
}
