package leakcheck

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// replyTimeout is how long the node may take to answer.
const replyTimeout = 30 * time.Second

// socket is a node that runs in this process, with its peers.
type socket struct {
	src         *source
	client, bus netip.AddrPort
	peers       [nodes]net.Listener // nil for the node itself
	serving     sync.WaitGroup
}

// Socket sends mutated packets to a node over loopback. Its peers are listeners that answer every packet with a valid PONG. Addresses and
// ports are never mutated, because the node would dial them.
func Socket(ctx context.Context, o Options) (samples []Sample, err error) {
	src, err := newSource(o.Seed)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "slotdiff-garbage-")
	if err != nil {
		return nil, fmt.Errorf("garbage: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s := &socket{src: src}
	defer s.close()
	if err := s.listen(); err != nil {
		return nil, fmt.Errorf("garbage: %w", err)
	}
	ctx, stop := context.WithCancel(ctx)
	var log bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- server.Main(ctx, []string{
			"--port", portOf(s.client), "--cluster-port", portOf(s.bus), "--bind", "127.0.0.1", "--dir", dir,
			"--cluster-enabled", "yes", "--cluster-node-timeout", "1000", "--loglevel", "warning", "--save", "",
			"--logfile", filepath.Join(dir, "log"),
		}, &log, &log)
	}()
	defer func() {
		stop()
		if code := <-ended; code != 0 && err == nil {
			err = fmt.Errorf("garbage: the node exited with status %d: %s", code, log.String())
		}
	}()
	return o.run(ctx, func(uint64) error { return s.begin(ctx) }, func(sent uint64) (uint64, error) {
		return s.batch(min(linkLife, o.Packets-sent, packetsPerReset-sent%packetsPerReset))
	})
}

// listen opens the peers' listeners, finds free ports for the node under test, and writes the ports into the packets.
func (s *socket) listen() error {
	ports := map[bus.ID]uint16{}
	for i := range s.src.file.Nodes {
		line := &s.src.file.Nodes[i]
		l, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return err
		}
		if ports[line.ID] = addrOf(l).Port(); line.Myself() {
			s.bus = addrOf(l)
			defer l.Close() // kept until all ports are known, so that they differ
		} else {
			s.peers[hostOf(line)] = l
		}
	}
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s.client = addrOf(l)
	for _, f := range s.src.frames {
		patch(f, ports)
	}
	for host, peer := range s.peers {
		if peer != nil {
			patch(s.src.pongs[host], ports)
			s.serving.Go(func() { s.serve(peer, s.src.pongs[host]) })
		}
	}
	return l.Close()
}

func addrOf(l net.Listener) netip.AddrPort { return l.Addr().(*net.TCPAddr).AddrPort() }

func portOf(addr netip.AddrPort) string { return strconv.Itoa(int(addr.Port())) }

// patch rewrites a packet's addresses to loopback. Each node's client port is set to its bus port.
func patch(frame []byte, ports map[bus.ID]uint16) {
	pkt, err := bus.Parse(frame)
	if err != nil {
		panic(err) // our own node produced this packet
	}
	pkt.Port, pkt.PPort, pkt.CPort = ports[pkt.Sender], 0, ports[pkt.Sender]
	if body, ok := pkt.Body.(*bus.Ping); ok {
		for i := range body.Gossip {
			g := &body.Gossip[i]
			g.IP, g.Port, g.PPort, g.CPort = bus.IPFrom("127.0.0.1"), ports[g.ID], 0, ports[g.ID]
		}
	}
	pkt.Append(frame[:0])
}

// address reports whether byte i of a frame is, or may be taken for, part of an address.
func address(i int) bool {
	if i < bus.HeaderLen {
		isPort := i >= 10 && i < 12
		isIP := i >= 2168 && i < 2214
		isPPortOrCPort := i >= 2246 && i < 2250
		return isPort || isIP || isPPortOrCPort
	}
	in := (i - bus.HeaderLen) % bus.GossipLen // in packets of any type: the type may have been mutated
	isIPOrPorts := in >= 48 && in < 98
	isPPort := in >= 100 && in < 102
	return isIPOrPorts || isPPort
}

// begin resets the node and lets it meet the others again.
func (s *socket) begin(ctx context.Context) error {
	c, err := s.dialClient(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	commands := [][]string{{"cluster", "reset", "hard"}, {"cluster", "set-config-epoch", "1"}}
	for i := range s.src.file.Nodes {
		if line := &s.src.file.Nodes[i]; !line.Myself() {
			port := portOf(addrOf(s.peers[hostOf(line)]))
			commands = append(commands, []string{"cluster", "meet", "127.0.0.1", port, port})
		} else if line.Slots != nil {
			words := []string{"cluster", "addslots"}
			for n := range line.Slots.All() {
				words = append(words, strconv.Itoa(int(n)))
			}
			commands = append(commands, words)
		}
	}
	for _, words := range commands {
		if _, err := c.Text(words...); err != nil {
			return fmt.Errorf("%s: %w", strings.Join(words, " "), err)
		}
	}
	// The meeting is complete when no node is in handshake.
	for end := time.Now().Add(replyTimeout); ; {
		text, err := c.Text("cluster", "nodes")
		lines := client.NodeLines(text)
		switch {
		case err != nil:
			return err
		case len(lines) >= nodes && !slices.ContainsFunc(lines, func(l client.NodeLine) bool { return l.Has("handshake") }):
			return nil
		case time.Now().After(end):
			return fmt.Errorf("timed out waiting for the node's handshakes after a reset; CLUSTER NODES shows:\n%s", text)
		}
	}
}

// dialClient opens a connection for commands, as soon as the node listens.
func (s *socket) dialClient(ctx context.Context) (*client.Conn, error) {
	for end := time.Now().Add(replyTimeout); ; {
		c, err := client.Dial(ctx, s.client, replyTimeout)
		if err == nil || ctx.Err() != nil || time.Now().After(end) {
			return c, err
		}
	}
}

// batch writes up to most packets on a new connection and returns their number. It stops after a packet that makes the node close the link.
// The node processes packets in order, so it has seen all of them when it closes its end.
func (s *socket) batch(most uint64) (n uint64, err error) {
	var out []byte
	for bad := false; n < most && !bad; {
		frame, closes := s.src.next(address)
		if (loopback.Guard{}).Frame(frame) == nil { // a mutated type or count can turn other bytes into an address
			out, n, bad = append(out, frame...), n+1, closes
		}
	}
	c, err := net.DialTCP("tcp4", nil, net.TCPAddrFromAddrPort(s.bus))
	if err != nil {
		return 0, err
	}
	defer c.Close()
	_ = c.SetDeadline(time.Now().Add(replyTimeout)) // it fails only on a closed connection
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() { _, _ = io.Copy(io.Discard, c) }) // until the node closes it, or the deadline
	// Any other error means that the node has closed the connection, as it may.
	if _, err = c.Write(out); errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	_ = c.CloseWrite() // it may be closed already
	return n, nil
}

// close stops the peers.
func (s *socket) close() {
	for _, l := range s.peers {
		if l != nil {
			l.Close()
		}
	}
	s.serving.Wait()
}

// serve makes a listener look like a cluster node: it answers every packet with a PONG.
func (s *socket) serve(l net.Listener, pong []byte) {
	ctx, closeLinks := context.WithCancel(context.Background())
	defer closeLinks()
	for c, err := l.Accept(); err == nil; c, err = l.Accept() {
		s.serving.Go(func() {
			defer c.Close()
			defer context.AfterFunc(ctx, func() { c.Close() })()
			for r := bufio.NewReader(c); skipPacket(r); {
				if _, err := c.Write(pong); err != nil {
					return
				}
			}
		})
	}
}

// skipPacket reads one packet, and reports whether there was one.
func skipPacket(r *bufio.Reader) bool {
	prefix, _ := r.Peek(bus.PrefixLen) // a short prefix yields no frame length
	n, err := bus.FrameLen(prefix)
	if err == nil {
		_, err = r.Discard(n)
	}
	return err == nil && n > 0
}
