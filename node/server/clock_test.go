//go:build slow

package server

import (
	"context"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestClockRate(t *testing.T) { synctest.Test(t, testClockRate) }

func testClockRate(t *testing.T) {
	now := time.Now().Add(-time.Millisecond).UnixMicro() // the fake clock stands still
	r := rate{times: 10, at: now, shows: now + 1_000_000}
	a, b := newClock(r), newClock(r) // of two nodes
	for range 3 {
		before := time.Now()
		x, y := a.micros(), b.micros()
		// Two readings of a clock that runs ten times faster than real time, truncated to microseconds first.
		if d := y - x; d < -20 || d > 10*time.Since(before).Microseconds()+100 {
			t.Errorf("two nodes are %d us apart", d)
		}
		if ahead := x - before.UnixMicro(); ahead < 1_000_000-20 || ahead > 2_000_000 {
			t.Errorf("ahead of the wall by %d us", ahead)
		}
	}
	if got := a.realDuration(5_000_000); got != 500*time.Millisecond {
		t.Errorf("5 s of the clock are %v of the wall's", got)
	}

	// If a slower rate is set retroactively, the clock stands still.
	shown := a.micros()
	a.set(rate{times: 1, at: now, shows: now})
	<-a.changed
	if got := a.micros(); got < shown || got > shown+1000 {
		t.Errorf("it showed %d, then %d", shown, got)
	}
	// It follows real time again once that has caught up.
	a.set(rate{times: 1, at: 0, shows: 3_600_000_000})
	if got := a.micros() - time.Now().UnixMicro(); got < 3_500_000_000 || got > 3_600_000_000 {
		t.Errorf("ahead of the wall by %d us, want an hour", got)
	}
}

func TestParseRate(t *testing.T) {
	if r, ok := parseRate("-"); !ok || r != realTimeRate {
		t.Errorf("-: %v %t", r, ok)
	}
	want := rate{times: 7, at: 12, shows: 1300}
	if r, ok := parseRate(want.String()); !ok || r != want {
		t.Errorf("%s: %v %t", want, r, ok)
	}
	for _, bad := range []string{"", "x", "0@0=0", "-3@0=0", "7", "7@9", "7@9=", "7@9=1 ", "7@9=1x", "7@99999999999999999999=1"} {
		if r, ok := parseRate(bad); ok {
			t.Errorf("%q: %v", bad, r)
		}
	}
}

func startWithClock(t *testing.T, c *clock, args ...string) *testNode {
	t.Helper()
	return startAs(t, func(ctx context.Context, args []string, stdout, stderr io.Writer) int {
		cfg, file, err := loadConfig(args)
		if err == nil {
			err = run(ctx, cfg, file, stdout, c, false, nil)
		}
		return exitCode(stderr, err)
	}, t.TempDir(), args...)
}

// When the system clock is stepped, keys and clients follow the new time. The cluster is not affected.
func TestSystemClockStep(t *testing.T) {
	t.Parallel()
	var step atomic.Int64 // microseconds
	c := newClock(realTimeRate)
	c.unix = func() int64 { return time.Now().UnixMicro() + step.Load() }
	n := startWithClock(t, c)
	own(t, n)
	ask := func(words ...string) resp.Value {
		v, _, err := resp.Parse([]byte(n.do(words...)))
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	ask("SET", "k", "v", "EXAT", strconv.FormatInt(time.Now().Unix()+7200, 10))
	for _, tc := range []struct{ hours, left int64 }{{0, 2}, {1, 1}, {-1, 3}, {1, 1}, {3, 0}} {
		step.Store(tc.hours * time.Hour.Microseconds())
		ask("PING") // the next turn sees it
		want := time.Now().Unix() + tc.hours*3600
		if got, err := strconv.ParseInt(string(ask("TIME").Elems[0].Str), 10, 64); err != nil || got < want || got > want+10 {
			t.Errorf("%d hours on: TIME is %d, want %d, %v", tc.hours, got, want, err)
		}
		if got := ask("TTL", "k").Int; got > tc.left*3600 || got < tc.left*3600-60 {
			t.Errorf("%d hours on: TTL is %d s, want %d hours", tc.hours, got, tc.left)
		}
		n.expect("CLUSTER INFO", "cluster_state:ok")
	}
}
