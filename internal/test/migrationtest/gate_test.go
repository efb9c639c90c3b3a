package migrationtest

import (
	"bytes"
	"net"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/node/asm"
)

// gateway is a proxy at the client port that a node announces. It can stall a migration at a [gate].
type gateway struct {
	t  testing.TB
	l  net.Listener
	wg sync.WaitGroup

	mu       sync.Mutex
	to       string // the node's own address
	gates    []*gate
	channels int // how many connections of a migration there were since the gates were set
	conns    map[net.Conn]bool
}

// gate is a position in the byte stream of a migration.
type gate struct {
	channel  asm.Channel
	toSource bool
	before   string // the first bytes that are held back
	full     bool   // the sender's buffers fill behind it
	opened   chan struct{}
}

func newGateway(t testing.TB) *gateway {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := &gateway{t: t, l: l, conns: map[net.Conn]bool{}}
	g.wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			g.wg.Go(func() { g.serve(c) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		g.set()
		g.mu.Lock()
		for c := range g.conns {
			c.Close()
		}
		g.mu.Unlock()
		g.wg.Wait()
	})
	return g
}

// set opens the current gates and installs new ones.
func (g *gateway) set(gates ...*gate) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, old := range g.gates {
		old.open()
	}
	for _, n := range gates {
		n.opened = make(chan struct{})
	}
	g.gates, g.channels = gates, 0
}

func (gt *gate) isOpen() bool {
	select {
	case <-gt.opened:
		return true
	default:
		return false
	}
}

func (gt *gate) open() {
	if !gt.isOpen() {
		close(gt.opened)
	}
}

func (g *gateway) serve(client net.Conn) {
	defer client.Close()
	g.mu.Lock()
	to := g.to
	g.conns[client] = true
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		delete(g.conns, client)
		g.mu.Unlock()
	}()
	node, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	defer node.Close()
	first := make([]byte, 64<<10)
	n, err := client.Read(first)
	if err != nil {
		return
	}
	var here [2][]*gate // to the destination, to the source
	if bytes.HasPrefix(first[:n], []byte("*3\r\n$4\r\nAUTH\r\n$19\r\ninternal connection\r\n")) {
		g.mu.Lock()
		for _, gt := range g.gates {
			if int(gt.channel) == g.channels {
				here[b2i(gt.toSource)] = append(here[b2i(gt.toSource)], gt)
			}
		}
		g.channels++
		g.mu.Unlock()
	}
	gone := make(chan struct{}) // closed when either end has disconnected
	var once sync.Once
	end := func() { once.Do(func() { close(gone); client.Close(); node.Close() }) }
	var both sync.WaitGroup
	both.Go(func() { defer end(); pass(node, client, nil, here[0], gone) })
	both.Go(func() { defer end(); pass(client, node, first[:n], here[1], gone) })
	both.Wait()
}

// pass copies bytes until either end disconnects. Bytes held at a gate still arrive after their sender has died, as they would on a network.
func pass(from, to net.Conn, said []byte, gates []*gate, gone chan struct{}) {
	more, quit, ended := make(chan []byte), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer close(more)
		for {
			b := make([]byte, 64<<10)
			n, err := from.Read(b)
			if err != nil {
				return
			}
			select {
			case more <- b[:n]:
			case <-quit:
				return
			}
		}
	}()
	defer func() {
		close(quit)
		from.Close()
		<-ended
	}()
	for over := false; ; {
		free, in := len(said), more
		var opened chan struct{}
		for _, gt := range gates {
			at, complete := find(said, gt.before)
			if at >= free || gt.isOpen() {
				continue
			}
			free = at
			if complete {
				opened = gt.opened
			}
			if complete && gt.full {
				in = nil
			}
		}
		if _, err := to.Write(said[:free]); err != nil {
			return
		}
		said = said[free:]
		if over && opened == nil {
			return
		}
		if over {
			in = nil
		}
		select {
		case b, ok := <-in:
			over = !ok
			said = append(said, b...)
		case <-opened:
		case <-gone:
			return
		}
	}
}

// find is where a text begins in what came, and whether all of it is there; the length of what came if there is nothing of it.
func find(came []byte, text string) (at int, complete bool) {
	if at = bytes.Index(came, []byte(text)); at >= 0 {
		return at, true
	}
	for at = max(0, len(came)-len(text)+1); at < len(came); at++ {
		if bytes.HasPrefix([]byte(text), came[at:]) {
			break
		}
	}
	return at, false
}
