package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// scene makes Redis send some packets. Its script panics with a failure at the first error.
type scene struct {
	name   string
	script func(*stage)
}

// failure is the panic value of a script; runScene turns it into an error.
type failure struct{ error }

// stage holds the real nodes and puppets of one scene.
type stage struct {
	ctx     context.Context
	driver  oracle.Driver
	dir     string // receives the fixtures
	closers []func() error
}

// runScene runs a scene and cleans up after it.
func runScene(ctx context.Context, driver oracle.Driver, dir string, s scene) (err error) {
	ctx, cancel := context.WithTimeout(ctx, sceneTime)
	defer cancel()
	st := &stage{ctx: ctx, driver: driver, dir: dir}
	defer func() {
		for _, end := range slices.Backward(st.closers) {
			err = cmp.Or(err, end())
		}
	}()
	defer func() {
		switch f := recover().(type) {
		case nil:
		case failure:
			err = f.error
		default:
			panic(f)
		}
	}()
	s.script(st)
	return nil
}

func (s *stage) fail(format string, args ...any) { panic(failure{fmt.Errorf(format, args...)}) }

func (s *stage) must(err error) {
	if err != nil {
		s.fail("%w", err)
	}
}

// capture saves a frame under a name, with how Redis was made to send it.
func (s *stage) capture(name string, frame []byte, how string) {
	s.must(write(s.dir, name, s.driver.Identity().Short(), how, frame))
	fmt.Printf("%-24s %5d bytes  %s\n", name, len(frame), how)
}

// server is a real node with one client connection.
type server struct {
	stage *stage
	node  oracle.Node
	conn  *client.Conn
}

// node starts a real node.
func (s *stage) node(name string, directives ...[2]string) *server {
	n, err := s.driver.Start(s.ctx, oracle.NodeSpec{
		Name:       name,
		Directives: append([][2]string{{"cluster-node-timeout", "2000"}}, directives...),
	})
	s.must(err)
	s.closers = append(s.closers, n.Stop)
	conn, err := client.Dial(s.ctx, n.Addr(), sceneTime)
	s.must(err)
	s.closers = append(s.closers, func() error { conn.Close(); return nil })
	return &server{stage: s, node: n, conn: conn}
}

// do runs a command and returns its reply as text. An error reply ends the scene.
func (n *server) do(words ...string) string {
	v, err := n.conn.Do(words...)
	n.stage.must(err)
	if v.IsError() {
		n.stage.fail("%s: %s: %s", n.node.Name(), strings.Join(words, " "), v.Str)
	}
	return string(v.Str)
}

// until repeats a command until want accepts its reply.
func (n *server) until(what string, want func(reply string) bool, words ...string) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !want(n.do(words...)) {
		select {
		case <-tick.C:
		case <-n.stage.ctx.Done():
			n.stage.fail("%s: timed out waiting for %s; last %s:\n%s", n.node.Name(), what, strings.Join(words, " "), n.do(words...))
		}
	}
}

// puppet starts a puppet that answers pings.
func (s *stage) puppet(name string, words ...string) *puppet.Puppet {
	p, err := puppet.New(puppet.Config{Name: name, Words: append([]string{"auto=pong"}, words...)})
	s.must(err)
	s.closers = append(s.closers, p.Close)
	return p
}

// meet introduces p to n, and waits until the handshake is complete.
func (n *server) meet(p *puppet.Puppet) {
	a := p.Addr()
	n.do("CLUSTER", "MEET", a.Addr().String(), fmt.Sprint(a.Port()), fmt.Sprint(p.BusAddr().Port()))
	n.knows(p.ID(), "connected", "!handshake")
}

// knows waits until a node's line in CLUSTER NODES has every word. A word that starts with "!" must be absent.
func (n *server) knows(id bus.ID, words ...string) {
	n.until(id.String()+" "+strings.Join(words, " "), func(reply string) bool {
		for line := range strings.Lines(reply) {
			if !strings.HasPrefix(line, id.String()) {
				continue
			}
			for _, w := range words {
				w, not := strings.CutPrefix(w, "!")
				if strings.Contains(line, w) == not {
					return false
				}
			}
			return true
		}
		return false
	}, "CLUSTER", "NODES")
}

// id is the node's own id.
func (n *server) id() bus.ID { return bus.IDFrom(n.do("CLUSTER", "MYID")) }

// send makes a puppet send a packet to a node, and opens the link if necessary.
func (s *stage) send(p *puppet.Puppet, n *server, words []string, lines ...string) {
	b, err := p.Build(words, lines)
	s.must(err)
	if p.Send(s.ctx, puppet.Out, b) != nil {
		s.must(p.Dial(s.ctx, n.node.BusAddr(), puppet.Out))
		s.must(p.Send(s.ctx, puppet.Out, b))
	}
}

// await reads packets of a type from a puppet until want accepts one. A nil want accepts any.
func (s *stage) await(p *puppet.Puppet, t bus.Type, link string, want func(*bus.Packet, *bus.Ping) bool) []byte {
	for last := "none"; ; {
		ev, err := p.Recv(s.ctx, puppet.OfType(t, link))
		if err != nil {
			s.fail("no matching %s: %w; last: %s", t, err, last)
		}
		if ev.Closed {
			s.fail("the link %s was closed", ev.Link)
		}
		pkt, err := bus.Detect(ev.Frame).Parse(ev.Frame)
		s.must(err)
		ping, _ := pkt.Body.(*bus.Ping)
		if want == nil || want(pkt, ping) {
			return ev.Frame
		}
		last = bus.FrameText(ev.Frame)
	}
}

// ask sends PINGs until want accepts the PONG, whose gossip entries are chosen at random.
func (s *stage) ask(p *puppet.Puppet, n *server, want func(*bus.Packet, *bus.Ping) bool) []byte {
	for {
		s.send(p, n, []string{"PING"})
		frame := s.await(p, bus.TypePong, puppet.Out, nil)
		if pkt, _ := bus.Parse(frame); want(pkt, pkt.Body.(*bus.Ping)) { // await has parsed it before
			return frame
		}
	}
}

// write saves a frame as two files in dir.
func write(dir, name, source, how string, frame []byte) error {
	var b bytes.Buffer
	fmt.Fprintf(&b, "# source: %s\n# how: %s\n", source, how)
	for line := range slices.Chunk(frame, 32) {
		fmt.Fprintf(&b, "%x\n", line)
	}
	base := filepath.Join(dir, name)
	if err := os.WriteFile(base+".hex", b.Bytes(), 0o644); err != nil {
		return err
	}
	return os.WriteFile(base+".txt", []byte(bus.Detect(frame).FrameText(frame)), 0o644)
}
