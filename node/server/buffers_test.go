//go:build slow

package server

import (
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// CLIENT LIST shows each client's memory: a partial command, a transaction, and unread output.
func TestBuffersOfClients(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--client-output-buffer-limit", "pubsub 0 0 0")
	own(t, n)
	named := func(name string, sends ...string) {
		c, r := n.dialClient()
		io.WriteString(c, "CLIENT SETNAME "+name+"\r\n"+strings.Join(sends, ""))
		if v, err := r.Read(); err != nil || v.IsError() {
			t.Fatalf("%s: %s, %v", name, v.Str, err)
		}
	}
	field := func(name, field string) int {
		for line := range strings.Lines(n.do("CLIENT", "LIST")) {
			if m := regexp.MustCompile(" " + field + `=(\d+) `).FindStringSubmatch(line); m != nil && strings.Contains(line, " name="+name+" ") {
				v, _ := strconv.Atoi(m[1])
				return v
			}
		}
		return -1
	}
	named("half", "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5000\r\n", strings.Repeat("x", 4000))
	named("multi", "MULTI\r\nSET k 12345\r\n")
	named("deaf", "SUBSCRIBE c\r\n")
	named("idle")
	eventually(t, "the node holds half a command", func() bool { return field("half", "qbuf") > 4000 })
	eventually(t, "the node holds a transaction", func() bool { return field("multi", "multi-mem") == len("SETk12345") })
	eventually(t, "the node has a subscriber", func() bool { return n.do("PUBLISH", "c", "") == ":1\r\n" })
	message := strings.Repeat("x", 1<<20)
	const times = 32 // more than the kernel buffers
	for range times {
		n.do("PUBLISH", "c", message)
	}
	if held := field("deaf", "omem"); held < 8<<20 || held > (times+1)<<20 || field("deaf", "tot-mem") <= held || field("deaf", "oll") < held/replyPiece {
		t.Errorf("%d bytes wait for a subscriber, of %d messages of 1 MiB", held, times)
	}
	for _, f := range []string{"qbuf", "omem", "obl", "oll", "multi-mem"} {
		if got := field("idle", f); got != 0 {
			t.Errorf("%s of a client that does nothing is %d", f, got)
		}
	}
	c, r := n.dialClient()
	c.Write(resp.AppendCommandStrings(nil, "CLIENT", "INFO"))
	if v, err := r.Read(); err != nil || !strings.Contains(string(v.Str), " qbuf=26 qbuf-free=20448 argv-mem=10 ") {
		t.Errorf("CLIENT INFO: %s, %v", v.Str, err)
	}
}

// replyPiece is the most memory that one piece of output takes.
const replyPiece = 20504

// What a client watches and subscribes to counts for maxmemory-clients.
func TestWatchesAndSubscriptionsCountAsMemory(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--maxmemory-clients", "200000")
	own(t, n)
	for _, command := range []string{"WATCH", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "CLIENT TRACKING ON BCAST PREFIX"} {
		c, r := n.dialClient()
		var in []byte
		for i := range 20000 {
			in = resp.AppendCommandStrings(in, append(strings.Fields(command), "{a}"+strconv.Itoa(1e6+i))...)
		}
		go c.Write(in)
		var err error
		for replies := 0; err == nil && replies < 20000; replies++ {
			_, err = r.ReadRaw()
		}
		if err == nil {
			t.Errorf("a client may %s without end", command)
		}
	}
}

// The log says who may connect without a password.
func TestWarnsIfInsecure(t *testing.T) {
	t.Parallel()
	const warning = "WARNING: Redis does not require authentication"
	for args, want := range map[string]string{
		"--protected-mode yes": warning + ". Redis will accept connections from any local client.",
		"--protected-mode no":  warning + ". Redis will accept connections from any IP address on the configured network interface.",
		"--requirepass secret": "",
	} {
		n := start(t, t.TempDir(), strings.Fields(args)...)
		n.do("PING") // the warning comes before the first command
		if got := n.log.String(); !strings.Contains(got, want) || want == "" && strings.Contains(got, warning) {
			t.Errorf("%s: want %q in\n%s", args, want, got)
		}
	}
}

// The descriptor in CLIENT INFO is the node's end of the connection, and INFO counts the traffic on it.
func TestConnectionFacts(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	c, r := n.dialClient()
	ask := func(words ...string) string {
		c.Write(resp.AppendCommandStrings(nil, words...))
		return readReply(t, r)
	}
	number := func(text, name string) int {
		_, rest, _ := strings.Cut(text, name)
		v, _ := strconv.Atoi(regexp.MustCompile(`^\d+`).FindString(rest))
		return v
	}
	peer, err := syscall.Getpeername(number(ask("CLIENT", "INFO"), " fd=")) // the node runs in this process
	if addr, is := peer.(*syscall.SockaddrInet4); err != nil || !is || addr.Port != c.LocalAddr().(*net.TCPAddr).Port {
		t.Errorf("the descriptor is connected to %v, not to %s: %v", peer, c.LocalAddr(), err)
	}
	ask("CONFIG", "RESETSTAT")
	ask("ECHO", strings.Repeat("x", 100_000))
	info := ask("INFO")
	for name, least := range map[string]int{
		"client_recent_max_input_buffer:": 100_000, "client_recent_max_output_buffer:": 100_000, "total_reads_processed:": 2,
		"total_writes_processed:": 2, "reply_buffer_shrinks:": 1, "reply_buffer_expands:": 1, "eventloop_duration_sum:": 1,
	} {
		if got := number(info, name); got < least {
			t.Errorf("%s%d, want at least %d", name, got, least)
		}
	}
}

func TestRecentPeakForgets(t *testing.T) {
	var p recentPeak
	p.note(1000, 50)
	p.note(1900, 10)
	p.note(5000, 20)
	for now, want := range map[int64]int64{8999: 50, 9000: 20, 13000: 0} {
		if got := p.value(now); got != want {
			t.Errorf("at %d ms: %d, want %d", now, got, want)
		}
	}
}
