package leaks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// replyTimeout is how long the node may take to answer.
const replyTimeout = 30 * time.Second

// socket is a complete node that runs in this process, with the links of its actors.
type socket struct {
	ctx    context.Context
	port   *oracle.Port
	client *client.Conn
	ports  busgen.Ports
	actors [busgen.ActorCount]*net.TCPListener
	links  [busgen.LinkCount]*link
}

// link is a connection on the bus. reading ends when the node has closed it.
type link struct {
	net.Conn
	reading sync.WaitGroup
}

// overSocket feeds a complete node over loopback.
func (e *Engine) overSocket(ctx context.Context, seed uint64) (_ []sample, err error) {
	dir, err := os.MkdirTemp("", "slotdiff-garbage-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s := &socket{ctx: ctx}
	for a := range busgen.ActorCount + 1 { // the last pair of ports is the node's
		if s.port, err = oracle.AcquirePort(); err != nil {
			return nil, err
		}
		defer s.port.Release()
		if a < busgen.ActorCount {
			if s.actors[a], err = net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(local(s.port.Bus()))); err != nil {
				return nil, err
			}
			defer s.actors[a].Close()
			s.ports[a] = s.port.Client()
		}
	}
	defer clock.Self().Serve(local(s.port.Client()), local(s.port.Bus()))()
	var log bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- server.Main(ctx, []string{
			"--port", strconv.Itoa(int(s.port.Client())), "--bind", "127.0.0.1", "--dir", dir,
			"--cluster-enabled", "yes", "--cluster-node-timeout", "1000", "--loglevel", "warning", "--save", "",
			"--logfile", filepath.Join(dir, "log"),
		}, &log, &log)
	}()
	defer func() {
		stop()
		if code := <-ended; code != 0 && err == nil {
			err = fmt.Errorf("garbage: the node exited with status %d: %s", code, log.String())
		}
		s.closeLinks()
	}()
	for end := clock.Self().Limit(ctx, replyTimeout); s.client == nil; { // until the node listens
		if s.client, err = client.Dial(ctx, local(s.port.Client()), replyTimeout); err != nil && (ctx.Err() != nil || end.Passed()) {
			return nil, err
		}
	}
	defer s.client.Close()
	return e.feed(ctx, seed, s, leastInterval) // a reset waits for the node's timer, so it cannot precede every episode
}

func local(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

// Reset implements [node].
func (s *socket) Reset(met []int, b *busgen.Bindings) error {
	s.closeLinks()
	if _, err := s.client.Text("CLUSTER", "RESET", "HARD"); err != nil {
		return err
	}
	id, err := s.client.Text("CLUSTER", "MYID")
	b.ID, b.Ports = bus.IDFrom(id), &s.ports
	for _, a := range met {
		_, refused := s.client.Text("CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(int(s.ports[a])))
		err = cmp.Or(err, refused)
	}
	for _, a := range met {
		err = cmp.Or(err, s.answer(a, b))
	}
	return err
}

// answer completes the node's handshake with an actor. It drops the links that the node has dialed before its reset.
func (s *socket) answer(a int, b *busgen.Bindings) error {
	end := clock.Self().Limit(s.ctx, replyTimeout)
	for first := make(bus.View, bus.HeaderLen); s.ctx.Err() == nil; {
		_ = s.actors[a].SetDeadline(end.Time()) // here and below, it fails only on a closed socket
		c, err := s.actors[a].Accept()
		if os.IsTimeout(err) && !end.Passed() {
			continue
		} else if err != nil {
			return err
		}
		c = clock.Conn(c)
		_ = c.SetDeadline(time.Now().Add(replyTimeout))
		if _, err := io.ReadFull(c, first); err == nil && first.Sender() == b.ID {
			pong, _ := busgen.Handshake(a)
			_, err = s.open(pong.Link, c).Write(busgen.Localize(nil, pong.Frame, b))
			return err
		}
		c.Close()
	}
	return s.ctx.Err()
}

// Perform implements [node]. It leaves out the links that the node dials. They outlast an episode, so the end of one packet and the beginning of
// another could add up to an address.
func (s *socket) Perform(st *busgen.Step) error {
	switch l := s.links[st.Link.Index()]; {
	case st.Do == busgen.DoAdmin:
		_, err := s.client.Do(st.Args...)
		return err
	case st.Link.Which == busgen.In:
	case st.Do == busgen.DoClose:
		s.close(st.Link)
	case st.Do == busgen.DoDial:
		s.close(st.Link)
		c, err := transport.DialTCP(s.ctx, local(s.port.Bus()), replyTimeout)
		if err != nil {
			return err
		}
		s.open(st.Link, c)
	case st.Do == busgen.DoSend && l != nil:
		_ = l.SetDeadline(time.Now().Add(replyTimeout))
		// Any other error means that the node has closed the link, as it may.
		if _, err := l.Write(st.Frame); errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}
	return nil
}

func (s *socket) open(name busgen.Link, c net.Conn) *link {
	l := &link{Conn: c}
	l.reading.Go(func() { _, _ = io.Copy(io.Discard, c) })
	s.links[name.Index()] = l
	return l
}

// close ends a link. The node processes packets in order, so it has seen all of them when it closes its end.
func (s *socket) close(name busgen.Link) {
	if l := s.links[name.Index()]; l != nil {
		_ = l.SetDeadline(time.Now().Add(replyTimeout))
		_ = l.Conn.(interface{ CloseWrite() error }).CloseWrite() // the node may have closed it already
		l.reading.Wait()
		l.Close()
		s.links[name.Index()] = nil
	}
}

func (s *socket) closeLinks() {
	for i := range s.links {
		s.close(busgen.LinkAt(i))
	}
}
