package suitetest

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// scripted gives the nth server that it starts the nth answers. All later servers get the last ones.
type scripted struct {
	*faketest.Driver
	mu     sync.Mutex
	lives  []map[string]string
	starts int
}

func (d *scripted) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	d.mu.Lock()
	life := faketest.New(d.lives[min(d.starts, len(d.lives)-1)])
	if spec.Files == nil { // else it proves a nodes.conf
		d.starts++
	}
	d.mu.Unlock()
	return life.Start(ctx, spec)
}

func newScripted(lives ...map[string]string) *scripted {
	return &scripted{Driver: faketest.New(nil), lives: lives}
}

// copies returns n cases with the steps of setGet.
func copies(t *testing.T, n int) (cases []*scenario.Case) {
	for range n {
		cases = append(cases, parseCase(t, setGet))
	}
	return cases
}

var (
	good    map[string]string
	wrong   = map[string]string{"GET FOO": "$3\r\nbaz\r\n"}
	crashes = map[string]string{"GET FOO": "die"}
)

func TestRetry(t *testing.T) {
	longtest.Slow(t)
	for _, tc := range []struct {
		what   string
		lives  []map[string]string
		want   verdict.Verdict
		again  string // "" for a case that ran once
		flaky  string
		starts int
	}{
		{what: "a pass is not retried", lives: []map[string]string{good}, want: verdict.Pass, starts: 1},
		{
			what: "a difference that does not reproduce", lives: []map[string]string{wrong, good}, want: verdict.Pass, again: "0 of 3", starts: 4,
			flaky: `fail: line 19: target says "\"baz\"", not "\"bar\""; reproduced in 0 of 3 retries`,
		},
		{what: "one that reproduces at once", lives: []map[string]string{wrong}, want: verdict.Fail, again: "1 of 1", starts: 2},
		{what: "one that comes and goes", lives: []map[string]string{wrong, good, wrong}, want: verdict.Fail, again: "1 of 2", starts: 3},
		{what: "a crash of the target stands", lives: []map[string]string{crashes, good}, want: verdict.Fail, again: "0 of 3", starts: 4},
		{what: "a crash after a difference", lives: []map[string]string{wrong, crashes}, want: verdict.Fail, again: "1 of 1", starts: 2},
	} {
		t.Run(tc.what, func(t *testing.T) {
			d := newScripted(tc.lives...)
			var events []string
			ev := runner.Events{
				Doubted:  func(_ *scenario.Case, r *verdict.Result) { events = append(events, "doubted "+string(r.Verdict)) },
				Finished: func(_ *scenario.Case, r *verdict.Result) { events = append(events, "finished "+string(r.Verdict)) },
			}
			cfg := runner.Config{Target: d, Mode: "strict", Again: &suite.Retry{Plays: 3}}
			r := runner.RunAll(t.Context(), copies(t, 1), cfg, 1, ev)[0]
			again := ""
			if r.Again != nil {
				again = r.Again.String()
			}
			if r.Verdict != tc.want || again != tc.again || r.Flaky() != tc.flaky || d.starts != tc.starts {
				t.Errorf("%s, again %q, flaky %q, %d starts; want %s, %q, %q, %d", r.Verdict, again,
					r.Flaky(), d.starts, tc.want, tc.again, tc.flaky, tc.starts)
			}
			want := []string{"finished " + string(tc.want)}
			if tc.again != "" {
				want = append([]string{"doubted fail"}, want...)
			}
			if !slices.Equal(events, want) {
				t.Errorf("events %q, want %q", events, want)
			}
		})
	}
}

// One retry settles all cases that show the same cause. Another cause gets its own.
func TestRetryRunsOneCaseOfACause(t *testing.T) {
	longtest.Slow(t)
	d := newScripted(wrong)
	cases := append(copies(t, 20), parseCase(t, strings.Replace(setGet, "a GET foo", "a GET foo bar", 1)))
	cfg := runner.Config{Target: d, Mode: "strict", Again: &suite.Retry{Plays: 3, Cause: func(c *scenario.Case, _ *verdict.Result) string {
		return string(scenario.Format(c))
	}}}
	again := 0
	for i, r := range runner.RunAll(t.Context(), cases, cfg, 4, runner.Events{}) {
		if r.Verdict != verdict.Fail {
			t.Errorf("case %d: %s: %s", i, r.Verdict, r.Cause)
		}
		if r.Again != nil {
			again++
		}
	}
	if again != 2 || d.starts != len(cases)+2 {
		t.Errorf("%d cases were retried, with %d starts in all; want 2 and %d", again, d.starts, len(cases)+2)
	}
}

// Where the suite is ended while a case is retried, the first result stands.
func TestRetryInterrupted(t *testing.T) {
	longtest.Slow(t)
	ctx, cancel := context.WithCancel(t.Context())
	d := newScripted(wrong, good)
	finished := 0
	r := runner.RunAll(ctx, copies(t, 1),
		runner.Config{Target: d, Mode: "strict", Again: &suite.Retry{Plays: 3}}, 1, runner.Events{
			Doubted:  func(*scenario.Case, *verdict.Result) { cancel() },
			Finished: func(*scenario.Case, *verdict.Result) { finished++ },
		})[0]
	if r == nil || r.Verdict != verdict.Fail || r.Again != nil || finished != 1 {
		t.Errorf("%+v, finished %d times", r, finished)
	}
}

// neverUp is a driver whose servers do not come up in time.
type neverUp struct{ *faketest.Driver }

func (neverUp) Start(_ context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return nil, &oracle.StartError{Node: spec.Name, Stage: "wait for readiness", Cause: context.DeadlineExceeded, Addr: netip.MustParseAddrPort("127.0.0.1:16400")}
}

// A case that was only too slow has no result if its retry is interrupted.
func TestRetryInterruptedWhileLate(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r := runner.RunAll(ctx, copies(t, 1),
		runner.Config{Target: neverUp{faketest.New(nil)}, Mode: "strict", Again: &suite.Retry{Plays: 3}}, 1, runner.Events{
			Doubted:  func(*scenario.Case, *verdict.Result) { cancel() },
			Finished: func(_ *scenario.Case, r *verdict.Result) { t.Errorf("finished: %s", r.Cause) },
		})[0]
	if r != nil {
		t.Errorf("%s: %s", r.Verdict, r.Cause)
	}
}

// Once three cases show that a cause is flaky, one passing retry settles each of the others.
func TestRetryStopsForAFlakyCause(t *testing.T) {
	longtest.Slow(t)
	const n = 5
	cases, d := copies(t, n), newScripted(append(slices.Repeat([]map[string]string{wrong}, n), good)...)
	cfg := runner.Config{Target: d, Mode: "strict", Again: &suite.Retry{Plays: 3, Cause: func(*scenario.Case, *verdict.Result) string { return "one" }}}
	retries := 0
	for i, r := range runner.RunAll(t.Context(), cases, cfg, 1, runner.Events{}) {
		if r.Flaky() == "" {
			t.Fatalf("case %d: %s, again %v", i, r.Verdict, r.Again)
		}
		retries += r.Again.Plays
	}
	if want := 3*3 + (n - 3); retries != want {
		t.Errorf("%d retries, want %d", retries, want)
	}
}
