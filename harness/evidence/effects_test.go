package evidence_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

// entriesOf returns the entries of some cases between two releases. " & " separates the cases, and "; " their steps. A step that passes is
// "request" or "request|answer". One that differs is "request|old answer|new answer|key", with any number of keys. A "<" before it
// marks it as an effect of the first step.
func entriesOf(cases string) []evidence.Hits {
	s := evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	for i, steps := range strings.Split(cases, " & ") {
		c := evidence.CaseEntry{Case: fmt.Sprint("x/", i), Phases: make([]evidence.Phase, 1)}
		p := &c.Phases[0]
		for n, step := range strings.Split(steps, "; ") {
			origin := strings.Count(step[:1], "<")
			f, line := strings.Split(step[origin:], "|"), n+1
			if len(f) < 4 {
				text, input, _ := strings.Cut(f[0], "\n")
				p.Passed = append(p.Passed, evidence.Brief{Line: line, Text: text, Input: input, Answer: cmp.Or(strings.Join(f[1:], ""), "ok")})
				continue
			} else if f[0] == "snapshot" {
				line = 0
			}
			p.Bad = append(p.Bad, evidence.StepEntry{Line: line, Text: f[0]})
			for _, name := range f[3:] {
				k := causekey.Parse("divergence " + name)
				subject := k.Subject
				if subject == causekey.AnyError { // its key does not name the command
					subject = strings.Fields(f[0])[1]
				}
				c.Differences = append(c.Differences, verdict.Cause{
					Key: k.String(), Title: name, Line: line, Origin: origin, Subject: subject, Want: f[1], Got: f[2],
				})
				s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: k.String(), Kind: k.Kind, Case: c.Case}})
			}
		}
		s.Cases = append(s.Cases, c)
	}
	return s.Entries(func(evidence.Hit) bool { return true })
}

// The two differences of each row are one entry that shows both. Each near miss is an edit that makes them two.
func TestOneEffectReadInTwoWays(t *testing.T) {
	for _, tc := range []struct {
		what, cases string
		misses      []string // old>new, for the first occurrence
	}{
		{
			"one transaction", "a EXEC|*1|*0|KEYS: array of another value|SCAN: array of another value",
			[]string{"|SCAN>; a EXEC|*1|*0|SCAN"},
		},
		{
			"an effect", "a SUNSUBSCRIBE c|-MOVED|*3|SUNSUBSCRIBE: array, not -MOVED; <a PUBSUB SHARDNUMSUB c|:2|:1|PUBSUB SHARDNUMSUB: integer of another value",
			[]string{"; <a>; a"},
		},
		{
			"one new check", "a SORT k|*1|-ERR no score|SORT: -ERR no score, not array & a SORT_RO k|*1|-ERR no score|SORT_RO: -ERR no score, not array",
			[]string{"no score|>no key|"},
		},
		{
			"one directive", "a CONFIG GET d|*0|*2|CONFIG GET: array of another value & a CONFIG SET d 1|-ERR unknown|+OK|CONFIG SET: +OK, not -ERR unknown",
			[]string{"GET d>GET e"},
		},
	} {
		if got := entriesOf(tc.cases); len(got) != 1 || len(got[0].Others()) != 1 {
			t.Errorf("%s: %d entries, and the first shows %d other differences; want 1 and 1", tc.what, len(got), len(got[0].Others()))
		}
		for _, miss := range tc.misses {
			from, to, _ := strings.Cut(miss, ">")
			if got := entriesOf(strings.Replace(tc.cases, from, to, 1)); len(got) != 2 {
				t.Errorf("%s with %q: %d entries, want 2", tc.what, miss, len(got))
			}
		}
	}
}

// An effect that also shows alone joins no entries.
func TestEffectThatShowsElsewhere(t *testing.T) {
	for effect, want := range map[string]int{
		"a TTL k|:-2|:-1|TTL: integer of another value": 2, "p recv UPDATE|nothing|UPDATE|recv UPDATE: line, not nothing": 2,
	} {
		if got := entriesOf("a CLUSTER X|-ERR no|+OK|CLUSTER X: +OK, not -ERR no; <" + effect + " & " + effect); len(got) != want {
			t.Errorf("%s: %d entries, want %d", effect, len(got), want)
		}
	}
}

func TestPartsOfOneAnswer(t *testing.T) {
	const step = "snapshot a state|1|2|snapshot state: "
	for cases, want := range map[string]int{
		step + "slots of a node|snapshot state: cluster_size":                                                          1,
		step + "slots of a node|snapshot state: cluster_size & " + step + "cluster_size":                               2,
		step + "slots of a node|snapshot state: cluster_size & " + step + "cluster_size & " + step + "slots of a node": 2,
		step + "slots of a node|snapshot state: extra fields x":                                                        2,
	} {
		if got := entriesOf(cases); len(got) != want {
			t.Errorf("%s: %d entries, want %d", cases, len(got), want)
		}
	}
}

func TestRewordings(t *testing.T) {
	reworded := func(command, want, got string) string {
		return fmt.Sprintf("a %s k|-ERR %s|-ERR %s|any error: wording of -ERR %[2]s", command, want, got)
	}
	for _, tc := range []struct {
		what string
		hits []string
		want int
	}{
		{"two errors of one command", []string{reworded("HSETEX", "a", "b"), reworded("HSETEX", "c", "d")}, 2},
		{"and one of them in another", []string{reworded("HSETEX", "a", "b"), reworded("HSETEX", "c", "d"), reworded("HTTL", "c", "d")}, 2},
		{"and in another data type", []string{reworded("HSETEX", "a", "b"), reworded("HSETEX", "c", "d"), reworded("LPOP", "c", "d")}, 2},
		{"errors of two commands", []string{reworded("HSETEX", "a", "b"), reworded("HTTL", "c", "d")}, 2},
		{"two errors of scripts", []string{reworded("EVAL", "a", "b"), reworded("EVAL", "c", "d")}, 2},
		{"with the place in a script", []string{reworded("EVAL", "a", "b"), reworded("EVAL", "a script: 1f, on x", "b script: on x")}, 1},
	} {
		if got := entriesOf(strings.Join(tc.hits, " & ")); len(got) != tc.want {
			t.Errorf("%s: %d entries, want %d", tc.what, len(got), tc.want)
		}
	}
}

// One script that differs in many cases does not absorb another script whose key is the same.
func TestFrequentScriptHidesNoOther(t *testing.T) {
	const differs = `" 0|"1"|"0"|EVAL: bulk of another value`
	got := entriesOf(strings.Repeat(`a EVAL "redis.call('x')`+differs+" & ", 12) + `a EVAL "redis.call('y')` + differs)
	if len(got) != 2 {
		t.Errorf("%d entries, want 2", len(got))
	}
}

// Differences that only resemble each other may be two bugs.
func TestTwoChangesStayApart(t *testing.T) {
	const lifted = "|-ERR syntax error|:1|"
	for what, cases := range map[string]string{
		"a common error":         "a BITOP X" + lifted + "BITOP: integer, not -ERR syntax error & a XTRIM k X" + lifted + "XTRIM: integer, not -ERR syntax error",
		"a second refusal":       "a SET k X" + lifted + "SET: integer, not -ERR syntax error; a XTRIM k X" + lifted + "XTRIM: integer, not -ERR syntax error",
		"two new commands":       "a CLUSTER X|-ERR unknown X|+OK|CLUSTER X: +OK, not -ERR unknown; a CLUSTER Y|-ERR unknown Y|+OK|CLUSTER Y: +OK, not -ERR unknown",
		"an old and a new check": "a MOVE k|-ERR old|:1|MOVE: integer, not -ERR old & a GET k|$-1|-ERR new|GET: -ERR new, not nil",
		"a count of keys":        "a DBSIZE|:1|:0|DBSIZE: integer of another value & snapshot|1|0|snapshot: keys",
		"shards":                 "snapshot|$a.id|$a.id $p.id|snapshot: shard & a CLUSTER SHARDS|*1|*2|CLUSTER SHARDS: array of another value",
		"a shard id":             `a EVAL "redis.call('cluster', 'myshardid')" 0|"x"|"y"|EVAL: bulk of another value & snapshot|unchanged|changed|snapshot: shard-id`,
		"one name":               `a ACL LIST|"on skip-it"|"on"|ACL LIST: bulk of another value & a HELLO|"a" "skip-it"|"a" "b"|HELLO: bulk of another value`,
		"an unusual packet":      "p recv PONG|offset=1|offset=2|recv PONG: offset after UPDATE & a CLUSTER INFO|x:1|x:2|CLUSTER INFO: x after UPDATE",
		"one check": "a RESTORE k 0 x|-ERR bad version|+OK|RESTORE: +OK, not -ERR bad version & " +
			"a FUNCTION RESTORE x|-ERR bad version|-ERR exists|any error: wording of -ERR bad version",
		"failure reports": "a CLUSTER COUNT-FAILURE-REPORTS x|:1|:0|CLUSTER COUNT-FAILURE-REPORTS: integer of another value & " +
			"snapshot|2|0|snapshot: failure-reports",
		"a flag": "p recv PING|flags=a,0x8|flags=a,extensions,0x8|any packet: flags extensions more & " +
			"p recv PONG|flags=a|flags=a,extensions|recv PONG: flags after PING",
		"a version and a checksum": "a RESTORE k 0 x|-ERR bad payload|+OK|any payload: RDB version accepted & " +
			"a RESTORE k 0 y|-ERR bad payload|+OK|RESTORE: +OK, not -ERR bad payload",
		"a shared effect": "a SET k X" + lifted + "SET: integer, not -ERR syntax error; <a TTL k|:-2|:-1|TTL: integer of another value & " +
			"a XADD k X" + lifted + "XADD: integer, not -ERR syntax error; <a TTL k|:-2|:-1|TTL: integer of another value",
	} {
		if got := entriesOf(cases); len(got) != 2 {
			t.Errorf("%s: %d entries, want 2", what, len(got))
		}
	}
}

// Whatever effects two changes have, each heads an entry, and nothing that only came later precedes them.
func TestEachFirstDifferenceHeadsAnEntry(t *testing.T) {
	steps := []string{
		"a TTL k|:-2|:-1|TTL: integer of another value", "a DBSIZE|:1|:0|DBSIZE: integer of another value",
		"a INFO|blocked_clients:0|blocked_clients:1|INFO: blocked_clients", "a CLUSTER RESET|+OK|-ERR no|CLUSTER RESET: -ERR no, not +OK",
		"p recv PONG|offset=1|offset=2|recv PONG: offset after UPDATE", "a GET k|-MOVED|$-1|GET: nil, not -MOVED",
	}
	for i, one := range steps {
		for _, other := range steps[:i] {
			for _, later := range steps {
				for _, then := range []string{"; ", "; <"} {
					cases := one + then + later + " & " + other + then + later
					if got := entriesOf(cases); len(got) < 2 || got[0][0].Line != 1 || got[1][0].Line != 1 {
						t.Errorf("%s: %d entries", cases, len(got))
					}
				}
			}
		}
	}
}
