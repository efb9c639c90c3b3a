package toytest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// CheckReports has a toy server log a report that it survives, and then one with which it exits. The driver must find both.
func CheckReports(t *testing.T, n oracle.Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := probe.Client(n.Addr())
	defer c.Close()
	if got, err := c.Do(ctx, "GETENV", "RUST_BACKTRACE").Text(); got == "" {
		t.Errorf("RUST_BACKTRACE is not set: %v", err)
	}
	c.Do(ctx, "LOG", "a.c:1:2: runtime error: division by zero\n    #0 0x1 in divide a.c:1")
	var r *crash.Report
	for r == nil && ctx.Err() == nil { // a container engine passes output on with a delay
		r = crash.Survived(n)
	}
	if r == nil || r.Key() != "undefined behavior: division by zero in divide" {
		t.Fatalf("the survived report is %+v", r)
	}
	if r := crash.Survived(n); r != nil {
		t.Errorf("a second report: %s", r.Key())
	}
	c.Do(ctx, "LOG", "==1==ERROR: AddressSanitizer: SEGV on unknown address\n    #0 0x1 in load a.c:2")
	c.Do(ctx, "EXIT")
	<-n.Done()
	if exit, ok := errors.AsType[*oracle.ExitError](n.Err()); !ok || !exit.Crashed || exit.Cause != "SEGV in load" {
		t.Errorf("after it exited: %v", n.Err())
	}
}
