//go:build slow

package recording_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/recording"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestRecordOnRedis(t *testing.T) {
	const random = "node a\n----\n\na EVAL \"local t = redis.call('time') return t[1] .. t[2]\" 0\n----\n"
	redis := oracletest.Redis(t)
	for name, tc := range map[string]struct {
		src, want string // want is in the result or the error
		mask      bool
	}{
		"no header": {src: "node a\n----\n\na   CLUSTER KEYSLOT hello\n----\n", want: "a   CLUSTER KEYSLOT hello\n----\n:866\n"},
		"hash":      {src: "node a\n----\n\na ECHO #\n----\n", want: "a ECHO #\n----\n\"#\"\n"},
		"masked":    {src: random, mask: true, want: "----\n\"<number>\"\n"},
		"varies":    {src: random, want: "record --mask write it:\n    \"<number>\"\nx.case was not changed"},
		"condition": {src: "node a\n----\n\nwait a within=50ms\nPING\n----\n+NO\n", want: "x.case:4: Redis does not meet the condition"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			out, err := recording.Record(t.Context(), "x.case", []byte(tc.src), recording.Options{Redis: redis, Times: 3, Mask: tc.mask})
			if err != nil {
				out = []byte(err.Error())
			}
			if !strings.Contains(string(out), tc.want) {
				t.Errorf("got\n%s\nwant %q", out, tc.want)
			}
		})
	}
	for reply, want := range map[string]string{
		"PONG":                   "the report is reproduced: Redis gives 1 of 1",
		"PANG":                   "Redis answers otherwise at 1 of 1",
		"(error) MOVED 1 a.b:12": "error: x.case:7: a PING\n  reported  (error) MOVED 1 a.b:12\n  Redis     +PONG\nx.case: the cluster is not the report's",
	} {
		t.Run("reported "+reply, func(t *testing.T) {
			t.Parallel()
			file, src := filepath.Join(t.TempDir(), "x.case"), "node a\n----\n\na PING    # reported: "+reply+"\n----\n"
			setuptest.Write(t, file, src)
			var out strings.Builder
			job := recording.Job{Redis: redis, Times: 1, Out: &out}
			if err := job.Rewrite(t.Context(), []*scenario.Case{casetest.Parse(t, file, src)}); err != nil {
				out.WriteString("error: " + err.Error())
			}
			got := strings.ReplaceAll(out.String(), file, "x.case")
			if !strings.Contains(got, want) || !strings.Contains(string(setuptest.Read(t, file)), "+PONG") {
				t.Errorf("got\n%s\nwant %q and a recorded file", got, want)
			}
		})
	}
	t.Run("the target is not blamed", func(t *testing.T) {
		t.Parallel()
		c := casetest.Parse(t, "x.case", strings.Replace(random, "----\n", "----\nok\n", 1)+"\"1\"\n")
		res := runner.RunAll(t.Context(), []*scenario.Case{c}, runner.Config{Oracle: redis, Target: redis, Mode: "strict"}, 1, runner.Events{})[0]
		if res.Verdict != verdict.Unknown || !strings.Contains(res.Cause, "varies on the oracle too") {
			t.Errorf("%s: %s", res.Verdict, res.Cause)
		}
	})
}
