package runner

import (
	"context"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/crash"
	"github.com/slotdiff/slotdiff/oracle"
)

// reporting is a driver whose nodes log a report and keep running.
type reporting struct{ *fakeDriver }

type reportingNode struct{ oracle.Node }

func (d reporting) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n, err := d.fakeDriver.Start(ctx, spec)
	return reportingNode{n}, err
}

func (reportingNode) NextReport() *crash.Report {
	return crash.All("thread 'bus' panicked at src/bus.rs:2:3:\nattempt to add with overflow\n")[0]
}

func TestSurvivedReportFailsTheCase(t *testing.T) {
	res := Run(t.Context(), parseCase(t, "node a\n----\nok\n"), Config{Target: reporting{newFake(t, nil)}, Mode: "strict"})
	const key = "panic attempt to add with overflow at src/bus.rs:2"
	if res.Verdict != verdict.Fail || !strings.Contains(res.Cause, "kept running: "+key) || res.Steps[0].Target.Fault.Report != key {
		t.Errorf("%s: %s", res.Verdict, res.Cause)
	}
}
