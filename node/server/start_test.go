//go:build slow

package server

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// start runs Main until the test ends or stop is called.
func start(t testing.TB, dir string, args ...string) *testNode {
	t.Helper()
	return startAs(t, Main, dir, args...)
}

// startAs runs another function in place of Main.
func startAs(t testing.TB, main func(ctx context.Context, args []string, stdout, stderr io.Writer) int, dir string, args ...string) *testNode {
	t.Helper()
	n := launch(t, main, dir, args...)
	eventually(t, "Ready to accept connections tcp", func() bool {
		file, _ := os.ReadFile(filepath.Join(dir, "node.log")) // where a test wants one
		return strings.Contains(n.log.String()+string(file), "Ready to accept connections tcp")
	})
	return n
}

// launch is startAs without waiting for the node.
func launch(t testing.TB, main func(ctx context.Context, args []string, stdout, stderr io.Writer) int, dir string, args ...string) *testNode {
	t.Helper()
	n := &testNode{t: t, port: freePort(t), dir: dir, log: &syncBuffer{}}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan int, 1)
	args = append([]string{
		"--port", strconv.Itoa(n.port), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
		"--dir", dir, "--cluster-node-timeout", "2000", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0",
	}, args...)
	go func() { done <- main(ctx, args, n.log, n.log) }()
	n.stop = sync.OnceValue(func() int {
		cancel()
		select {
		case code := <-done:
			return code
		case <-time.After(10 * time.Second):
			t.Error("the node does not end")
			return -1
		}
	})
	t.Cleanup(func() { n.stop() })
	return n
}

// equal checks the complete reply to a command.
func (n *testNode) equal(command, want string) {
	n.t.Helper()
	if got := n.do(strings.Fields(command)...); got != want {
		n.t.Fatalf("%s: got %q, want %q", command, got, want)
	}
}

// awaitLog waits until the node has logged a text.
func (n *testNode) awaitLog(want string) {
	n.t.Helper()
	eventually(n.t, "the log has "+want, func() bool { return strings.Contains(n.log.String(), want) })
}

// readReply returns the next raw reply.
func readReply(t testing.TB, r *resp.Reader) string {
	t.Helper()
	raw, err := r.ReadRaw()
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// expectReply checks the next raw reply.
func expectReply(t testing.TB, r *resp.Reader, want string) {
	t.Helper()
	if got := readReply(t, r); got != want {
		t.Fatalf("got %q, want %q", got, want)
	}
}

// expectNoStart checks that a cluster node in dir exits with code 1 and prints every wanted text.
func expectNoStart(t *testing.T, dir, args string, want ...string) {
	t.Helper()
	out := &syncBuffer{}
	base := []string{"--port", itoa(freePort(t)), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--dir", dir}
	code := Main(t.Context(), append(base, strings.Fields(args)...), out, out)
	if code != 1 || slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(out.String(), text) }) {
		t.Errorf("exit %d: %s\nwant %q", code, out, want)
	}
}

// dirWith returns a new directory that holds one file.
func dirWith(t *testing.T, name, text string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func readFile(t testing.TB, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// listenLocal listens on a loopback port until the test ends.
func listenLocal(t *testing.T) (l net.Listener, port int) {
	t.Helper()
	tcp, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tcp.Close() })
	return tcp, tcp.Addr().(*net.TCPAddr).Port
}

// accept waits for a connection, which lasts until the test ends.
func accept(t *testing.T, l net.Listener) net.Conn {
	t.Helper()
	l.(*net.TCPListener).SetDeadline(time.Now().Add(15 * time.Second))
	nc, err := l.Accept()
	if err != nil {
		t.Fatalf("nobody dials: %v", err)
	}
	t.Cleanup(func() { nc.Close() })
	return nc
}

// dial opens a connection that lasts until the test ends, or for 20 seconds.
func dial(t testing.TB, network, addr string) (net.Conn, *resp.Reader) {
	t.Helper()
	c, err := net.Dial(network, addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(20 * time.Second))
	return c, resp.NewReader(c, resp.Limits{})
}
