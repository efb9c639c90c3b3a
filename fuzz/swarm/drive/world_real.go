package drive

import (
	"hash/crc32"
	"net"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// realWorld runs a cluster in real time, over TCP.
type realWorld struct{}

// start seeds the node's id with the set-up, and not with a trace: a cluster serves many traces, and each must meet the same ids in its replay.
func (realWorld) start(n *node, spec oracle.NodeSpec) (err error) {
	seed := uint64(crc32.ChecksumIEEE([]byte(n.cluster.setup.String())))
	spec = n.server.WithID(n.server.Driver, spec, feature.NodeID(seed, spec.Name))
	n.Node, err = n.server.Driver.Start(n.cluster.ctx, spec)
	n.control = n.Node
	return err
}

func (realWorld) open(c *conn) (socket, error) {
	nc, err := client.Open(c.node.cluster.ctx, c.node.Addr(), c.node.cluster.patience)
	if err != nil {
		return nil, err
	}
	s := &realSocket{conn: c, nc: nc, written: make(chan struct{}), idle: make(chan struct{}, 1)}
	close(s.written)
	go s.read()
	return s, nil
}

func (realWorld) await(c *conn, limit time.Duration) bool {
	timeout, stop := clock.OnPeer(c.socket.(*realSocket).nc, limit).Timer()
	defer stop()
	for !c.isIdle() {
		select {
		case <-c.socket.(*realSocket).idle:
		case <-timeout:
			return false
		}
	}
	return true
}

// fence is the name of the connection that carries fence requests. No trace file can use that name.
const fence = ""

// deliver falls back on a fence: a reply on another connection shows that the node has read what was sent before.
func (w realWorld) deliver(r *run, c *conn, _ *trace.Step, answersNext bool) {
	if answersNext && w.await(c, replyWait) {
		return
	}
	timeout, stop := clock.In(replyWait).Timer()
	defer stop()
	select {
	case <-c.socket.(*realSocket).written:
	case <-timeout:
	}
	f := r.conn(c.node, fence)
	if f == nil || len(f.state().open) > 0 {
		return
	}
	f.queue(request{args: []string{"PING"}})
	f.flush(0)
	w.await(f, deliveryWait)
}

// realSocket has a goroutine that reads, and one for each write that may block.
type realSocket struct {
	conn *conn
	nc   net.Conn
	// written is closed when all that was sent is in the socket. idle signals that no request is open any more.
	written, idle chan struct{}
	// reading is held while muted is set.
	reading sync.Mutex
	muted   bool
}

// Send ignores errors, because they also end the reader. A short write cannot block if the node has read all that came before.
func (s *realSocket) Send(p []byte) {
	const short = 8 << 10
	if s.conn.drained && len(p) < short && s.Flushed() {
		_, _ = s.nc.Write(p)
		return
	}
	before, done := s.written, make(chan struct{})
	s.written = done
	go func() {
		defer close(done)
		<-before
		_, _ = s.nc.Write(p)
	}()
}

func (s *realSocket) Flushed() bool { return isClosed(s.written) }

func (s *realSocket) Mute(on bool) {
	if on && !s.muted {
		s.reading.Lock()
	} else if !on && s.muted {
		s.reading.Unlock()
	}
	s.muted = on
}

func (s *realSocket) Close() {
	s.nc.Close()
	s.Mute(false)
}

func (s *realSocket) read() {
	buffer := make([]byte, 16<<10)
	for !s.conn.state().closed {
		s.reading.Lock()
		s.reading.Unlock() //nolint:staticcheck // it only waits for the end of a mute
		n, err := s.nc.Read(buffer)
		if n > 0 {
			s.conn.receive(buffer[:n])
		}
		if err != nil {
			s.conn.receive(nil)
		}
		if s.conn.isIdle() {
			select {
			case s.idle <- struct{}{}:
			default:
			}
		}
	}
}
