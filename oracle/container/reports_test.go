//go:build slow

package container_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Redis 8.6.3 cannot rewrite a vector set as commands, and only its child process crashes.
func TestCrashOfAChildIsReported(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	oracletest.Release(t, "redis", "8.6.3")
	spec := oracle.NodeSpec{Name: "a", Directives: [][2]string{{"cluster-enabled", "no"}, {"aof-use-rdb-preamble", "no"}}}
	n := oracletest.Start(t, open(t), spec)
	for _, command := range [][]any{{"VADD", "k", "VALUES", 2, 1, 2, "x"}, {"BGREWRITEAOF"}} {
		if _, err := do(t, n, command...); err != nil {
			t.Fatal(err)
		}
	}
	for rewriting := true; rewriting; {
		info, _ := do(t, n, "INFO", "persistence")
		rewriting = strings.Contains(fmt.Sprint(info), "aof_rewrite_in_progress:1")
	}
	if r := crash.Survived(n); r == nil || !strings.Contains(r.Key(), "rewriteModuleObject") {
		t.Errorf("got %v from\n%s", r, n.Log())
	}
}

// Like a call of a wild pointer, a signal from outside does not come again when its handler returns.
func TestFirstProcessDoesNotOutliveItsCrash(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	n := oracletest.Start(t, open(t), oracle.NodeSpec{Name: "a"})
	servers := proc.List(0, func(pid int) bool { return !slices.Contains(proc.Listeners(pid), n.Addr()) })
	servers = slices.DeleteFunc(servers, func(p proc.Status) bool { return p.WorkDir() != "/data" })
	if len(servers) != 1 {
		t.Skip("the container's process is not visible from here")
	}
	if err := syscall.Kill(servers[0].PID, syscall.SIGSEGV); err != nil {
		t.Fatal(err)
	}
	_, _ = do(t, n, "PING") // it returns after the handler
	r := crash.Survived(n)
	if exit, ended := errors.AsType[*oracle.ExitError](n.Err()); r != nil || !ended || exit.Status != "signal: segmentation fault" {
		t.Errorf("it has survived %v, and ended with %v", r, n.Err())
	}
}
