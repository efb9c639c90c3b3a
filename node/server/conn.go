package server

import (
	"errors"
	"net"
	"syscall"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// conn is a client connection. Only the event loop accesses it.
type conn struct {
	stream
	client        *command.Client
	in            *resp.CommandReader
	dropped       bool
	running       bool  // its command is executing; set so that Attend does not read from it
	overSoftSince int64 // when its output exceeded the soft limit, in ms; zero while below it
	memory        int64 // bytes counted toward maxmemory-clients
	replyCap      int   // the capacity of its reply buffer after the last write
}

// Client events.
type (
	accepted     struct{ nc net.Conn }
	clientClosed struct{ c *conn }
)

// readAtOnce is the most bytes read from one client before the others get their turn.
const readAtOnce = 64 << 10

// handleAccepted registers or rejects a new client. Mirrors networking.c:acceptCommonHandler and clientAcceptHandler.
func (s *server) handleAccepted(nc net.Conn) {
	peer, local := nc.RemoteAddr(), nc.LocalAddr()
	if tcp, is := nc.(*net.TCPConn); is {
		keepAlive(tcp, s.cfg.Int("tcp-keepalive"))
	}
	c := &conn{}
	listen, fd := func() {}, descriptor(nc)
	if s.sockets != nil {
		so, err := s.sockets.adopt(nc)
		if err != nil {
			s.log.warning("Accepting client connection: %v", err)
			return
		}
		so.c, c.stream, fd = c, so, so.fd
	} else {
		out, err := s.newOutbox(nc)
		if err != nil {
			nc.Close()
			return
		}
		e := &clientReader{outbox: out, done: make(chan struct{}, 1)}
		c.stream, listen = e, func() { s.spawn(func() { e.readLoop(s, c) }) }
	}
	if int64(s.engine.Connections()) >= s.cfg.Int("maxclients") {
		what := "clients + cluster connections"
		if s.engine.Standalone() {
			what = "clients"
		}
		c.write([]byte("-ERR max number of " + what + " reached\r\n"))
		s.engine.Rejected()
		c.end(false)
		return
	}
	if tcp, is := peer.(*net.TCPAddr); is && s.cfg.Bool("protected-mode") && s.engine.NeedsNoPassword() && !tcp.IP.IsLoopback() {
		c.write([]byte("-DENIED Redis is running in protected mode because protected mode is enabled " +
			"and no password is set for the default user.\r\n"))
		s.engine.Rejected()
		c.end(false)
		return
	}
	c.in = resp.NewCommandReader(c.stream, s.queryLimits())
	if _, is := peer.(*net.UnixAddr); is {
		name := s.cfg.Text("unixsocket") + ":0"
		c.client = s.engine.Connect(name, name)
		c.client.Unix = true
	} else {
		c.client = s.engine.Connect(peer.String(), local.String())
	}
	c.client.FD = fd
	s.conns[c.client] = c
	listen()
}

// descriptor returns the file descriptor of a connection, or -1.
func descriptor(nc net.Conn) int {
	fd := -1
	if sc, is := nc.(syscall.Conn); is {
		if raw, err := sc.SyscallConn(); err == nil {
			_ = raw.Control(func(of uintptr) { fd = int(of) }) // it fails only for a closed connection
		}
	}
	return fd
}

// readClient reads from a client and executes the commands that are complete. Mirrors networking.c:readQueryFromClient.
func (s *server) readClient(c *conn) {
	if c.dropped || c.running || c.client.Closing() {
		return
	}
	before := c.in.Offset() + int64(len(c.in.Buffered()))
	c.in.Unauthenticated = s.engine.Unauthenticated(c.client)
	c.in.Kept = c.client.Held()
	err := c.in.FillIn(s.readBuf[:s.readSize(c)])
	if err == errWouldBlock {
		c.in.Leave()
		return
	}
	s.inputArrived()
	n := c.in.Offset() + int64(len(c.in.Buffered())) - before
	s.traffic.Received += n
	s.traffic.Reads++
	s.input.note(s.now, int64(len(c.in.Buffered())))
	c.client.BytesIn += n
	if err != nil { // EOF or the query buffer limit: close without a reply
		if errors.Is(err, resp.ErrQueryBufferLimit) {
			s.engine.QueryLimitReached(c.client, c.in.Buffered())
		}
		s.closeClient(c)
		return
	}
	if b := c.in.Buffered(); len(b) > 0 && (b[0] == '\n' || b[0] == '\r') {
		s.engine.EmptyLine(c.client)
	}
	s.processInput(c)
}

// processInput executes a client's buffered commands until one blocks it. A protocol error is reported after the replies to all earlier
// commands.
func (s *server) processInput(c *conn) {
	c.running = true
	defer func() { c.running = false }()
	for !c.client.Blocked() && !c.client.Closing() {
		if c.in.Unauthenticated = s.engine.Unauthenticated(c.client); !c.in.Unauthenticated { // the previous command may have changed it
			s.prefetch(c)
		}
		args, ok, err := c.in.Next()
		if err != nil {
			wrong, is := errors.AsType[*resp.ProtocolError](err)
			if !is {
				s.closeClient(c)
				return
			}
			s.engine.ProtocolError(c.client, wrong.Reply(nil))
			break
		}
		if !ok {
			break
		}
		if s.engine.PromotionPending() {
			s.performReady()
		}
		c.client.Inline = c.in.Inline()
		s.engine.Keep(c.in.Large(args))
		s.engine.Execute(c.client, args)
		if len(c.client.Out) > uncheckedOutput && s.overLimit(c) {
			s.closeOverLimit(c)
			return
		}
	}
	c.in.Leave()
	s.updateMemory(c)
}

// prefetch warms the CPU cache for the next commands of a pipeline. It assumes that the first argument is a key, as it is for most
// commands.
func (s *server) prefetch(c *conn) {
	s.ahead = c.in.Ahead(s.ahead[:0], store.MaxPrefetch)
	if len(s.ahead) < 2 {
		return
	}
	s.keys = s.keys[:0]
	for _, args := range s.ahead {
		if len(args) > 1 {
			s.keys = append(s.keys, args[1])
		}
	}
	s.engine.DB.Prefetch(s.keys)
}

// closeClient closes a connection immediately, discarding pending output.
func (s *server) closeClient(c *conn) {
	c.end(true)
	s.drop(c)
}

// flush writes a client's output, and closes the connection if the client is closing or over its limit.
func (s *server) flush(cl *command.Client) {
	c := s.conns[cl]
	if c == nil {
		return
	}
	over := s.overLimit(c)
	now := cl.ClosingNow() || over
	keep := cap(cl.Out) <= maxKeptReply
	if len(cl.Out) > 0 && !now {
		s.traffic.Writes++
		s.output.note(s.now, c.queued()+int64(len(cl.Out)))
		if keep {
			c.write(cl.Out)
		} else if kept := c.writeOwned(cl.Out); !kept {
			cl.Recycle(cl.Out)
		}
		cl.BytesOut += int64(len(cl.Out))
		if cl.Replica() {
			s.traffic.ReplicaIn += int64(len(cl.Out))
		} else {
			s.traffic.Sent += int64(len(cl.Out))
		}
	}
	if cap(cl.Out) > c.replyCap {
		s.traffic.RepliesGrown++
	}
	if cl.Out = cl.Out[:0]; !keep {
		cl.Out = nil
		s.traffic.RepliesShrunk++
	}
	c.replyCap = cap(cl.Out)
	s.startSending(c)
	switch {
	case cl.Closing():
		c.end(now)
		s.drop(c)
	case over:
		s.closeOverLimit(c)
	default:
		s.updateMemory(c)
	}
}

// flushDirty flushes every client that has output or is closing.
func (s *server) flushDirty() {
	for _, cl := range s.engine.TakeDirty() {
		s.flush(cl)
	}
}

// drop releases the state of a client whose connection has been closed.
func (s *server) drop(c *conn) {
	if c.dropped {
		return
	}
	c.dropped = true
	delete(s.conns, c.client)
	s.clearSoftLimit(c)
	s.updateMemory(c)
	s.stopSending(c.client)
	s.engine.Disconnect(c.client)
}

// maxKeptReply is the capacity, in bytes, above which a client's reply buffer is freed after a write.
const maxKeptReply = 64 << 10
