package liar

import (
	"io"
	"net"
	"regexp"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// piped returns both ends of a connection, the first with the fault.
func piped(t *testing.T, wrap func(net.Conn) net.Conn) (client, server net.Conn) {
	t.Helper()
	a, b := net.Pipe()
	for _, c := range []net.Conn{a, b} {
		t.Cleanup(func() { c.Close() })
		if err := c.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
	}
	return wrap(a), b
}

// say writes text in pieces of a few bytes.
func say(c net.Conn, text []byte) {
	for len(text) > 0 {
		n := min(7, len(text))
		if _, err := c.Write(text[:n]); err != nil {
			return
		}
		text = text[n:]
	}
	c.Close()
}

func TestClient(t *testing.T) {
	l := &Fault{Command: "CLUSTER INFO", Reply: regexp.MustCompile(`state:fail`), With: "state:ok"}
	client, server := piped(t, l.Client)
	go io.Copy(io.Discard, server)
	for _, words := range [][]string{{"CLUSTER", "NODES"}, {"cluster", "info"}, {"PING"}} {
		if _, err := client.Write(resp.AppendCommandStrings(nil, words...)); err != nil {
			t.Fatal(err)
		}
	}
	go say(server, []byte("$10\r\nstate:fail\r\n>1\r\n+state:fail\r\n$12\r\nstate:fail\r\n\r\n+PONG\r\n$9\r\ncut sh"))
	got, err := io.ReadAll(client)
	want := "$10\r\nstate:fail\r\n>1\r\n+state:fail\r\n$10\r\nstate:ok\r\n\r\n+PONG\r\n$9\r\ncut sh"
	if err != nil || string(got) != want {
		t.Errorf("%v\ngot  %q\nwant %q", err, got, want)
	}
}

func TestPeer(t *testing.T) {
	frame := func(typ bus.Type, epoch uint64) []byte {
		p := &bus.Packet{Type: typ, CurrentEpoch: epoch, Body: new(bus.Ping)}
		return p.Seal().Append(nil)
	}
	l := &Fault{Packet: "PONG", Set: []string{"currentEpoch=0"}}
	client, server := piped(t, l.Peer)
	go say(server, append(append(frame(bus.TypePing, 7), frame(bus.TypePong, 7)...), "no packet"...))
	got, err := io.ReadAll(client)
	want := string(frame(bus.TypePing, 7)) + string(frame(bus.TypePong, 0)) + "no packet"
	if err != nil || string(got) != want {
		t.Errorf("%v: %d bytes, want %d, or other ones", err, len(got), len(want))
	}
}

// A reader that gives up for a moment misses nothing.
func TestTimeout(t *testing.T) {
	l := &Fault{Reply: regexp.MustCompile(`a`), With: "b"}
	client, server := piped(t, l.Client)
	go func() {
		_, _ = server.Write([]byte("+a"))
		_, _ = server.Write([]byte("a\r\n"))
	}()
	if err := client.SetReadDeadline(time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	buf := make([]byte, 10)
	if n, err := client.Read(buf); !isTimeout(err) {
		t.Fatalf("%d %v", n, err)
	}
	if err := client.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if n, err := client.Read(buf); string(buf[:n]) != "+bb\r\n" || err != nil {
		t.Errorf("%q %v", buf[:n], err)
	}
}

func TestCheck(t *testing.T) {
	for want, l := range map[string]Fault{
		"a fault must change either replies or packets":                      {},
		"Fault.Command applies only to replies; set Fault.Reply or clear it": {Command: "GET", Set: []string{"ver=2"}},
		`a packet has no field "version"`:                                    {Set: []string{"version=2"}},
		`ver=x: "x" is not a number of 16 bits`:                              {Set: []string{"ver=x"}},
	} {
		if err := l.Check(); err == nil || err.Error() != want {
			t.Errorf("%+v: %v, want %s", l, err, want)
		}
	}
}
