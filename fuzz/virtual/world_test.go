//go:build linux && slow

package virtual

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	driver "github.com/slotdiff/slotdiff/oracle/process"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// toy returns the driver of testdata/toy.c, behind a wrapper that runs other programs first, and stays its parent.
func toy(t *testing.T, flags ...string) oracle.Driver {
	t.Helper()
	program := filepath.Join(t.TempDir(), "toy")
	if out, err := exec.CommandContext(t.Context(), "cc", append(flags, "-pthread", "-o", program, "testdata/toy.c")...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	wrapper := setuptest.WriteProgram(t, program+".sh", "#!/bin/sh\ndate | cat\n"+program+" \"$@\"\nexit $?\n")
	return setuptest.CloseAtEnd(t, must(driver.Open(t.Context(), driver.Options{How: oracle.Command, Binary: driver.Binary{Argv: []string{wrapper, "{port}"}}})))
}

func configOf(t *testing.T, seed uint64) Config {
	return Config{Library: must(Library(t.Context())), Seed: seed, TurnLimit: time.Minute}
}

// send returns where the reply will be.
func send(n *Node, request string) *string {
	reply := new(string)
	must(n.world.Dial(n.Started.Addr(), func(p []byte) { *reply += string(p) })).Send([]byte(request))
	return reply
}

func TestSeedDecidesAll(t *testing.T) {
	d := toy(t, "-rdynamic")
	run := func(seed uint64) (reply, order string) {
		w := must(New(t.Context(), configOf(t, seed)))
		defer w.Close()
		a, b := must(w.Start(d, oracle.NodeSpec{Name: "a"})), must(w.Start(d, oracle.NodeSpec{Name: "b"}))
		worked := send(a, "work")
		w.Sleep(2 * time.Hour)
		for range 20 {
			for _, n := range []*Node{a, b} {
				must(w.Dial(n.Started.Addr(), func([]byte) { order += n.Started.Name() })).Send([]byte("ping"))
			}
			w.Sleep(0)
		}
		return *worked, order
	}
	reply, order := run(1)
	if !strings.HasPrefix(reply, "1800003660 50010000 ") || len(order) != 40 {
		t.Fatalf("want the time after an hour and a minute, the first pid, and 40 replies; got %q, %q", reply, order)
	}
	if again, sameOrder := run(1); again != reply || sameOrder != order {
		t.Errorf("one seed gives %q, %q and %q, %q", reply, order, again, sameOrder)
	}
	if other, otherOrder := run(2); other == reply || otherOrder == order {
		t.Errorf("another seed gives %q, %q too", other, otherOrder)
	}
}

func TestPauseKillAndRestart(t *testing.T) {
	w := must(New(t.Context(), configOf(t, 1)))
	defer w.Close()
	n := must(w.Start(toy(t, "-rdynamic"), oracle.NodeSpec{Name: "a"}))
	answersAfter := func(reply *string, err error) bool {
		return w.RunUntil(time.Hour, func() bool { return *must(reply, err) != "" })
	}
	if reply := send(n, "ping"); answersAfter(reply, n.Pause()) || !answersAfter(reply, n.Resume()) {
		t.Error("want a reply only after the pause")
	}
	reply := send(n, "work")
	w.Sleep(2 * time.Minute)
	if len(w.processes) != 2 || answersAfter(reply, n.Kill()) || len(w.processes) != 0 || n.Started.Err() != nil {
		t.Errorf("after the kill of a server with a child: %d processes, %q, %v", len(w.processes), *reply, n.Started.Err())
	}
	if err := n.Restart(w.Context()); !answersAfter(send(n, "ping"), err) {
		t.Error("no reply after the restart")
	}
}

// A check that fails cancels its run, perhaps while another task restarts a node.
func TestCanceledRestartIsNoStall(t *testing.T) {
	w := must(New(t.Context(), configOf(t, 1)))
	defer w.Close()
	n := must(w.Start(toy(t, "-rdynamic"), oracle.NodeSpec{Name: "a"}))
	canceled, cancel := context.WithCancel(w.Context())
	cancel()
	if err := errors.Join(n.Restart(canceled), context.Cause(w.Context())); err != nil {
		t.Error(err)
	}
}

// The kernel closes a killed slotdiff's sockets just as Close does.
func TestEndlessTurnStallsAndEndsWithTheWorld(t *testing.T) {
	w := must(New(t.Context(), configOf(t, 1)))
	n := must(w.Start(toy(t, "-rdynamic"), oracle.NodeSpec{Name: "a"}))
	server := must(unix.Dup(n.server.pidfd))
	defer unix.Close(server)
	w.config.TurnLimit = 4 * realSlice
	send(n, "spin")
	w.Sleep(time.Second)
	if err := context.Cause(w.Context()); !errors.Is(err, ErrStalled) || isReadable(server, 0) {
		t.Errorf("want a stalled server that still runs, got %v", err)
	}
	w.Close()
	if !isReadable(server, time.Minute) {
		t.Error("the server has outlived its world")
	}
}

func TestOnlyALoopIsAHang(t *testing.T) {
	d := toy(t, "-rdynamic")
	for request, want := range map[string]bool{"spin": true, "pause": false, "watch": false} {
		w := must(New(t.Context(), configOf(t, 1)))
		n := must(w.Start(d, oracle.NodeSpec{Name: "a"}))
		w.config.TurnLimit = 12 * realSlice
		send(n, request)
		w.Sleep(time.Second)
		err := context.Cause(w.Context())
		if stall, ok := errors.AsType[*StallError](err); !ok || stall.Node != n || Halted(err, "").Fatal() != want {
			t.Errorf("%s: got %#v", request, err)
		}
		w.Close()
	}
}

func TestAddressSanitizerStillChecks(t *testing.T) {
	w := must(New(t.Context(), configOf(t, 1)))
	defer w.Close()
	n := must(w.Start(toy(t, "-rdynamic", "-fsanitize=address"), oracle.NodeSpec{Name: "a"}))
	reply := send(n, "work")
	w.Sleep(2 * time.Hour)
	send(n, "overflow")
	w.Sleep(0)
	if exit, ok := errors.AsType[*oracle.ExitError](n.Started.Err()); *reply == "" || !ok || !strings.Contains(exit.Cause, "heap-buffer-overflow in serve") {
		t.Errorf("want a reply, and then a report that names the server's function; got %q, %v", *reply, n.Started.Err())
	}
}

func TestCheck(t *testing.T) {
	for flag, want := range map[string]error{"-rdynamic": nil, "-static": errIgnoresLibrary} {
		if err := check(t.Context(), configOf(t, 1), toy(t, flag)); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", flag, err, want)
		}
	}
}

func TestCheckSaysThatTimersAreReal(t *testing.T) {
	err := check(t.Context(), configOf(t, 1), toy(t, "-rdynamic", "-DOWN_CLOCK"))
	if err == nil || err.Error() != "its timers are real, because it reads the processor's own clock (ARM CNTVCT)" {
		t.Errorf("got %v", err)
	}
}

func TestFiguresArePlausible(t *testing.T) {
	w := must(New(t.Context(), configOf(t, 1)))
	defer w.Close()
	reply := send(must(w.Start(toy(t, "-rdynamic"), oracle.NodeSpec{Name: "a"})), "figures")
	w.Sleep(time.Hour)
	// The clocks, a hundredth of 100 seconds, its seven tenths in user mode, and 12 MiB from each file.
	if want := "1800000100 1000100 1 7 12288 12288"; *reply != want {
		t.Errorf("got %q, want %q", *reply, want)
	}
}

// An older C library's headers do not rename strtol and its kin, so they are ruled out by name.
func TestLibraryImportsNothingNew(t *testing.T) {
	f := must(elf.Open(must(Library(t.Context()))))
	defer f.Close()
	renamed, symbols := regexp.MustCompile(`^(strto[a-z]*l|ato[il]+)$|scanf|isoc23`), must(f.ImportedSymbols())
	for _, s := range symbols {
		minor := 0
		if _, err := fmt.Sscanf(s.Version, "GLIBC_2.%d", &minor); err != nil && s.Version != "" || minor > 34 || renamed.MatchString(s.Name) {
			t.Errorf("it imports %s@%s", s.Name, s.Version)
		}
	}
	if !slices.ContainsFunc(symbols, func(s elf.ImportedSymbol) bool { return s.Name == "dlsym" && s.Version != "" }) {
		t.Errorf("the imports were not read: %v", symbols)
	}
}

func TestNoexecCacheIsNamed(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", dir)
	runtime.LockOSThread() // the thread gets its own mounts, and ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skip("this user cannot mount: ", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		t.Skip("this user cannot mount: ", err)
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOEXEC, "mode=700"); err != nil {
		t.Fatal(err)
	}
	_, err := Library(t.Context())
	if unmounted := unix.Unmount(dir, 0); err == nil || !strings.Contains(err.Error(), "noexec") || unmounted != nil {
		t.Errorf("got %v, %v", err, unmounted)
	}
}

func TestLibraryIsCachedPrivately(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	path := must(Library(t.Context()))
	t.Setenv("PATH", t.TempDir())
	if again, err := Library(t.Context()); again != path || err != nil {
		t.Errorf("the cached library: %q, %v", again, err)
	}
	fails := func(want string, setUp error) {
		if _, err := Library(t.Context()); setUp != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v, %v", want, err, setUp)
		}
	}
	fails("no C compiler", os.Remove(path))
	fails("other users can write", os.Chmod(filepath.Dir(path), 0o777))
}
