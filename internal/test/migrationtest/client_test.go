package migrationtest

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// waitLimit bounds whatever a test waits for, on a machine that is very busy.
var waitLimit = 90 * time.Second

// client is a connection to a server.
type client struct {
	nc net.Conn
	in *resp.Reader
}

func dial(addr string) (*client, error) {
	nc, err := net.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	return &client{nc, resp.NewReader(nc, resp.Limits{})}, nil
}

// do sends a command; an error reply is no error here.
func (c *client) do(words ...string) (resp.Value, error) {
	if err := c.nc.SetDeadline(time.Now().Add(waitLimit)); err != nil {
		return resp.Value{}, err
	}
	if _, err := c.nc.Write(resp.AppendCommandStrings(nil, words...)); err != nil {
		return resp.Value{}, err
	}
	return c.in.Read()
}

// server is a node with a client of the test's own.
type server struct {
	oracle.Node
	t  testing.TB
	c  *client
	id string
}

func start(t testing.TB, d oracle.Driver, name string, directives ...[2]string) *server {
	t.Helper()
	n := oracletest.Start(t, d, oracle.NodeSpec{Name: name, Directives: append([][2]string{{"save", `""`}, {"cluster-node-timeout", "15000"}}, directives...)})
	s := &server{Node: n, t: t}
	s.connect()
	t.Cleanup(func() { s.c.nc.Close() })
	s.id = s.text("CLUSTER", "MYID")
	return s
}

// connect makes the test's client, also to a server that was started again.
func (s *server) connect() {
	s.t.Helper()
	if s.c != nil {
		s.c.nc.Close()
	}
	var err error
	if s.c, err = dial(s.Addr().String()); err != nil {
		s.t.Fatal(err)
	}
}

// ask is the reply to a command that must not fail.
func (s *server) ask(words ...string) resp.Value {
	s.t.Helper()
	v, err := s.c.do(words...)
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
