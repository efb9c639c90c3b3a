//go:build slow

package server

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The Unix socket and the pid file exist as long as the node runs.
func TestUnixSocketAndPIDFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, dir, "--unixsocket", "s", "--unixsocketperm", "700", "--pidfile", "pid")
	c, r := dial(t, "unix", filepath.Join(dir, "s"))
	io.WriteString(c, "CLIENT INFO\r\n")
	if got := readReply(t, r); !strings.Contains(got, " addr=s:0 laddr=s:0 ") || !strings.Contains(got, " flags=U ") {
		t.Errorf("CLIENT INFO says %q", got)
	}
	if info, err := os.Stat(filepath.Join(dir, "s")); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the socket: %v, %v", info, err)
	}
	if text, err := os.ReadFile(filepath.Join(dir, "pid")); err != nil || string(text) != strconv.Itoa(os.Getpid())+"\n" {
		t.Errorf("the pid file: %q, %v", text, err)
	}
	n.stop()
	for _, name := range []string{"s", "pid"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("%s is still there", name)
		}
	}
}

// daemonize gives the shell back at once, and the node runs on.
func TestDaemonize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	exe, port := buildNode(t, dir), freePort(t)
	out, err := exec.Command(exe, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--daemonize", "yes",
		"--dir", dir, "--pidfile", "pid", "--logfile", "log").CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Fatalf("%v: %s", err, out)
	}
	awaitReady(t, filepath.Join(dir, "log"))
	text := readFile(t, dir, "pid")
	pid, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil || pid == os.Getpid() {
		t.Fatalf("the pid file: %q, %v", text, err)
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil { // if this ended it, the pid file would stay
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	eventually(t, "it ends", func() bool {
		_, err := os.Stat(filepath.Join(dir, "pid"))
		return os.IsNotExist(err)
	})
}

// buildNode builds slotnode in dir and returns its path.
func buildNode(t *testing.T, dir string) string {
	t.Helper()
	return setuptest.Build(t, dir, "../../cmd/slotnode")
}

// awaitReady waits until a log file says that its node serves clients.
func awaitReady(t *testing.T, file string) {
	t.Helper()
	eventually(t, "it serves clients", func() bool {
		text, _ := os.ReadFile(file)
		return strings.Contains(string(text), "Ready to accept connections tcp")
	})
}
