package bus

import (
	"errors"
	"net"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// peers holds the ports of the actors, and gives each link that a node dials to that node's side.
type peers struct {
	held   [busgen.ActorCount]*oracle.Port
	ports  busgen.Ports
	listen [busgen.ActorCount]net.Listener
	wg     sync.WaitGroup
	nodes  []*side
}

// open listens for every actor. The caller closes p, also after an error.
func (p *peers) open(sides ...*side) error {
	p.nodes = sides
	for a := range busgen.ActorCount {
		if err := p.hold(a); err != nil {
			return err
		}
	}
	return nil
}

// hold takes a pair of ports for an actor and listens on its bus port.
func (p *peers) hold(a int) error {
	for range 5 {
		port, err := oracle.AcquirePort()
		if err != nil {
			return err
		}
		l, err := resources.Noted(net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port.Bus())))))
		if err != nil {
			if port.Release(); errors.Is(err, syscall.EADDRINUSE) {
				continue
			}
			return err
		}
		p.held[a], p.ports[a], p.listen[a] = port, port.Client(), l
		p.wg.Go(func() { p.accept(a, l) })
		return nil
	}
	return errors.New("no free port for a puppet")
}

// accept accepts the links that nodes dial. The sender of the first frame identifies the side.
func (p *peers) accept(a int, l net.Listener) {
	const senderEnd = 80
	// Until the first packet has come, it is not known which node has dialed. So this is no limit on a node: [side.awaitDial] has that.
	const greetingTime = 5 * time.Minute
	for {
		nc, err := resources.Noted(l.Accept())
		if err != nil {
			return
		}
		nc = p.nodes[0].gaps.tls.Server(clock.Conn(nc))
		p.wg.Go(func() {
			_ = nc.SetReadDeadline(time.Now().Add(greetingTime))
			c := &conn{nc: nc, in: true}
			var err error
			for len(c.buf) < senderEnd && err == nil {
				err = c.fill()
			}
			for _, s := range p.nodes {
				if err == nil && s.accept(a, c, bus.View(c.buf).Sender()) {
					return
				}
			}
			c.close()
		})
	}
}

// close stops the nodes and releases the ports.
func (p *peers) close() {
	for _, s := range p.nodes {
		s.stop()
	}
	for a, l := range p.listen {
		if l != nil {
			l.Close()
		}
		if p.held[a] != nil {
			p.held[a].Release()
		}
	}
	p.wg.Wait()
}

// meetCommand makes a node meet an actor. It leaves out the bus port, which is the default one, because some servers do not take it.
func (p *peers) meetCommand(a int) []string {
	return []string{"CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(int(p.ports[a]))}
}
