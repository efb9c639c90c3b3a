package execute_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var source, destination = netip.MustParseAddrPort("127.0.0.1:1"), netip.MustParseAddrPort("127.0.0.1:2")

const online = "*1\r\n*2\r\n$5\r\nnodes\r\n*1\r\n*4\r\n$4\r\nport\r\n:1\r\n$6\r\nhealth\r\n$6\r\nonline"

// cluster is two nodes with one counter. The client sends one request at a time, so it needs no lock.
type cluster struct {
	counter int
	// odd are the replies that the source gives to a command before its right ones.
	odd   map[string][]string
	calls []string // that the destination has got
}

func (c *cluster) dial(_ context.Context, at netip.AddrPort) (*client.Conn, error) {
	if at != source && at != destination {
		return nil, nil
	}
	ours, theirs := net.Pipe()
	go func() {
		for r := resp.NewReader(theirs, resp.Limits{}); ; {
			v, err := r.Read()
			if err != nil {
				return
			}
			var words []string
			for _, e := range v.Elems {
				words = append(words, string(e.Str))
			}
			fmt.Fprint(theirs, c.reply(at, words), "\r\n")
		}
	}()
	conn := client.New(ours, time.Minute)
	conn.Serial = true
	return conn, nil
}

func (c *cluster) reply(at netip.AddrPort, words []string) string {
	request := strings.Join(words, " ")
	if at == destination {
		c.calls = append(c.calls, request)
	} else if odd := c.odd[request]; len(odd) > 0 {
		c.odd[request] = odd[1:]
		return odd[0]
	}
	switch request {
	case "INCR k":
		c.counter++
		return fmt.Sprint(":", c.counter)
	case "SET k 0":
		c.counter = 0
	}
	return "+OK"
}

func TestTrafficClient(t *testing.T) {
	loading := []string{"-LOADING", "-LOADING"}
	for _, tc := range []struct {
		odd           map[string][]string
		want, reaches string
	}{
		{odd: map[string][]string{"INCR k": {"-TRYAGAIN later", "-CLUSTERDOWN", "-ASK 1 127.0.0.1:2"}}, reaches: "ASKING,INCR k"},
		{odd: map[string][]string{"INCR k": {"-MOVED 1 127.0.0.1:2"}}, reaches: "INCR k"},
		{odd: map[string][]string{"PING": loading}},
		{odd: map[string][]string{"INCR k": {":2"}}, want: "applied more than once"},
		{odd: map[string][]string{"INCR k": {":1"}}, want: "was lost"},
		{odd: map[string][]string{"INCR k": {"-ERR not now"}}, want: "is refused: -ERR not now"},
		{odd: map[string][]string{"INCR k": {"-MOVED 1 127.0.0.1:10002"}}, want: "names 127.0.0.1:10002, where no node"},
		{odd: map[string][]string{"INCR k": {"-MOVED 1"}}, want: "names no address"},
		{odd: map[string][]string{"CLUSTER SLOTS": loading}, want: "CLUSTER SLOTS is refused"},
		{odd: map[string][]string{"PING": loading, "CLUSTER SHARDS": {online}}, want: "online while it loads"},
	} {
		c, name := &cluster{odd: tc.odd}, fmt.Sprint(tc.odd)
		err := (&execute.TrafficClient{Key: "k", First: source, Dial: c.dial}).Start(t.Context())()
		if (err == nil) != (tc.want == "") || !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
		if got := strings.Join(c.calls, ","); got != tc.reaches || c.counter != 0 {
			t.Errorf("%s: the destination got %q, want %q; the counter ends at %d", name, got, tc.reaches, c.counter)
		}
	}
}
