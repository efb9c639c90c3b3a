// Package puppet is a scripted peer on the Redis Cluster bus. A puppet listens on its own bus port, dials nodes, sends
// any bytes, valid or not, and queues what it receives.
//
// It keeps no cluster state, detects no failures and never acts on its own, except that with auto=pong it answers PING and MEET. It dials
// only loopback addresses, and sends no packet that would make a node dial others. It takes the wire format from wire/bus and must never
// import node/, because the tester must not depend on the code under test.
package puppet

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/tcpreset"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Names of links.
const (
	// Out is the link that Dial makes unless it is given another name.
	Out = "out"
	// In matches any link that a node has opened to the puppet. Their own names are in1, in2, ... in order of arrival.
	In = "in"
)

// Config describes a puppet.
type Config struct {
	// Name and Seed give the puppet its node id; see [ID].
	Name string
	Seed uint64
	// Port is the client port that the puppet announces; nothing listens there until [Puppet.Listen]. Its bus port is
	// Port+10000. 0 takes any free bus port from 10001 on, and the client port that belongs to it.
	Port uint16
	// Words are the first template, as for [Puppet.Set].
	Words []string
	// Omit is removed from received packets. The trace has them in full.
	Omit bus.Omit
	// NoSecret leaves Redis's internal secret out of every packet that the puppet builds. It is for nodes of another dialect, to which
	// that extension means something else.
	NoSecret bool
	// Guard says which addresses its packets may name besides those on loopback.
	Guard loopback.Guard
	// Lag delays every packet, which exposes scripts that do not wait for delivery. Each link gets its own delay between Lag and
	// twice Lag, so packets on different links can overtake each other.
	Lag time.Duration
	// TLS carries the connections that nodes open to the puppet. A link that it dials uses the transport of that call's context.
	TLS *transport.TLS
	// SmallBuffers makes the links that nodes open hold only a few packets, so that their writes are cut short or would block.
	SmallBuffers bool
	// Relay, if set, wraps the connection of each link.
	Relay func(net.Conn) net.Conn
	// Trace, if set, is called for every opened and closed link and for all bytes, in order for each link. It is called concurrently and
	// must not call the puppet.
	Trace func(TraceEvent)
}

// ID returns the node ID for a seed and a puppet's name.
func ID(seed uint64, name string) bus.ID {
	sum := sha1.Sum([]byte(strconv.FormatUint(seed, 10) + "/" + name))
	return bus.IDFrom(hex.EncodeToString(sum[:]))
}

// TraceKind says what a [TraceEvent] is about.
type TraceKind uint8

// The kinds of trace events.
const (
	TraceOpen  TraceKind = iota // the link was opened
	TraceIn                     // a frame arrived, or part of one before the link failed
	TraceOut                    // bytes were sent
	TraceClose                  // either side closed the link
)

// TraceEvent is one thing that happened on a link.
type TraceEvent struct {
	Kind    TraceKind
	At      time.Time
	Puppet  string
	Link    string
	Inbound bool // the node opened the link
	Local   netip.AddrPort
	Remote  netip.AddrPort
	Bytes   []byte // the receiver must not keep or change them
}

// Puppet is one scripted peer. Its methods may be called from several goroutines.
type Puppet struct {
	cfg      Config
	listener net.Listener
	wg       sync.WaitGroup

	// answering is read-locked while an automatic answer is built and written, so that none with an old template is written after Set.
	answering sync.RWMutex

	mu       sync.Mutex
	tmpl     Template
	links    []*link
	inbound  int    // inbound links accepted so far
	arrivals uint64 // events so far, over all links
	changed  chan struct{}
	clients  *net.TCPListener // the client port; nil until Listen
	closed   bool
}

// New starts a puppet: its bus port accepts links when New returns. Close ends it.
func New(cfg Config) (*Puppet, error) {
	l, err := listen(cfg.Port, cfg.SmallBuffers)
	if err != nil {
		return nil, fmt.Errorf("puppet %s: %w", cfg.Name, err)
	}
	p := &Puppet{cfg: cfg, listener: l, changed: make(chan struct{})}
	p.tmpl = NewTemplate(ID(cfg.Seed, cfg.Name), p.BusAddr().Port())
	p.tmpl.noSecret = cfg.NoSecret
	if err := p.Set(cfg.Words...); err != nil {
		l.Close()
		return nil, err
	}
	p.wg.Go(p.accept)
	return p, nil
}

// shrinkBuffers gives a socket a small window and small segments. Linux derives the send buffer of the peer from the size of a segment, so
// that shrinks too, from megabytes on loopback. A system that refuses an option merely has larger buffers.
func shrinkBuffers(_, _ string, c syscall.RawConn) error {
	return c.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 2*2304)
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 2304+12) // a short PUBLISH packet, and TCP's time stamps
	})
}

// listen opens the bus port that belongs to client port, or any from 10001 on.
func listen(client uint16, small bool) (net.Listener, error) {
	lc := net.ListenConfig{KeepAlive: -1} // over loopback it only costs system calls
	if small {
		lc.Control = shrinkBuffers
	}
	if client != 0 {
		if int(client)+bus.PortIncrement > 65535 {
			return nil, fmt.Errorf("client port %d has no bus port: adding %d exceeds 65535", client, bus.PortIncrement)
		}
		return resources.Noted(lc.Listen(context.Background(), "tcp4", fmt.Sprintf("127.0.0.1:%d", int(client)+bus.PortIncrement)))
	}
	l, err := resources.Noted(lc.Listen(context.Background(), "tcp4", "127.0.0.1:0"))
	if err != nil {
		return nil, err
	}
	if port := l.Addr().(*net.TCPAddr).Port; port <= bus.PortIncrement {
		l.Close()
		return nil, fmt.Errorf("free port %d is too small for a bus port, which must be above %d", port, bus.PortIncrement)
	}
	return l, nil
}

// Name is the puppet's name.
func (p *Puppet) Name() string { return p.cfg.Name }

// BusAddr is where the puppet listens.
func (p *Puppet) BusAddr() netip.AddrPort { return addrPort(p.listener.Addr()) }

// Addr is the client address that belongs to BusAddr.
func (p *Puppet) Addr() netip.AddrPort {
	a := p.BusAddr()
	return netip.AddrPortFrom(a.Addr(), a.Port()-bus.PortIncrement)
}

// Close closes the bus port and every link, and waits for the puppet's goroutines. A blocked Recv returns net.ErrClosed.
func (p *Puppet) Close() error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		p.wg.Wait()
		return nil
	}
	p.closed = true
	links := p.links
	if p.clients != nil {
		p.clients.Close()
	}
	p.wake()
	p.mu.Unlock()
	err := p.listener.Close()
	for _, l := range links {
		l.close()
	}
	p.wg.Wait()
	return err
}

// wake wakes every blocked Recv. p.mu is held.
func (p *Puppet) wake() {
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *Puppet) accept() {
	for {
		conn, err := resources.Noted(p.listener.Accept())
		if err != nil {
			return // the listener is closed
		}
		conn = p.cfg.TLS.Server(clock.Conn(conn))
		p.mu.Lock()
		p.inbound++
		name := In + strconv.Itoa(p.inbound)
		p.mu.Unlock()
		if err := p.addLink(name, true, conn); err != nil {
			conn.Close()
		}
	}
}

// Dial opens a named link to the bus port at addr; "" means Out. It replaces a closed link of that name, with its unread events. An open
// one is an error.
func (p *Puppet) Dial(ctx context.Context, addr netip.AddrPort, name string) error {
	name = cmp.Or(name, Out)
	if !addr.Addr().IsLoopback() {
		return p.errorf(name, "%s is not a loopback address", addr)
	}
	if isInboundName(name) {
		return p.errorf(name, "the name is reserved for links that nodes open")
	}
	d := net.Dialer{KeepAlive: -1}
	conn, err := resources.Noted(d.DialContext(ctx, "tcp", addr.String()))
	if err != nil {
		return p.errorf(name, "%w", err)
	}
	conn = transport.In(ctx).Client(clock.Conn(conn))
	if err := p.addLink(name, false, conn); err != nil {
		conn.Close()
		return err
	}
	return nil
}

// addLink registers conn under name and starts its reader.
func (p *Puppet) addLink(name string, inbound bool, conn net.Conn) error {
	l := &link{puppet: p, name: name, inbound: inbound, conn: conn, open: true}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return p.errorf(name, "%w", net.ErrClosed)
	}
	if i := slices.IndexFunc(p.links, func(old *link) bool { return old.name == name }); i >= 0 {
		if p.links[i].open {
			return p.errorf(name, "there is an open link of that name")
		}
		p.links = slices.Delete(p.links, i, i+1)
	}
	if p.cfg.Relay != nil {
		l.conn = p.cfg.Relay(l.conn)
	}
	if p.cfg.Lag > 0 {
		l.conn = newDelayedConn(l.conn, p.cfg.Lag+rand.N(p.cfg.Lag))
	}
	p.links = append(p.links, l)
	l.trace(TraceOpen, nil)
	p.wg.Go(l.read)
	p.wake()
	return nil
}

// find returns the link with that name. In selects the newest open inbound link, or net.ErrClosed if all have ended. "" selects Out if it
// exists, and otherwise the newest open link. p.mu is held.
func (p *Puppet) find(name string) (*link, error) {
	var newest *link
	ended := false
	for _, l := range p.links {
		ended = ended || name == In && l.inbound
		if l.name == name || name == "" && l.name == Out {
			return l, nil
		}
		if l.open && (name == "" || name == In && l.inbound) {
			newest = l
		}
	}
	switch {
	case newest != nil:
		return newest, nil
	case name == "":
		return nil, p.errorf("", "%w", ErrNoOpenLink)
	case ended:
		return nil, p.errorf(name, "%w", net.ErrClosed)
	}
	return nil, p.errorf(name, "%w", ErrNoLink)
}

// Send writes bytes to a link in one piece; see [Puppet.SendPieces] for link names. If the node has closed the link, the error wraps
// net.ErrClosed, unless the system has not noticed yet.
func (p *Puppet) Send(ctx context.Context, link string, b []byte) error {
	return p.SendPieces(ctx, link, b)
}

// SendPieces writes b to a link in pieces: the first ends at the first cut, and so on. Each piece is a
// write of its own, and the link sends without delay; the node may still read several at once. A cut
// beyond the end or before the one preceding it is an error. The link is In or "" for the newest open one
// (inbound, or any unless there is one called Out), or a link's own name.
func (p *Puppet) SendPieces(ctx context.Context, link string, b []byte, cuts ...int) error {
	p.mu.Lock()
	l, err := p.find(link)
	p.mu.Unlock()
	if err != nil {
		return err
	}
	from := 0
	for _, cut := range append(slices.Clip(cuts), len(b)) {
		if cut < from || cut > len(b) {
			return p.errorf(l.name, "cannot cut %d bytes at %d after %d", len(b), cut, from)
		}
		if err := l.write(ctx, b[from:cut]); err != nil {
			return err
		}
		from = cut
	}
	return nil
}

// Flood writes n copies of frame to a link as fast as the node takes them.
func (p *Puppet) Flood(ctx context.Context, link string, frame []byte, n int) error {
	const batch = 64 << 10
	per := max(1, batch/max(1, len(frame)))
	buf := bytes.Repeat(frame, max(0, min(per, n)))
	for n > 0 {
		k := min(per, n)
		if err := p.Send(ctx, link, buf[:k*len(frame)]); err != nil {
			return err
		}
		n -= k
	}
	return nil
}

// AwaitLink returns when a node has opened the named link, or ctx ends. It does not wait for a link that has ended, or for one that the
// puppet must dial itself. The name is as for [Puppet.SendPieces].
func (p *Puppet) AwaitLink(ctx context.Context, name string) {
	p.await(ctx, func() bool {
		_, err := p.find(name)
		return err != nil && !errors.Is(err, net.ErrClosed) && (isInboundName(name) || name == "" && len(p.links) == 0)
	})
}

// AwaitGreetings returns when a puppet with auto=pong has handled the first packet on each link that nodes have opened, or ctx ends.
func (p *Puppet) AwaitGreetings(ctx context.Context) {
	p.await(ctx, func() bool {
		return p.tmpl.AutoPong && slices.ContainsFunc(p.links, func(l *link) bool { return l.inbound && !l.used })
	})
}

// await returns when pending is false, the puppet is closed, or ctx ends. pending is called with p.mu held.
func (p *Puppet) await(ctx context.Context, pending func() bool) {
	for ctx.Err() == nil {
		p.mu.Lock()
		done, changed := p.closed || !pending(), p.changed
		p.mu.Unlock()
		if done {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// Gone reports whether a link is closed or does not exist. The name is as for [Puppet.SendPieces].
func (p *Puppet) Gone(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	l, err := p.find(name)
	return err != nil || !l.open
}

// CloseLink closes a link, whose name is then free for [Puppet.Dial]. Its queued frames can still be received, followed by a Closed event.
// The name is as for [Puppet.SendPieces].
func (p *Puppet) CloseLink(name string) error { return p.closeLink(name, false) }

// ResetLink is CloseLink with a TCP reset.
func (p *Puppet) ResetLink(name string) error { return p.closeLink(name, true) }

func (p *Puppet) closeLink(name string, reset bool) error {
	p.mu.Lock()
	l, err := p.find(name)
	p.mu.Unlock()
	if err != nil {
		return err
	}
	if reset {
		tcpreset.Arm(l.conn)
	}
	l.close()
	// Only the link's reader marks it as closed. A Dial that came before that would find the name taken.
	p.await(context.Background(), func() bool { return l.open })
	return nil
}

// These errors say that a step named a link which nobody has opened.
var (
	ErrNoLink     = errors.New("there is no such link")
	ErrNoOpenLink = errors.New("there is no open link")
)

func (p *Puppet) errorf(link, format string, args ...any) error {
	where := "puppet " + p.cfg.Name
	if link != "" {
		where += " link " + link
	}
	return fmt.Errorf(where+": "+format, args...)
}

// addrPort is a as a value; an IPv4 address is never in its IPv6 form.
func addrPort(a net.Addr) netip.AddrPort {
	ap := a.(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}
