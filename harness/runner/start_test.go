package runner

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// starter is a fake driver whose starts go through a function, which may call the fake's own.
type starter struct {
	*faketest.Driver
	start func(spec oracle.NodeSpec, own func() (oracle.Node, error)) (oracle.Node, error)
}

func (d *starter) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return d.start(spec, func() (oracle.Node, error) { return d.Driver.Start(ctx, spec) })
}

// failing returns a driver whose starts fail with err if when says so.
func failing(answers map[string]string, err error, when func(oracle.NodeSpec) bool) *starter {
	return &starter{faketest.New(answers), func(spec oracle.NodeSpec, own func() (oracle.Node, error)) (oracle.Node, error) {
		if when(spec) {
			return nil, err
		}
		return own()
	}}
}

// wrapping returns a driver whose nodes are wrapped.
func wrapping(wrap func(oracle.Node) oracle.Node) *starter {
	return &starter{faketest.New(nil), func(_ oracle.NodeSpec, own func() (oracle.Node, error)) (oracle.Node, error) {
		n, err := own()
		if err != nil {
			return nil, err
		}
		return wrap(n), nil
	}}
}

// A server that does not start, at first or from a saved nodes.conf, has crashed, unless it was never launched because no port was free.
func TestStartFails(t *testing.T) {
	longtest.Slow(t)
	launched := &oracle.StartError{Node: "a", Stage: "start", Cause: errors.New("no"), Addr: netip.MustParseAddrPort("127.0.0.1:16400")}
	noPort := &oracle.StartError{Node: "a", Stage: "reserve ports", Cause: errors.New("no free pair")}
	for cause, want := range map[error]verdict.Verdict{launched: verdict.Fail, noPort: verdict.Unknown} {
		for _, atFirst := range []bool{true, false} {
			d := failing(nil, cause, func(spec oracle.NodeSpec) bool { return atFirst || spec.Files != nil })
			if res := runAlone(t, d, nodeA); res.Verdict != want {
				t.Errorf("%v, at first %v: %s (%s)", cause, atFirst, res.Verdict, res.Cause)
			}
		}
	}
}

// A restart from a saved nodes.conf that times out gets a second attempt, because the machine may be busy.
func TestSlowRestartIsRetried(t *testing.T) {
	longtest.Slow(t)
	starts := 0
	timeout := &oracle.StartError{Node: "a", Stage: "wait for readiness", Cause: context.DeadlineExceeded}
	d := failing(nil, timeout, func(oracle.NodeSpec) bool {
		starts++
		return starts == 2
	})
	if res := runAlone(t, d, nodeA); res.Verdict != verdict.Pass || starts != 3 {
		t.Errorf("%s (%s) after %d starts", res.Verdict, res.Cause, starts)
	}
}

// stuckNode never finishes a restart.
type stuckNode struct{ oracle.Node }

func (n stuckNode) Restart(ctx context.Context) error {
	if err := n.Kill(); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}

// A case that times out during a restart does not blame the server.
func TestRestartTakesTooLong(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	c := parseCase(t, nodeA+"restart a\n----\nok\n")
	c.Header.Deadline = time.Second
	d := wrapping(func(n oracle.Node) oracle.Node { return stuckNode{n} })
	wantResult(t, Run(t.Context(), c, Config{Target: d}), verdict.Unknown, "")
}

// reportingNode logs a crash report and keeps running.
type reportingNode struct{ oracle.Node }

func (reportingNode) NextReport() *crash.Report {
	return crash.All("thread 'bus' panicked at src/bus.rs:2:3:\nattempt to add with overflow\n")[0]
}

func TestSurvivedReportFailsTheCase(t *testing.T) {
	longtest.Slow(t)
	res := runAlone(t, wrapping(func(n oracle.Node) oracle.Node { return reportingNode{n} }), nodeA)
	const key = "panic attempt to add with overflow at src/bus.rs:2"
	if res.Verdict != verdict.Fail || !strings.Contains(res.Cause, "kept running: "+key) || res.Steps[0].Target.Fault.Report != key {
		t.Errorf("%s: %s", res.Verdict, res.Cause)
	}
}

func TestTLSIsNotEnabledInABuildWithoutIt(t *testing.T) {
	longtest.Slow(t)
	const steps = nodeA + "a CONFIG SET tls-cluster yes\n----\n-ERR no certificate\n"
	for log, want := range map[string]verdict.Verdict{
		"Failed finding TLS support.": verdict.Skip, "Failed to configure TLS.": verdict.Fail,
	} {
		answers := map[string]string{"CONFIG SET TLS-CLUSTER YES": "die"}
		res := runAlone(t, failing(answers, exited(log), func(spec oracle.NodeSpec) bool { return len(spec.Directives) > 0 }), steps)
		if res.Verdict != want || want == verdict.Skip && !strings.HasPrefix(res.Cause, "needs TLS") {
			t.Errorf("%s: %s (%s), want %s", log, res.Verdict, res.Cause, want)
		}
	}
}
