//go:build slow

package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func needLandlock(t *testing.T) {
	t.Helper()
	if _, gap := confine.RulesOf(confine.FromFile(t.Context())); gap != "" {
		t.Skip(gap)
	}
}

// withKey begins a case whose node has the key k.
const withKey = "node a cluster-enabled=no\n----\nok\n\na SET k v\n----\n+OK\n\n"

// A listener stands for the user's own Redis. A case must not reach it, whether it names the port or a script computes it.
func TestCaseDoesNotReachAnotherProgram(t *testing.T) {
	t.Parallel()
	needLandlock(t)
	redis := shellquote.Join("cmd:" + shellquote.Join(oracletest.Binary(t).Argv...))
	const (
		literal  = "a MIGRATE 127.0.0.1 %d k 0 1000\n----\n+OK\n"
		computed = `a EVAL "return redis.call('migrate', '127.0.0.1', 0 + %d, 'k', 0, 1000)" 0` + "\n----\n+OK\n"
	)
	for _, tt := range []struct {
		name, step, flags, want string
		reached                 bool
	}{
		{"literal", literal, "", "", false},
		// --allow-net rules out a network namespace, and lifts the kernel's limit on ports.
		{"literal without a namespace", literal, "--allow-net 127.0.0.0/8", "on which another program listens", false},
		{"computed", computed, "", "IOERR", false},
		{"computed and unconfined", computed, "--unconfined", "is not confined, although it gets an input from a file", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var reached atomic.Bool
			addr := setuptest.Serve(t, func(c net.Conn) {
				reached.Store(true)
				c.Close()
			})
			w := plainWorkspace(t)
			w.write(t, "report.case", withKey+fmt.Sprintf(tt.step, addr.Port()))
			code, out := w.run(t, "sh", "slotdiff replay report.case --oracle recorded --target "+redis+" "+tt.flags)
			if reached.Load() != tt.reached || code == 0 || !strings.Contains(out, tt.want) {
				t.Errorf("reached: %v, exit code %d, want %q in:\n%s", reached.Load(), code, tt.want, out)
			}
		})
	}
}

func TestPathInAnUnknownDirectiveIsRefused(t *testing.T) {
	t.Parallel()
	w := plainWorkspace(t)
	w.write(t, "read.case", fmt.Sprintf("node a preload-file=rdb:%s/dump.rdb\n----\nok\n\na PING\n----\n+PONG\n", w.dir))
	code, out := w.run(t, "sh", "slotdiff run read.case --oracle recorded -v")
	if code == 0 || !strings.Contains(out, "is outside the node's folder") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestWrapperThatWritesElsewhere(t *testing.T) {
	t.Parallel()
	needLandlock(t)
	for _, tt := range []struct {
		name, line, command, want string
		code                      int
	}{
		{"fails", `echo >>"$LOG/x" || exit`, "slotdiff run one.case", "add --allow-write PATH with that file or folder", 3},
		{"goes on", `echo >>"$LOG/x"`, "slotdiff run one.case", "a confined server has logged", 0},
		{"flag", `echo >>"$LOG/x" || exit`, `slotdiff run one.case --allow-write "$LOG"`, "1 same", 0},
		{"variable", `echo >>"$LOG/x" || exit`, confine.WritableVariable + `="$LOG" slotdiff run one.case`, "1 same", 0},
		{"built-in case", `echo >>"$LOG/x" || exit`, "slotdiff replay redirect/moved_after_claim", "result: passed", 0},
		{"temporary file", `mktemp || exit`, "slotdiff run one.case", "1 same", 0},
		{"sanitizer", `echo >>"$LOG/asan.1" || exit`, `ASAN_OPTIONS="log_path=$LOG/asan" slotdiff run one.case`, "1 same", 0},
		{"missing path", ``, `slotdiff run one.case --allow-write nowhere`, "create it first", 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := plainWorkspace(t, "LOG="+t.TempDir(), confine.WritableVariable+"=")
			w.write(t, "one.case", withKey)
			w.write(t, "server", "#!/bin/sh\n"+tt.line+"\nexec slotnode \"$@\"\n")
			code, out := w.run(t, "sh", tt.command+" --oracle recorded --target cmd:./server")
			if code != tt.code || !strings.Contains(out, tt.want) {
				t.Errorf("exit code %d, want %d and %q in:\n%s", code, tt.code, tt.want, out)
			}
		})
	}
}

func TestResultNamesAnUnconfinedServer(t *testing.T) {
	t.Parallel()
	w := plainWorkspace(t)
	w.write(t, "one.case", withKey)
	if code, out := w.run(t, "sh", "slotdiff run one.case --oracle recorded --target cmd:slotnode --unconfined --out runs"); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	for _, name := range []string{"summary.json", "summary.md", "report.html"} {
		if text, err := os.ReadFile(filepath.Join(w.dir, "runs", "latest", name)); !strings.Contains(string(text), "--unconfined was given") {
			t.Errorf("%s does not say so: %v", name, err)
		}
	}
}
