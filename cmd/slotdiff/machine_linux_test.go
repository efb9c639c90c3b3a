//go:build slow

package main

import (
	"bytes"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The server crashes in every row. What it does to the disk of TMPDIR on its way out decides whether it is blamed.
func TestFullDiskBlamesNoServer(t *testing.T) {
	t.Parallel()
	if !inNamespaces(t) {
		return
	}
	if err := address("lo", "127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	const (
		fill = `cat /dev/zero >"$DISK/fill" 2>/dev/null; `
		// Reruns go on side by side, so one of them would see the disk that another has filled.
		fillOnce  = `mkdir "$ONCE" 2>/dev/null && { ` + fill + `rm "$DISK/fill"; }; `
		complain  = `echo 'Write error while saving DB: No space left on device'; `
		crashes   = "node a\n----\nok\n\na DEBUG SEGFAULT\n----\n+OK\n"
		injected  = "node a\n----\nok\n\na disk full at=1\n----\nok\n\na DEBUG SEGFAULT\n----\n+OK\n"
		night     = "fuzz swarm --oracle none --clock real --replay a.trace --execs 1 --max-reduce-time 1ms --bugs bugs"
		smallDisk = "size=4m"
		largeDisk = "size=48m,nr_inodes=200"
	)
	for name, row := range map[string]struct {
		disk, input, onExit string
		code                int
	}{
		"room":                     {smallDisk, crashes, "", 1},
		"full":                     {smallDisk, crashes, fill, 3},
		"no inodes":                {largeDisk, crashes, `for i in $(seq 200); do true >"$DISK/$i"; done 2>/dev/null; `, 3},
		"too small for its file":   {smallDisk, crashes, complain, 3},
		"complaint despite room":   {largeDisk, crashes, complain, 1},
		"full and freed":           {smallDisk, crashes, fillOnce, 1},
		"complaint about injected": {smallDisk, injected, complain, 1},
	} {
		commands := []string{"run a.case --oracle recorded"}
		if row.input == crashes {
			commands = append(commands, night)
		}
		for _, command := range commands {
			t.Run(name+"/"+strings.Fields(command)[0], func(t *testing.T) {
				t.Parallel()
				w := crashingOn(t, row.disk, row.onExit)
				w.write(t, "a.case", row.input)
				code, out := w.run(t, "sh", "slotdiff "+command+" --target cmd:./server")
				if code != row.code || strings.Contains(out, "ran out of disk space") != (code == 3) {
					t.Fatalf("exit code %d, want %d:\n%s", code, row.code, out)
				}
				if bugs, _ := filepath.Glob(filepath.Join(w.dir, "bugs", "[^.]*")); code == 3 && len(bugs) > 0 {
					t.Errorf("a full disk has filed %v:\n%s", bugs, out)
				}
				if waiting, _ := filepath.Glob(filepath.Join(w.dir, "bugs", ".unclear", "*", "*")); code == 3 && len(waiting) > 0 {
					t.Errorf("a full disk has left %v to the next campaign:\n%s", waiting, out)
				}
			})
		}
	}
	t.Run("resumed with room", func(t *testing.T) {
		t.Parallel()
		w := crashingOn(t, smallDisk, `mkdir "$ONCE" 2>/dev/null && `+fill)
		if code, out := w.run(t, "sh", "slotdiff "+night+" --target cmd:./server"); code != 3 {
			t.Fatalf("exit code %d, want 3:\n%s", code, out)
		}
		code, out := w.run(t, "sh", `rm "$DISK/fill"; slotdiff `+night+" --target cmd:./server --resume artifacts/fuzz/*-swarm")
		if code != 1 || !strings.Contains(out, "1 new") {
			t.Errorf("exit code %d, want 1 and a new bug:\n%s", code, out)
		}
	})
	t.Run("full after the crash", func(t *testing.T) {
		t.Parallel()
		w := crashingOn(t, smallDisk, `mkdir "$ONCE" 2>/dev/null || `+fill)
		code, out := w.run(t, "sh", "slotdiff "+night+" --target cmd:./server")
		if code != 3 || !strings.Contains(out, "1 new") {
			t.Errorf("exit code %d, want 3 and a new bug:\n%s", code, out)
		}
	})
}

// crashingOn returns a workspace whose TMPDIR is a new disk, $DISK, with a trace that crashes its server. The server then runs onExit, for which $ONCE is
// a path that does not exist yet.
func crashingOn(t *testing.T, disk, onExit string) *workspace {
	t.Helper()
	dir := mountDisk(t, disk)
	w := plainWorkspace(t, "TMPDIR="+dir, "DISK="+dir, "ONCE="+filepath.Join(t.TempDir(), "once"))
	w.write(t, "a.trace", "swarm 1\nnodes master\nmaster/c1 do DEBUG SEGFAULT\n")
	w.write(t, "server", "#!/bin/sh\nslotnode \"$@\" && exit\n"+onExit+"kill -SEGV $$\n")
	return w
}

// mountDisk returns the directory of a new file system with these options. The test must be in a mount namespace of its own.
func mountDisk(t *testing.T, options string) string {
	t.Helper()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, options); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }) // the mount ends with the namespace anyway
	return dir
}

// savesAndWaits writes dump.rdb, and then waits for a setting that the test makes.
const savesAndWaits = `deadline: 12s

node a
----
ok

a SAVE
----
+OK

wait a within=10s
CONFIG GET maxclients
----
*2
  "maxclients"
  "777"
`

// slotdiff is stopped as soon as a file shows that it is at work. A server that is stopped with it then gets a signal, which may leave it stopped.
func TestPauseBlamesNoServer(t *testing.T) {
	t.Parallel()
	const (
		run   = "run a.case --oracle recorded --target cmd:./server --retries 0"
		saved = "tmp/*/*/*/dump.rdb"
	)
	for name, row := range map[string]struct {
		command, file string
		toServer      syscall.Signal // zero if the server is not stopped
		code          int
		says          string
	}{
		"probe of the swarm": {"fuzz swarm --oracle none --execs 1", "tmp/*/*/spare.*", 0, 0, "passed"},
		"with the server":    {run, saved, syscall.SIGCONT, 0, "passed"},
		"beside a hang":      {run, saved, syscall.SIGSTOP, 1, "hang"},
		"beside a crash":     {run, saved, syscall.SIGKILL, 1, "crash"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := plainWorkspace(t)
			w.write(t, "a.case", savesAndWaits)
			w.write(t, "server", "#!/bin/sh\necho $$ >pid\nexec slotnode \"$@\"\n")
			w.write(t, "tmp/keep", "")
			var out bytes.Buffer
			cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(row.command)...)
			cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = w.dir, append(w.env, "TMPDIR="+filepath.Join(w.dir, "tmp")), &out, &out
			cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				_ = cmd.Wait() // the exit code is checked below
			}()
			file := awaitFile(filepath.Join(w.dir, row.file), ended)
			if file == "" {
				t.Fatalf("slotdiff has ended before the pause:\n%s", &out)
			}
			signalTo(t, -cmd.Process.Pid, syscall.SIGSTOP)
			if row.toServer == 0 {
				outlastLimits(t)
				signalTo(t, -cmd.Process.Pid, syscall.SIGCONT)
			} else {
				pauseServerToo(t, cmd, filepath.Dir(file), row.toServer)
			}
			<-ended
			if code := cmd.ProcessState.ExitCode(); code != row.code || !strings.Contains(out.String(), row.says) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, row.code, row.says, &out)
			}
		})
	}
}

// pauseServerToo stops the server in a directory for as long as slotdiff is stopped. If the signal lets it go on, it gets what the case waits for.
func pauseServerToo(t *testing.T, slotdiff *exec.Cmd, dir string, afterwards syscall.Signal) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(string(setuptest.Read(t, filepath.Join(dir, "pid")))))
	if err != nil {
		t.Fatal(err)
	}
	var port uint16
	_, setting, _ := strings.Cut("\n"+string(setuptest.Read(t, filepath.Join(dir, "redis.conf"))), "\nport ")
	if _, err := fmt.Sscan(setting, &port); err != nil {
		t.Fatal(err)
	}
	signalTo(t, pid, syscall.SIGSTOP)
	outlastLimits(t)
	signalTo(t, -slotdiff.Process.Pid, syscall.SIGCONT)
	signalTo(t, pid, afterwards)
	if afterwards != syscall.SIGCONT {
		return
	}
	c, err := client.Dial(t.Context(), netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), port), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, _ = c.Do("CONFIG", "SET", "maxclients", "777") // the case may end before the reply is read
}

// outlastLimits returns when a run that is not paused has waited in vain for as long as [savesAndWaits] says. No limit of the paused run is longer.
func outlastLimits(t *testing.T) {
	t.Helper()
	w := plainWorkspace(t)
	w.write(t, "a.case", savesAndWaits)
	if code, out := w.run(t, "sh", "slotdiff run a.case --oracle recorded --target cmd:slotnode --retries 0"); code != 1 {
		t.Errorf("without the setting, exit code %d, want 1:\n%s", code, out)
	}
}

func signalTo(t *testing.T, pid int, signal syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, signal); err != nil {
		t.Fatal(err)
	}
}

// awaitFile returns the first file that matches a pattern, or "" if ended is closed before there is one.
func awaitFile(pattern string, ended <-chan struct{}) string {
	for look := time.Tick(5 * time.Millisecond); ; {
		if files, _ := filepath.Glob(pattern); len(files) > 0 {
			return files[0]
		}
		select {
		case <-look:
		case <-ended:
			return ""
		}
	}
}
