//go:build slow

package runner

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// changing is a server whose answers to twoCommands depend on the number of its start, from 1.
type changing struct {
	*faketest.Driver
	starts  atomic.Int64
	answers func(start int) (x, y string)
}

func (d *changing) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return answering(d.answers(int(d.starts.Add(1)))).Start(ctx, spec)
}

// A recording ends where the server varies again and again, whatever an earlier one says.
func TestRecordingConfirmsVariation(t *testing.T) {
	t.Parallel()
	onlyFirst := func(start int) string { return ":" + strconv.Itoa(min(start, 2)) }
	always := func(start int) string { return ":" + strconv.Itoa(start) }
	for name, tc := range map[string]struct {
		mark, want int
		answers    func(start int) (x, y string)
	}{
		"a false mark":        {1, 0, func(int) (x, y string) { return ":2", ":2" }},
		"a mark too early":    {1, 3, func(n int) (x, y string) { return ":2", always(n) }},
		"one disturbed run":   {0, 0, func(n int) (x, y string) { return onlyFirst(n), ":2" }},
		"disturbed and later": {0, 3, func(n int) (x, y string) { return onlyFirst(n), always(n) }},
		"a rare variation":    {3, 3, func(n int) (x, y string) { return ":2", ":" + strconv.Itoa(1/(1+(n-9)*(n-9))) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := parseCase(t, twoCommands)
			if tc.mark != 0 {
				c.Unrecorded, c.UnrecordedFrom, c.Inconsistent = panel.Inconsistent, tc.mark, true
			}
			server := &changing{Driver: answering("", ""), answers: tc.answers}
			server.Product = "valkey"
			var want panel.End
			if tc.want != 0 {
				want = panel.End{Step: tc.want, Kind: panel.Varies, Reason: panel.Inconsistent}
			}
			err := RecordUpTo(t.Context(), []*scenario.Case{c}, Config{Oracle: server, SkipEnd: true}, 1, func(_ int, _ map[int][]string, end panel.End) {
				if end != want {
					t.Errorf("the answers end with %v, want %v", end, want)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// An override covers the answer to one step, and is counted. It hides neither a later step nor a crash.
func TestOverrideCoversOneAnswer(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		x, y       string
		want       verdict.Verdict
		overridden int
	}{
		{":9\r\n", ":1\r\n", verdict.Pass, 1},
		{":9\r\n", ":9\r\n", verdict.Fail, 1},
		{"die", ":1\r\n", verdict.Fail, 0},
		{"close", ":1\r\n", verdict.Fail, 0},
	} {
		c := parseCase(t, twoCommands)
		c.Overrides = map[int]string{2: "random"}
		res := Run(t.Context(), c, Config{Target: faketest.New(map[string]string{"GET X": tc.x, "GET Y": tc.y}), Mode: verdict.Strict, SkipEnd: true})
		if n := res.Counts().Steps[outcome.Overridden]; res.Verdict != tc.want || n != tc.overridden {
			t.Errorf("%+v: %s (%s), with %d overrides", tc, res.Verdict, res.Cause, n)
		}
	}
}
