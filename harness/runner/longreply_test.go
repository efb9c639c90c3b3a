//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// Replies of more than 2^20 elements are compared by their digests, and the connection goes on.
func TestLongRepliesAreCompared(t *testing.T) {
	c := parseCase(t, "node a\n----\nok\n\na LRANGE k 0 -1\n----\n\na PING\n----\n")
	server := func(last string) *faketest.Driver {
		return faketest.New(map[string]string{"LRANGE K 0 -1": "*1048577\r\n" + strings.Repeat(":1\r\n", 1<<20) + last})
	}
	for last, want := range map[string]verdict.Verdict{":1\r\n": verdict.Pass, ":2\r\n": verdict.Fail} {
		res := Run(t.Context(), c, Config{Oracle: server(":1\r\n"), Target: server(last), Mode: "strict", Explore: true})
		if res.Verdict != want || want == verdict.Pass && res.Steps[2].Target.Lines[0] != "+PONG" {
			t.Errorf("last element %q: %s (%s), want %s", last, res.Verdict, res.Cause, want)
		}
	}
}
