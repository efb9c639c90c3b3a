package register_test

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// send ends a fake server, whose answer to the command is a crash.
func send(t *testing.T, n oracle.Node, command string) {
	t.Helper()
	c, err := client.Dial(t.Context(), n.Addr(), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, _ = c.Do(command)
	<-n.Done()
}

func TestDriverRecordsWhatNobodyAsksAbout(t *testing.T) {
	longtest.Slow(t)
	r, fake := register.New(), faketest.New(map[string]string{"A": "die", "B": "segv"})
	fake.Log = "old.c:1:3: runtime error: signed integer overflow\nnew.c:2:3: runtime error: division by zero\n"
	ctx := register.Begin(t.Context(), register.Input{Name: "input"})
	n, err := r.Target.Watch(fake).Start(ctx, oracle.NodeSpec{Name: "a"})
	if err != nil {
		t.Fatal(err)
	}
	for i, command := range []string{"A", "B"} {
		register.At(ctx, i+1)
		if send(t, n, command); n.Restart(ctx) != nil {
			t.Fatal("no restart")
		}
	}
	register.At(ctx, 0)
	_ = n.Stop()
	r.Target.Add(ctx, failure.Crash("signal: aborted"), "") // an engine has seen that too
	var got []string
	for _, row := range r.Target.On("input") {
		got = append(got, fmt.Sprint(row.Step, " ", row.Signature))
	}
	if len(got) != 4 || got[0] != "1 crash signal: aborted" || got[1] != "2 crash signal: segmentation fault" || r.Reference.On("input") != nil {
		t.Errorf("%q", got)
	}
}

func TestStartsThatFail(t *testing.T) {
	for want, exit := range map[failure.Signature]*oracle.ExitError{
		failure.Crash("signal: aborted"): {Status: "signal: aborted", Crashed: true},
		failure.Refusal("io-threads 2"):  {Status: "exit status 1"},
	} {
		r := register.New()
		d := r.Target.Watch(fuzztest.StartWith(faketest.New(nil), func(context.Context, oracle.NodeSpec, int) (oracle.Node, error) {
			return nil, &oracle.StartError{Cause: exit}
		}))
		_ = register.TryStart(t.Context(), d, oracle.NodeSpec{Directives: [][2]string{{"io-threads", "2"}}})
		if rows := r.Unruled(); len(rows) != 1 || !slices.Equal(rows[0].Input.Again(t.Context(), d), []failure.Signature{want}) {
			t.Errorf("%+v, want %s", rows, want)
		}
	}
}

func TestHangAtTheStartIsARefusal(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for ctx, want := range map[context.Context]bool{t.Context(): true, ended: false} {
		r := register.New()
		d := r.Target.Watch(fuzztest.StartWith(faketest.New(nil), func(context.Context, oracle.NodeSpec, int) (oracle.Node, error) {
			return nil, &oracle.StartError{Addr: netip.MustParseAddrPort("127.0.0.1:1"), Cause: context.DeadlineExceeded}
		}))
		_ = register.TryStart(ctx, d, oracle.NodeSpec{Directives: [][2]string{{"io-threads", "2"}}})
		if r.Target.Has(failure.Refusal("io-threads 2")) != want {
			t.Errorf("the probe's own context: %v; rows: %v", ctx.Err(), r.Unruled())
		}
	}
}

// The caller may start another server in its place, and never mention it.
func TestSilentStartIsAHang(t *testing.T) {
	for cause, want := range map[error]bool{oracle.ErrSilent: true, context.DeadlineExceeded: false} {
		r := register.New()
		d := r.Target.Watch(fuzztest.StartWith(faketest.New(nil), func(context.Context, oracle.NodeSpec, int) (oracle.Node, error) {
			return nil, &oracle.StartError{Addr: netip.MustParseAddrPort("127.0.0.1:1"), Cause: cause}
		}))
		if _, err := d.Start(t.Context(), oracle.NodeSpec{Name: "a"}); err == nil || r.Target.Has(failure.Hang) != want {
			t.Errorf("%v: rows %v", err, r.Unruled())
		}
	}
}

func TestExcuseCoversNoProbe(t *testing.T) {
	r, s := register.New(), failure.Crash("in f")
	r.Target.Add(t.Context(), s, "")
	r.Target.Add(register.Probing(t.Context(), "probe", nil), s, "")
	for i, rule := range []func(failure.Signature){r.Excuse, r.Report} {
		if rule(s); len(r.Unruled()) != 1-i {
			t.Errorf("after ruling %d: %+v", i+1, r.Unruled())
		}
	}
}

// An engine that runs beside others keeps its rows until it has had its chance to try them, and loses none by that.
func TestClaimedRowWaitsForItsEngine(t *testing.T) {
	r, atWork := register.New(), true
	r.Target.Add(register.Begin(t.Context(), register.Input{Name: "trace", Claimed: func() bool { return atWork }}), failure.Crash("in f"), "")
	if rows := r.Unruled(); rows != nil {
		t.Errorf("while it is at work: %+v", rows)
	}
	atWork = false
	if rows := r.Unruled(); len(rows) != 1 {
		t.Errorf("afterwards: %+v", rows)
	}
}

func TestClaimCoversInputsWithoutAName(t *testing.T) {
	for claimed, want := range map[bool]int{true: 0, false: 1} {
		r := register.New()
		r.Target.Add(register.WithClaim(t.Context(), func() bool { return claimed }), failure.Crash("in f"), "")
		if rows := r.Unruled(); len(rows) != want {
			t.Errorf("claimed %v: %+v", claimed, rows)
		}
	}
}
