//go:build slow

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/container"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// elsewhere is an address that is not on loopback, in a network namespace that has no other.
const elsewhere = "10.77.0.1"

// inNamespace is set for the test process that runs in the namespace.
const inNamespace = "SLOTDIFF_TEST_NAMESPACE"

// lures are ways to have a node dial elsewhere, each at the port PORT.
var lures = map[string]string{
	"command": `node a
----
ok

a CLUSTER MEET 10.77.0.1 7000 PORT
----
+OK
`,
	"nodes_conf": `node a
aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa :0@0 myself,master - 0 0 0 connected
bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 10.77.0.1:7000@PORT master - 0 0 1 connected
vars currentEpoch 1 lastVoteEpoch 0
----
ok
`,
	"absent_master": `node a
aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa :0@0 myself,master - 0 0 0 connected
bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 10.77.0.1:PORT@17000 master,noaddr - 0 0 1 disconnected
vars currentEpoch 1 lastVoteEpoch 0
----
ok

a CLUSTER REPLICATE bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb
----
+OK
`,
	"stranger": acquainted + "u send MEET ip=10.77.0.1 port=7000 cport=PORT\n----\nok\n",
	"moved":    acquainted + "p send PING ip=10.77.0.1 port=7000 cport=PORT\n----\nok\n",
	"gossip":   acquainted + "p send PING\ngossip cccccccccccccccccccccccccccccccccccccccc addr=10.77.0.1:7000@PORT flags=master\n----\nok\n",
}

// acquainted is a node that knows the puppet p, and not u.
const acquainted = `puppet p auto=pong
----
ok

puppet u auto=pong
----
ok

node a
aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa :0@0 myself,master - 0 0 0 connected
$p.id $p.addr@$p.cport master - 0 0 1 connected
vars currentEpoch 1 lastVoteEpoch 0
----
ok

p dial a
----
ok

u dial a
----
ok

`

// inNamespaces reports whether the test runs in network and mount namespaces of its own. Otherwise it runs the test there.
func inNamespaces(t *testing.T) bool {
	t.Helper()
	if os.Getenv(inNamespace) != "" {
		return true
	}
	oracletest.Binary(t) // in the namespace nothing can be fetched
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), inNamespace+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS}
	if os.Getuid() != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}}
	}
	out, err := cmd.CombinedOutput()
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EINVAL) {
		oracletest.Unavailable(t, fmt.Errorf("no network namespace: %w", err))
	}
	if err != nil {
		t.Fatalf("in the namespace: %v\n%s", err, out)
	}
	return false
}

// Real Redis and the bundled node are told of an address that is not on loopback. A listener there gets no connection, whether
// the cases are isolated or refused, unless the network is allowed: then it gets one from every case.
func TestNothingLeavesLoopback(t *testing.T) {
	t.Parallel()
	if !inNamespaces(t) {
		return
	}
	if err := errors.Join(address("lo", "127.0.0.1"), address("lo:1", elsewhere)); err != nil {
		t.Fatalf("addresses of the namespace: %v", err)
	}
	dialed := make(chan string, 1000)
	dir, short := t.TempDir(), t.TempDir()
	for name, steps := range lures {
		l, err := net.Listen("tcp4", elsewhere+":0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go func() {
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				c.Close()
				dialed <- name
			}
		}()
		port := fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
		text := strings.ReplaceAll(caseHeader+steps, "PORT", port) + "\nhold a for=30s\nPING\n----\n+PONG\n"
		setuptest.Write(t, filepath.Join(dir, name+".case"), text)
		setuptest.Write(t, filepath.Join(short, name+".case"), strings.Replace(text, "for=30s", "for=1s", 1))
	}

	if out, err := tool(t.Context(), short).CombinedOutput(); err != nil || !bytes.Contains(out, fmt.Appendf(nil, ": %d same,", len(lures))) {
		t.Errorf("isolated: %v\n%s", err, out)
	}

	// A run that must reach another network cannot be isolated.
	out, err := tool(t.Context(), dir, "--allow-net", "10.78.0.0/24").CombinedOutput()
	if !bytes.Contains(out, []byte("they cannot be isolated")) {
		t.Error("the reason for the refusal is missing")
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 2 {
		t.Errorf("%v, want exit code 2", err)
	}
	var sum evidence.Summary
	if text, err := os.ReadFile(filepath.Join(dir, "runs", "latest", "summary.json")); err != nil {
		t.Error(err)
	} else if err := json.Unmarshal(text, &sum); err != nil {
		t.Error(err)
	}
	if len(sum.Cases) != len(lures) {
		t.Errorf("%d cases, want %d", len(sum.Cases), len(lures))
	}
	for _, c := range sum.Cases {
		if c.Verdict != verdict.Unknown || !strings.Contains(c.Cause, elsewhere) {
			t.Errorf("%s: %s: %s, want it refused with the address", c.Case, c.Verdict, c.Cause)
		}
	}
	select {
	case name := <-dialed:
		t.Errorf("a node has dialed %s for %s", elsewhere, name)
	default:
	}
	if t.Failed() {
		t.Fatalf("%s", out)
	}

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var shown bytes.Buffer
	allowed := tool(ctx, dir, "--allow-net", "10.77.0.0/24")
	allowed.Stdout, allowed.Stderr = &shown, &shown
	if err := allowed.Start(); err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	go func() {
		defer close(over)
		_ = allowed.Wait() // it is interrupted as soon as everybody has dialed
	}()
	silent := maps.Clone(lures)
	for running := true; running && len(silent) > 0; {
		select {
		case name := <-dialed:
			delete(silent, name)
		case <-over:
			running = false
		}
	}
	interrupt()
	<-over
	if len(silent) > 0 {
		t.Errorf("although allowed, nobody dials for %v\n%s", slices.Sorted(maps.Keys(silent)), shown.Bytes())
	}
}

// A command that does not start in the namespace runs outside it, and only the cases that need isolation are refused.
func TestIsolationFallsBack(t *testing.T) {
	t.Parallel()
	if !inNamespaces(t) {
		return
	}
	here, err := os.Readlink("/proc/self/ns/net")
	dir := t.TempDir()
	if err := errors.Join(err, address("lo", "127.0.0.1"),
		os.WriteFile(filepath.Join(dir, "far.case"), []byte(caseHeader+strings.ReplaceAll(lures["command"], "PORT", "17000")), 0o644),
	); err != nil {
		t.Fatal(err)
	}
	target := fmt.Sprintf(`cmd:sh -c '[ "$(readlink /proc/self/ns/net)" = "%s" ] && exec slotnode {conf}'`, here)
	out, _ := tool(t.Context(), dir, "--target", target, "redirect/moved_after_claim").CombinedOutput()
	for _, want := range []string{"they cannot be isolated", "a server could dial", ": 1 same"} {
		if !bytes.Contains(out, []byte(want)) {
			t.Errorf("%q is not in:\n%s", want, out)
		}
	}
}

// Servers start although the system does not identify its boot, and although it shows no processes at all.
func TestWithoutProc(t *testing.T) {
	t.Parallel()
	if !inNamespaces(t) {
		return
	}
	if err := address("lo", "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	for _, hidden := range []string{"/proc/sys/kernel/random", "/proc"} {
		if err := unix.Mount("none", hidden, "tmpfs", 0, ""); err != nil {
			t.Fatal(err)
		}
		out, err := tool(t.Context(), t.TempDir(), "--target", "cmd:slotnode", "redirect/moved_after_claim").CombinedOutput()
		if err != nil {
			t.Errorf("without %s: %v\n%s", hidden, err, out)
		}
	}
}

// An engine outside the namespace would start servers that cannot be reached.
func TestEngineOfAnotherNetwork(t *testing.T) {
	t.Parallel()
	if os.Getenv(inNamespace) == "" {
		if _, err := container.Available(t.Context()); err != nil {
			oracletest.Unavailable(t, err)
		}
	}
	if !inNamespaces(t) {
		return
	}
	if about, err := container.Available(t.Context()); err == nil || !strings.Contains(err.Error(), "another network namespace") {
		t.Errorf("got %q, %v", about, err)
	}
}

const caseHeader = "# A node is sent an address that is not on loopback.\n\n" + casetest.PacketHeader + "\n"

// tool runs all cases in dir with real Redis and the bundled node. It is interrupted when ctx ends.
func tool(ctx context.Context, dir string, more ...string) *exec.Cmd {
	files, _ := filepath.Glob(filepath.Join(dir, "*.case")) // the pattern is well-formed
	args := append([]string{"run", "--oracle", "process", "--out", filepath.Join(dir, "runs")}, more...)
	cmd := exec.CommandContext(ctx, os.Args[0], append(args, files...)...)
	cmd.Args[0] = "slotdiff" // see TestMain
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	return cmd
}

// address gives an interface an address and brings it up.
func address(name, ip string) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	req, err := unix.NewIfreq(name)
	if err != nil {
		return err
	}
	if err := req.SetInet4Addr(net.ParseIP(ip).To4()); err != nil {
		return err
	}
	if err := unix.IoctlIfreq(fd, unix.SIOCSIFADDR, req); err != nil {
		return err
	}
	req.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, req)
}
