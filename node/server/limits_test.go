//go:build slow

package server

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"
)

// sends writes text on a new connection, and returns how many bytes came back before the node closed it or want was reached.
func (n *testNode) sends(t *testing.T, want int, text string) (got int, ended bool) {
	t.Helper()
	c, _ := n.dialClient()
	defer c.Close()
	if _, err := io.WriteString(c, text); err != nil && !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		t.Fatal(err)
	}
	for b := make([]byte, 1<<16); got < want || want == 0; {
		m, err := c.Read(b)
		if got += m; err != nil {
			return got, true
		}
	}
	return got, false
}

// What redis 8.6.3 does with the same bytes.
func TestUnauthenticatedLimits(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--requirepass", "pw")
	const refusal = len("-NOAUTH Authentication required.\r\n")
	for times, want := range map[int]int{480: 480 * refusal, 500: 0, 20000: 0} {
		if got, ended := n.sends(t, want, strings.Repeat("*1\r\n$4\r\nPING\r\n", times)); got != want || ended != (want == 0) {
			t.Errorf("%d commands: %d bytes, ended: %t, want %d bytes", times, got, ended, want)
		}
	}
	if !strings.Contains(n.log.String(), "scheduled to be closed ASAP for overcoming of output buffer limits.") {
		t.Error("the log does not say why")
	}
	if got, _ := n.sends(t, 5, "AUTH pw\r\n"+strings.Repeat("PING\r\n", 5000)); got < 5 {
		t.Errorf("with the password: %d bytes", got)
	}
}

// Changed limits apply to existing clients, and reply memory is counted as in Redis 8.6.3.
func TestLimitsOfClients(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	own(t, n)
	n.do("SET", "k", strings.Repeat("x", 1000))
	n.do("CONFIG", "SET", "client-output-buffer-limit", "normal 100000 0 0")
	get, reply := "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", len("$1000\r\n")+1000+2
	for times, want := range map[int]int{90: 90 * reply, 100: 0, 2000: 0} {
		if got, ended := n.sends(t, want, strings.Repeat(get, times)); got != want || ended != (want == 0) {
			t.Errorf("%d replies: %d bytes, ended: %t, want %d", times, got, ended, want)
		}
	}
	c, r := n.dialClient()
	io.WriteString(c, "PING\r\n")
	expectReply(t, r, "+PONG\r\n")
	n.do("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0", "client-query-buffer-limit", "1mb")
	io.WriteString(c, "*2\r\n$4\r\nECHO\r\n$2000000\r\n"+strings.Repeat("x", 1100000))
	if got, _ := r.ReadRaw(); bytes.HasPrefix(got, []byte("$")) {
		t.Errorf("a command of 2 MB was answered with %d bytes", len(got))
	}
	n.expect("INFO stats", "client_query_buffer_limit_disconnections:1\r\nclient_output_buffer_limit_disconnections:2\r\n")
}

// A client over its soft limit is closed after the configured time, even without new output.
func TestSoftLimit(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--client-output-buffer-limit", "normal 0 100000 1")
	own(t, n)
	n.do("SET", "k", strings.Repeat("x", 1<<20))
	c, _ := n.dialClient()
	io.WriteString(c, strings.Repeat("GET k\r\n", 50)) // more than the kernel takes
	n.await("INFO stats", "client_output_buffer_limit_disconnections:1\r\n")
}

// The largest clients are evicted first, and those with CLIENT NO-EVICT stay.
func TestMaxMemoryClients(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "--maxmemory-clients", "10mb")
	own(t, n)
	part := bytes.Repeat([]byte("x"), 3<<20)
	hold := func(first string) func() bool { // a client with an incomplete command
		c, r := n.dialClient()
		io.WriteString(c, first)
		for range strings.Count(first, "\n") {
			readReply(t, r)
		}
		io.WriteString(c, "*2\r\n$4\r\nECHO\r\n$9000000\r\n")
		c.Write(part)
		return func() bool { // whether it is still there
			c.Write(bytes.Repeat([]byte("x"), 9000000-len(part)))
			io.WriteString(c, "\r\n")
			_, err := r.ReadRaw()
			return err == nil
		}
	}
	keeps := hold("CLIENT NO-EVICT ON\r\n")
	for range 4 {
		hold("")
	}
	n.await("INFO stats", "evicted_clients:1\r\n")
	if !keeps() {
		t.Error("the client that must not be evicted is gone")
	}
	if !strings.Contains(n.log.String(), "Evicting client: id=") {
		t.Error("the log does not say so")
	}
}

func TestClientsLimit(t *testing.T) {
	for _, tc := range []struct {
		value     string
		maxMemory int64
		want      int64
	}{{"0", 0, 0}, {"5%", 0, 0}, {"5%", 100 << 20, 5 << 20}, {"1", 0, minClientsLimit}, {"1000000", 5, 1000000}} {
		if got := clientsLimit(tc.value, tc.maxMemory); got != tc.want {
			t.Errorf("%s of %d: %d, want %d", tc.value, tc.maxMemory, got, tc.want)
		}
	}
}

func TestGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{0: 400, 1 << 20: 400, 32 << 20: 200, 64 << 20: 100, 1 << 30: 50, 100 << 30: 50} {
		if got := gcPercent(live); got != want {
			t.Errorf("%d MiB: %d percent, want %d", live>>20, got, want)
		}
	}
}
