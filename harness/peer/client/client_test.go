package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// server is a scripted in-process server.
type server struct {
	addr netip.AddrPort
	done chan struct{}
}

// serve replies to each write with the result of answer. An empty result closes the connection.
func serve(t *testing.T, answer func(command string) string) *server {
	t.Helper()
	addr := setuptest.Serve(t, func(c net.Conn) {
		r := resp.NewReader(c, resp.Limits{})
		for v, err := r.Read(); err == nil; v, err = r.Read() {
			var words []string
			for _, e := range v.Elems {
				words = append(words, string(e.Str))
			}
			out := answer(strings.Join(words, " "))
			if _, err := c.Write([]byte(out)); out == "" || err != nil {
				return
			}
		}
	})
	return &server{addr, make(chan struct{})}
}

func (s *server) Addr() netip.AddrPort  { return s.addr }
func (s *server) Done() <-chan struct{} { return s.done }
func (s *server) Err() error            { return errors.New("exit status 1") }

func dial(t *testing.T, s *server) *Conn {
	t.Helper()
	c, err := Dial(t.Context(), s.Addr(), 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestRepliesAreKept(t *testing.T) {
	longtest.Slow(t)
	c := dial(t, serve(t, func(cmd string) string { return "$" + string(rune('0'+len(cmd))) + "\r\n" + cmd + "\r\n" }))
	r, err := c.Pipeline([]string{"one"}, []string{"three"}, []string{"x"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Do("other"); err != nil {
		t.Fatal(err)
	}
	if string(r[0].Str)+string(r[1].Str)+string(r[2].Str) != "onethreex" {
		t.Errorf("the replies read %q %q %q after another command", r[0].Str, r[1].Str, r[2].Str)
	}
}

// Raw replies are returned unchanged. They include push messages, which are not counted.
func TestWindows(t *testing.T) {
	longtest.Slow(t)
	const window = ">1\r\n+hello\r\n+one\r\n:2\r\n"
	s := serve(t, func(string) string { return window + "+end\r\n" })
	c := dial(t, s)
	if err := c.Write([]byte("*0\r\n*1\r\n$1\r\nx\r\n")); err != nil {
		t.Fatal(err)
	}
	if c.Same([]byte(">1\r\n+other\r\n")) {
		t.Error("other bytes are the same")
	}
	raw, ends, err := c.Frames(2, nil, nil)
	if err != nil || string(raw) != window || len(ends) != 3 || ends[2] != len(window) {
		t.Errorf("Frames gives %q, %v, %v", raw, ends, err)
	}
	if raw, _, err := c.Frames(0, []byte("end\r\n"), nil); err != nil || string(raw) != "+end\r\n" {
		t.Errorf("up to the mark it is %q, %v", raw, err)
	}
}

func TestReadErrors(t *testing.T) {
	longtest.Slow(t)
	c := dial(t, serve(t, func(cmd string) string {
		switch cmd {
		case "bye":
			return ""
		case "what":
			return "+ok\r\nwhat\r\n"
		}
		return "*0\r\n"
	}))
	if _, err := c.Read(10 * time.Millisecond); !IsTimeout(err) {
		t.Errorf("nothing comes: %v", err)
	}
	if _, err := c.Do("bye"); !errors.Is(err, ErrClosed) || !c.Closed() {
		t.Errorf("the server hangs up: %v", err)
	}
	c = dial(t, serve(t, func(string) string { return "+ok\r\nwhat\r\n" }))
	if _, err := c.Do("what"); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the error is permanent
		_, err := c.Read(time.Second)
		if f, ok := errors.AsType[*resp.FormatError](err); !ok || f.Offset != 5 {
			t.Errorf("bytes that are no reply: %v", err)
		}
	}
	if _, err := Dial(t.Context(), netip.MustParseAddrPort("192.0.2.1:1"), time.Second); err == nil || !strings.Contains(err.Error(), "not on loopback") {
		t.Errorf("another machine: %v", err)
	}
}

func TestHealth(t *testing.T) {
	longtest.Slow(t)
	if err := Health(t.Context(), serve(t, func(string) string { return "-ERR busy\r\n" })); err != nil {
		t.Errorf("a server that answers: %v", err)
	}
	ended := serve(t, func(string) string { return "" })
	time.AfterFunc(time.Millisecond, func() { close(ended.done) })
	if err := Health(t.Context(), ended); !errors.Is(err, ErrEnded) || !strings.Contains(err.Error(), "exit status 1") {
		t.Errorf("a server that ends: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Health(ctx, serve(t, func(string) string { return "+PONG\r\n" })); !errors.Is(err, context.Canceled) {
		t.Errorf("nobody waits for the answer: %v", err)
	}
}

const sound = "07c37dfeb235213a872192d90877d0cd55635b91 127.0.0.1:30004@31004 slave e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 0 1426238317239 4 connected\n" +
	"e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 127.0.0.2:30001@31001 myself,master - 0 0 1 connected 0-16383\n"

func TestReadNodes(t *testing.T) {
	self, err := ReadNodes(sound)
	if err != nil || self != (Self{"e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca", "master", true, false}) {
		t.Errorf("%+v, %v", self, err)
	}
	for _, tt := range []struct{ old, new, want string }{
		{"myself,", "", "no line is myself"},
		{" slave ", " myself,slave ", "myself stands twice"},
		{"myself,master", "myself", "neither master nor slave"},
		{"07c3", "07C3", "is not an id of 40"},
		{"@31004", "@0", "is not a port"},
		{"127.0.0.1", "", "not an address that can be dialled"},
		{"127.0.0.1", "127.0.1", "not an address that can be dialled"},
		{"127.0.0.1", "\x01", "control character"},
		{" connected 0-16383", "", "has 7 fields"},
	} {
		_, err := ReadNodes(strings.Replace(sound, tt.old, tt.new, 1))
		if _, ok := errors.AsType[*Broken](err); !ok || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%q for %q: %v, want %q", tt.new, tt.old, err, tt.want)
		}
	}
}

// A node may change its role between two queries of a check. One that only contradicts itself is broken, even for a moment.
func TestRoleChangesDuringCheck(t *testing.T) {
	longtest.Slow(t)
	const m, s = "master", "slave"
	for name, tc := range map[string]struct {
		nodes, role []string // the successive answers, of which the last repeats
		broken      bool
	}{
		"a promotion":             {nodes: []string{s, m}, role: []string{m}},
		"a demotion":              {nodes: []string{m, s}, role: []string{s}},
		"ROLE is wrong once":      {nodes: []string{m}, role: []string{s, m}, broken: true},
		"wrong after a promotion": {nodes: []string{s, m}, role: []string{m, s}, broken: true},
		"the role keeps changing": {nodes: []string{s, m, s, m, s, m}, role: []string{m}, broken: true},
	} {
		next := func(answers *[]string) string {
			first := (*answers)[0]
			if len(*answers) > 1 {
				*answers = (*answers)[1:]
			}
			return first
		}
		c := dial(t, serve(t, func(cmd string) string {
			switch cmd {
			case "CLUSTER NODES":
				if next(&tc.nodes) == m {
					return string(resp.AppendBulk(nil, []byte(sound)))
				}
				asReplica := strings.NewReplacer("myself,", "", " slave ", " myself,slave ").Replace(sound)
				return string(resp.AppendBulk(nil, []byte(asReplica)))
			case "ROLE":
				return string(resp.AppendCommandStrings(nil, next(&tc.role)))
			}
			return "+PONG\r\n"
		}))
		_, _, err := c.Check(NoInfoReplication | NoDBSize)
		if (err != nil) != tc.broken || err != nil && !strings.Contains(err.Error(), "ROLE says") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestViolationDoesNotHideLaterOnes(t *testing.T) {
	nodes := strings.Repeat("a", 40) + " :7000@0 myself,master - 0 0 0 connected 0-16383\n"
	answers := map[string]string{
		"PING": "+PONG\r\n", "ROLE": "*1\r\n$5\r\nslave\r\n", "CLUSTER NODES": string(resp.AppendBulk(nil, []byte(nodes))),
		"INFO replication": "+role:slave\r\n", "DBSIZE": ":1\r\n", "KEYS *": "*0\r\n", "INFO keyspace": "+\r\n",
	}
	_, _, err := dial(t, serve(t, func(cmd string) string { return answers[cmd] })).Check(0)
	want := []string{"CLUSTER NODES: bus port", "ROLE says", "INFO replication does not say", "DBSIZE is 1"}
	begins := func(err error, text string) bool { return strings.HasPrefix(err.Error(), text) }
	if got := failure.OfCheck(err); !slices.EqualFunc(got, want, begins) || err.Error() != got[0].Error() {
		t.Errorf("got %q, which reads %q", got, err)
	}
}

func TestInvariants(t *testing.T) {
	longtest.Slow(t)
	answers := map[string]string{
		"PING": "+PONG\r\n", "ROLE": "*1\r\n$6\r\nmaster\r\n",
		"CLUSTER NODES":    string(resp.AppendBulk(nil, []byte(sound))),
		"INFO replication": string(resp.AppendBulk(nil, []byte("# Replication\r\nrole:master\r\n"))),
		"DBSIZE":           ":2\r\n", "KEYS *": "*2\r\n$1\r\na\r\n$1\r\nb\r\n", "INFO keyspace": "+\r\n",
		"CLUSTER COUNTKEYSINSLOT 15495": ":1\r\n", "CLUSTER GETKEYSINSLOT 15495 1000000": "*1\r\n$1\r\na\r\n",
		"CLUSTER COUNTKEYSINSLOT 3300": ":1\r\n", "CLUSTER GETKEYSINSLOT 3300 1000000": "*1\r\n$1\r\nb\r\n",
	}
	for _, tt := range []struct{ command, says, want string }{
		{"PING", "+PONG\r\n", ""},
		{"ROLE", "*1\r\n$5\r\nslave\r\n", "CLUSTER NODES says master"},
		{"INFO replication", "+role:slave\r\n", "INFO replication does not say role:master"},
		{"CLUSTER COUNTKEYSINSLOT 3300", ":2\r\n", "COUNTKEYSINSLOT 3300 is 2"},
		{"CLUSTER GETKEYSINSLOT 3300 1000000", "*1\r\n$1\r\na\r\n", `GETKEYSINSLOT 3300 lists "a"`},
		{"DBSIZE", ":3\r\n", "DBSIZE is 3, the slots of all keys hold 2"},
	} {
		c := dial(t, serve(t, func(cmd string) string {
			if cmd == tt.command {
				return tt.says
			}
			return answers[cmd]
		}))
		id, _, err := c.Check(0)
		if tt.want == "" {
			if err != nil || id != "e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca" {
				t.Errorf("a sound node: %s, %v", id, err)
			}
			continue
		}
		if _, ok := errors.AsType[*Broken](err); !ok || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s says %q: %v, want %q", tt.command, tt.says, err, tt.want)
		}
	}
}

func TestUnreadableNamesTheColumn(t *testing.T) {
	for line, want := range map[string]string{
		"id h:1@2 master - 0 0 3 connected 0-5 [7->-x]": "",
		"id h:1@2 master - 0 0 3":                       "column 8, the link state, is missing",
		"id h:1@2 master - 0 0 3 0-5":                   "column 8, the link state, is missing",
		"id h:1@2 master - 0 3 connected 0-5":           "column 7 is not the config epoch",
		"id master - 0 0 3 connected":                   "column 2 is not the address",
		"id h:1@2 master - 0 0 3 connected 0,5":         "are not slots",
	} {
		if got := UnreadableColumn(line); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

// Other servers have their own ids, spacing and line endings.
func TestNodeLines(t *testing.T) {
	lines := NodeLines("A h:1@2,host,shard-id=s  myself,primary - 0 0 3 connected 0-5 [7->-B] [8-<-C] \r\n" +
		"B :0 replica A - - 0 up\nC h:1 master - 0 0 x connected\nvars currentEpoch 1 lastVoteEpoch 0\n")
	if len(lines) != 2 {
		t.Fatalf("%d lines", len(lines))
	}
	a, b := lines[0], lines[1]
	got := fmt.Sprintln(a.ID, a.Hostname(), a.Aux("shard-id"), a.Has("myself"), a.Master == "", a.Epoch, a.Slots.String(), a.Migrating, a.Importing, b.Master, b.Link)
	if want := "A host s true true 3 0-5 map[7:B] map[8:C] A up\n"; got != want {
		t.Errorf("got %swant %s", got, want)
	}
}

// An interrupted run has only seconds to write its report, and cannot wait for a server that hangs.
func TestPingEndsWithItsContext(t *testing.T) {
	longtest.Slow(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	addr := setuptest.Serve(t, func(c net.Conn) {
		c.Read(make([]byte, 1))
		interrupt()
		io.Copy(io.Discard, c)
	})
	if err := Ping(ctx, addr, time.Hour); !IsTimeout(err) {
		t.Errorf("got %v", err)
	}
}
