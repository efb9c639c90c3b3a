package cause_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// keysOf runs steps of the form "COMMAND => WANT => GOT" on paper, and returns the keys of those that differ. After GOT, "+more" stands for
// a further reply, and "+own" for the server's own sentence for a command that it lacks.
func keysOf(t *testing.T, steps ...string) (keys []string) {
	t.Helper()
	text := "node a\n----\nok\n"
	for _, s := range steps {
		f := strings.Split(s, " => ")
		text += "\n" + f[0] + "\n----\n" + f[1] + "\n"
	}
	c, res := casetest.Parse(t, "x.case", text), new(verdict.Result)
	for i, st := range c.StepList()[1:] {
		got := new(verdict.Answer)
		line := strings.Split(steps[i], " => ")[2]
		line, got.Surplus = strings.CutSuffix(line, " +more")
		line, got.NoCommand = strings.CutSuffix(line, " +own")
		got.Lines = []string{line}
		step := verdict.Step{Line: st.Line, Text: st.Text(), Want: st.Expect, Target: got, Verdict: verdict.Pass}
		if !slices.Equal(got.Lines, st.Expect) {
			step.Verdict = verdict.Fail
			res.Causes = append(res.Causes, cause.Parts(c, res, &step)...)
		}
		res.Steps = append(res.Steps, step)
	}
	for _, v := range res.Causes {
		keys = append(keys, strings.TrimPrefix(v.Key, "divergence "))
	}
	return keys
}

func TestOneBugIsOneCause(t *testing.T) {
	const (
		crossSlot = "any error: wording of -CROSSSLOT"
		noHSetEx  = "HSETEX: -ERR unknown command"
		hSetEx    = "a HSETEX h FIELDS 1 f v => :1 => -ERR unknown command 'HSETEX'"
	)
	for name, tc := range map[string]struct{ steps, want []string }{
		"reworded in two commands": {
			[]string{"a MGET a b => -CROSSSLOT Keys in request => -CROSSSLOT Other", "a DEL a b => -CROSSSLOT Keys in request => -CROSSSLOT Other"},
			[]string{crossSlot, crossSlot},
		},
		"another code is not wording": {
			[]string{"a MGET a b => -CROSSSLOT Keys => -ERR CROSSSLOT Keys"}, []string{"MGET: -ERR CROSSSLOT Keys, not -CROSSSLOT"},
		},
		"a redirect is reworded only with its slot and address": {
			[]string{
				"a GET k => -MOVED 1 h:2 => -MOVED 1 h:2 sorry", "a GET k => -MOVED 1 h:2 => -MOVED 7 h:2 sorry",
				"a GET k => -MOVED 1 h:2 => -MOVED 1", "a EXEC => -EXECABORT because of: MOVED 1 h:2 => -EXECABORT no",
			},
			[]string{
				"any error: wording of -MOVED", "GET: -MOVED of another value", "GET: -MOVED of another value",
				"EXEC: -EXECABORT no, not -EXECABORT because of: MOVED N h:N",
			},
		},
		"a missing command in the server's own words": {
			[]string{"a LCS a b => \"\" => -ERR no such thing +own", "a LCS a => -ERR wrong number of arguments => -ERR no such thing +own"},
			[]string{"LCS: -ERR unknown command", "LCS: -ERR unknown command"},
		},
		"what depends on a missing write": {
			[]string{hSetEx, "a HLEN h => :1 => :0", "a DBSIZE => :1 => :0", "a HLEN other => :1 => :0", "a HLEN h => -MOVED 1 h:2 => :0"},
			[]string{noHSetEx, noHSetEx, noHSetEx, "HLEN: integer of another value", "HLEN: integer, not -MOVED"},
		},
		"nothing depends on a missing read": {
			[]string{"a LCS k k => \"v\" => -ERR unknown command", "a STRLEN k => :1 => :0"},
			[]string{"LCS: -ERR unknown command", "STRLEN: integer of another value"},
		},
		"a missing mode of one connection": {
			[]string{"a READONLY => +OK => -ERR unknown command", "a GET k => $-1 => -MOVED 1 h:2", "a/other GET k => $-1 => -MOVED 1 h:2"},
			[]string{"READONLY: -ERR unknown command", "READONLY: -ERR unknown command", "GET: -MOVED, not nil"},
		},
		"a stray reply": {
			[]string{"a RESET => +RESET => +RESET +more", "a GET k => $-1 => +OK +more", "a PING => +PONG => $-1 +more", "a/b PING => +PONG => +OK"},
			[]string{"RESET: stray reply", "RESET: stray reply", "PING: +OK, not +PONG"},
		},
		"a reply to what should have none": {
			[]string{"a send CLIENT REPLY OFF => ok => ok", "a GET k => $-1 => +OK +more"}, []string{"CLIENT REPLY: stray reply"},
		},
		"a further reply that the case reads": {
			[]string{"a GET k => $-1 => :0 +more", "a recv within=1s => +OK => +OK"}, []string{"GET: integer, not nil"},
		},
		"a malformed reply": {
			[]string{"a GET k => $-1 => malformed reply: at 0", "a PING => +PONG => malformed reply: at 0"},
			[]string{"GET: malformed reply, not nil", "GET: malformed reply, not nil"},
		},
	} {
		if got := keysOf(t, tc.steps...); !slices.Equal(got, tc.want) {
			t.Errorf("%s:\n got %q\nwant %q", name, got, tc.want)
		}
	}
}
