package server

import (
	"errors"
	"net"
	"syscall"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// conn is the connection of a client. All of it is the owner's.
type conn struct {
	stream
	client  *command.Client
	in      *resp.CommandReader
	dropped bool
	running bool  // its command goes on, and others are attended to
	over    int64 // since when more than the soft limit of output waits, ms; 0: it does not
	weight  int64 // see weigh
	replies int   // the capacity of its reply buffer after the last write
}

// The events of clients.
type (
	accepted struct{ nc net.Conn }
	hungUp   struct{ c *conn }
)

// readAtOnce is how much is read from a client before others have their turn, in bytes.
const readAtOnce = 64 << 10

// handleAccepted takes in a new client or turns it away.
// Mirrors networking.c:acceptCommonHandler and clientAcceptHandler.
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
		e := &ear{outbox: out, done: make(chan struct{}, 1)}
		c.stream, listen = e, func() { s.spawn(func() { e.listen(s, c) }) }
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
		c.write([]byte("-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user.\r\n"))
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

// hear takes what has come from a client, and executes it.
func (s *server) hear(c *conn) {
	if c.dropped || c.running || c.client.Closing() {
		return
	}
	before := c.in.Offset() + int64(len(c.in.Buffered()))
	c.in.Unauthenticated = s.engine.Unauthenticated(c.client)
	c.in.Kept = c.client.Held()
	err := c.in.FillIn(s.read[:s.readSize(c)])
	if err == errNothing {
		c.in.Leave()
		return
	}
	n := c.in.Offset() + int64(len(c.in.Buffered())) - before
	s.traffic.Received += n
	s.traffic.Reads++
	s.input.note(s.now, int64(len(c.in.Buffered())))
	c.client.BytesIn += n
	if err != nil { // the end, or the query buffer limit: no word is said
		if errors.Is(err, resp.ErrQueryBufferLimit) {
			s.engine.QueryLimitReached(c.client, c.in.Buffered())
		}
		s.hangUp(c)
		return
	}
	s.proceed(c)
}

// proceed executes what a client has sent, up to a command that blocks it. A protocol error is answered once all before it was.
func (s *server) proceed(c *conn) {
	c.running = true
	defer func() { c.running = false }()
	for !c.client.Blocked() && !c.client.Closing() {
		if c.in.Unauthenticated = s.engine.Unauthenticated(c.client); !c.in.Unauthenticated { // the command before may have changed it
			s.foresee(c)
		}
		args, ok, err := c.in.Next()
		if err != nil {
			wrong, is := errors.AsType[*resp.ProtocolError](err)
			if !is {
				s.hangUp(c)
				return
			}
			s.engine.ProtocolError(c.client, wrong.Reply(nil))
			break
		}
		if !ok {
			break
		}
		c.client.Inline = c.in.Inline()
		s.engine.Keep(c.in.Large(args))
		s.engine.Execute(c.client, args)
		if len(c.client.Out) > freeReplies && s.overLimit(c) {
			s.cut(c)
			return
		}
	}
	c.in.Leave()
	s.weigh(c)
}

// foresee prepares the keyspace for the next commands of a pipeline. Most have one key, their first argument.
func (s *server) foresee(c *conn) {
	s.ahead = c.in.Ahead(s.ahead[:0], store.Foreseen)
	if len(s.ahead) < 2 {
		return
	}
	s.keys = s.keys[:0]
	for _, args := range s.ahead {
		if len(args) > 1 {
			s.keys = append(s.keys, args[1])
		}
	}
	s.engine.DB.Foresee(s.keys)
}

// hangUp ends a connection that the other end has ended, or that cannot go on.
func (s *server) hangUp(c *conn) {
	c.end(true)
	s.drop(c)
}

// flush writes the output of a client and ends it if it is closing.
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
		} else {
			c.give(cl.Out)
		}
		cl.BytesOut += int64(len(cl.Out))
		if cl.Replica() {
			s.traffic.ReplicaIn += int64(len(cl.Out))
		} else {
			s.traffic.Sent += int64(len(cl.Out))
		}
	}
	if cap(cl.Out) > c.replies {
		s.traffic.RepliesGrown++
	}
	if cl.Out = cl.Out[:0]; !keep {
		cl.Out = nil
		s.traffic.RepliesShrunk++
	}
	c.replies = cap(cl.Out)
	s.startSending(c)
	switch {
	case cl.Closing():
		c.end(now)
		s.drop(c)
	case over:
		s.cut(c)
	default:
		s.weigh(c)
	}
}

// drop forgets a client.
func (s *server) drop(c *conn) {
	if c.dropped {
		return
	}
	c.dropped = true
	delete(s.conns, c.client)
	s.endLag(c)
	s.weigh(c)
	s.stopSending(c.client)
	s.engine.Disconnect(c.client)
}

// maxKeptReply is the largest reply buffer that a client keeps.
const maxKeptReply = 64 << 10
