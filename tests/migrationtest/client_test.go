//go:build slow

package migrationtest

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// waitLimit bounds whatever a test waits for, on a machine that is very busy.
var waitLimit = 90 * time.Second

func dial(addr netip.AddrPort) (*client.Conn, error) {
	return client.Dial(context.Background(), addr, waitLimit)
}

// router sends commands to the node that last owned their slots, and follows MOVED.
type router struct {
	addr  netip.AddrPort
	conns map[netip.AddrPort]*client.Conn
}

func newRouter(first *server) *router {
	return &router{first.Addr(), map[netip.AddrPort]*client.Conn{}}
}

// send sends commands at once, and those that are redirected again, in order. done, if not nil, gets each reply. Any other error reply is
// an error.
func (r *router) send(left [][]string, done func(words []string, reply resp.Value) error) (err error) {
	for tries := 0; len(left) > 0; tries++ {
		if tries == 10 {
			return fmt.Errorf("%q is sent from one node to the other", left[0])
		}
		if r.conns[r.addr] == nil {
			if r.conns[r.addr], err = dial(r.addr); err != nil {
				return err
			}
		}
		replies, err := r.conns[r.addr].Pipeline(left...)
		if err != nil {
			return err
		}
		var redirected [][]string
		for i, v := range replies {
			switch moved, isMoved := strings.CutPrefix(string(v.Str), "MOVED "); {
			case v.IsError() && isMoved:
				redirected = append(redirected, left[i])
				_, owner, _ := strings.Cut(moved, " ")
				r.addr, err = netip.ParseAddrPort(owner)
			case v.IsError():
				err = fmt.Errorf("%q: %s", left[i], v.Str)
			case done != nil:
				err = done(left[i], v)
			}
			if err != nil {
				return err
			}
		}
		left = redirected
	}
	return nil
}

func (r *router) close() {
	for _, c := range r.conns {
		c.Close()
	}
	clear(r.conns)
}

// server is a node with a client of the test's own.
type server struct {
	oracle.Node
	t  testing.TB
	c  *client.Conn
	id string
}

func start(t testing.TB, d oracle.Driver, name string, directives ...[2]string) *server {
	t.Helper()
	n := oracletest.Start(t, d, oracle.NodeSpec{Name: name, Directives: append([][2]string{{"save", `""`}, {"cluster-node-timeout", "15000"}}, directives...)})
	s := &server{Node: n, t: t}
	s.connect()
	t.Cleanup(func() { s.c.Close() })
	s.id = s.text("CLUSTER", "MYID")
	return s
}

// connect makes the test's client, also to a server that was started again.
func (s *server) connect() {
	s.t.Helper()
	s.c.Close()
	var err error
	if s.c, err = dial(s.Addr()); err != nil {
		s.t.Fatal(err)
	}
}

// ask is the reply to a command that must not fail.
func (s *server) ask(words ...string) resp.Value {
	s.t.Helper()
	v, err := s.c.Do(words...)
	if err != nil || v.IsError() {
		s.t.Fatalf("%s %q: %s %v", s.Name(), words, v.Str, err)
	}
	return v
}

func (s *server) text(words ...string) string { s.t.Helper(); return string(s.ask(words...).Str) }

// until waits for a command to answer a text that has all words.
func (s *server) until(command string, words ...string) {
	s.t.Helper()
	last := ""
	for end := time.Now().Add(waitLimit); time.Now().Before(end); time.Sleep(5 * time.Millisecond) { // polls
		last = resp.Text(s.ask(strings.Fields(command)...))
		missing := false
		for _, w := range words {
			missing = missing || !strings.Contains(last, w)
		}
		if !missing {
			return
		}
	}
	s.t.Fatalf("%s %s: no %q in %s\n%s", s.Name(), command, words, last, s.Log())
}

// untilLogged waits for a text in what the server logs from a mark on.
func (s *server) untilLogged(mark int, text string) {
	s.t.Helper()
	for end := time.Now().Add(waitLimit); !strings.Contains(s.Log()[mark:], text); time.Sleep(5 * time.Millisecond) { // polls
		if time.Now().After(end) {
			s.t.Fatalf("%s does not log %q\n%s", s.Name(), text, s.Log())
		}
	}
}

// pair joins two masters that own half of the slots each.
func pair(t testing.TB, a, b *server) {
	t.Helper()
	a.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191")
	b.ask("CLUSTER", "ADDSLOTSRANGE", "8192", "16383")
	b.ask("CLUSTER", "SET-CONFIG-EPOCH", "1")
	join(t, a, b)
}

func join(t testing.TB, a *server, others ...*server) {
	t.Helper()
	for _, b := range others {
		a.ask("CLUSTER", "MEET", "127.0.0.1", fmt.Sprint(b.Addr().Port()), fmt.Sprint(b.BusAddr().Port()))
	}
	for _, s := range append(others, a) {
		s.until("CLUSTER INFO", "cluster_state:ok", fmt.Sprintf("cluster_known_nodes:%d", len(others)+1))
	}
}
