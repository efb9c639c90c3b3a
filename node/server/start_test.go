package server

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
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
		"--dir", dir, "--cluster-node-timeout", "2000", "--enable-debug-command", "yes",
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
