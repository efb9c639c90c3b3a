package evidence_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

// entriesOf returns the entries of some cases between two releases. " & " separates the cases, and "; " their steps. A step that passes is
// "request" or "request|answer". One that differs is "request|old answer|new answer|key", with any number of keys.
func entriesOf(cases string) []evidence.Hits {
	s := evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	for i, steps := range strings.Split(cases, " & ") {
		c := evidence.CaseEntry{Case: fmt.Sprint("x/", i), Phases: make([]evidence.Phase, 1)}
		p := &c.Phases[0]
		for n, step := range strings.Split(steps, "; ") {
			f, line := strings.Split(step, "|"), n+1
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
				c.Differences = append(c.Differences, evidence.Difference{Cause: k.String(), Title: name, Line: line, Subject: subject, Want: f[1], Got: f[2]})
				s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: k.String(), Kind: k.Kind, Case: c.Case}})
			}
		}
		s.Cases = append(s.Cases, c)
	}
	return s.Entries(func(evidence.Hit) bool { return true })
}

// The two differences of each row are one entry that shows both. Each near miss is an edit that makes them two.
func TestOneEffectReadInTwoWays(t *testing.T) {
	const (
		master = "node a\naa :0@0 myself,master - 0 0 1 connected 0-8191\nbb :0@0 master - 0 0 2 connected 8192-16383"
		loaded = master + "\nfile appendonly.aof commands\nSET foo 1"
		count  = "a DBSIZE|:1|:0|DBSIZE: integer of another value"
		offset = "p recv PING|offset=0|offset=9|recv PING: offset"
		shard  = "snapshot|$a.id|$a.id $p.id|snapshot: shard"
		closed = "|nothing|closed|recv: closed, not nothing"
		get    = `a EXEC|$-1|"1"|GET: bulk, not nil after MULTI`
		keys   = ": -CROSSSLOT, not -CLUSTERDOWN"
	)
	for _, tc := range []struct {
		what, cases string
		misses      []string // old>new, for the first occurrence
	}{
		{
			"stray keys", "node a; a CLUSTER ADDSLOTSRANGE 0 900; a SET hello 1; a CLUSTER DELSLOTS 866; " + count + " & " +
				master + "; a SET bar 1; a CLUSTER REPLICATE bb; snapshot|1|0|snapshot: keys",
			[]string{
				"866>867", "866>866|-ERR", ":1|:0>:2|:0", ":1|:0>:0|:1", "866>866; a CLUSTER SETSLOT 866 IMPORTING bb",
				"E bb>E bb; a CLUSTER FAILOVER", "E bb>E bb; restart a",
			},
		},
		{
			"a start with stray keys", loaded + "; " + count + " & " + loaded + "; " + offset,
			[]string{
				"foo>bar", "8192-16383>8192", "foo 1>foo 1|refused to start", offset + ">" + offset + " & " + offset,
				offset + `>a GET k|$-1|"1"|GET: bulk, not nil`, offset + ">node b|x|y|node: word 1",
			},
		},
		{"shards", master + "; " + shard + " & " + master + "; a CLUSTER SHARDS|*1|*2|CLUSTER SHARDS: array of another value", []string{"@0>@0,,shard-id=11"}},
		{
			"two snapshots of shards", master + "; " + shard + " & " + master + "; " + shard + "-order",
			[]string{"\naa :0@0>\ncc :0@0,,shard-id=22 slave aa 0 0 1 connected\naa :0@0,,shard-id=11"},
		},
		{
			"a setting", `a CONFIG SET ip ::2; a CLUSTER SLOTS|"::1"|"::2"|CLUSTER SLOTS: host of another value & ` +
				`a CONFIG SET ip ::3; a CLUSTER SLOTS|"::1"|"::3"|CLUSTER SLOTS: field ip of another value`,
			[]string{"SET ip>SET hostname", "::2>::4"},
		},
		{
			"an owner", "p send PING replicaof=$q.id; p fence a; snapshot a nodes|p 1|p|snapshot nodes: slots of a node & " +
				"p set replicaof=$q.id; p send PING; a CLUSTER SLOTS|:$p.port|:$q.port|CLUSTER SLOTS: port of another value",
			[]string{"replicaof=$q.id>configEpoch=9", "slots of>flags of"},
		},
		{
			"packets", `a CLUSTER BUMPEPOCH; a EVAL "match('pong_sent:')" 0|"0"|"5"|EVAL: bulk of another value & ` +
				"a CLUSTER BUMPEPOCH; p recv PONG|nothing|PONG|recv PONG: line, not nothing after PING",
			[]string{"BUMPEPOCH>RESET", "pong_>ping_", `"0">"9"`, "after PING>after PING ext-short"},
		},
		{
			"a shard id", `a CLUSTER RESET; a EVAL "redis.call('cluster', 'myshardid')" 0|"x"|"y"|EVAL: bulk of another value & ` +
				"a CLUSTER RESET; snapshot|unchanged|changed|snapshot: shard-id",
			[]string{"RESET>FAILOVER", "myshardid>myid"},
		},
		{"a closed connection", "a/x CLUSTER XX y|-ERR; a/x recv" + closed + " & a CLUSTER XX ZZ|-ERR; a recv" + closed, []string{"XX>YY", "a/x>a/y"}},
		{"after a script", "a EVAL x 0|+QUEUED; " + get + " & a FCALL f 0|+QUEUED; " + get, []string{"EVAL>SET", "+QUEUED>+QUEUED; a MULTI"}},
		{
			"one transaction", "a EXEC|*1|*0|KEYS: array of another value|SCAN: array of another value",
			[]string{"|SCAN>; a EXEC|*1|*0|SCAN", "SCAN>LRANGE"},
		},
		{"the keys of EXEC", "a MGET k l|-x|-y|MGET" + keys + " & a EXEC|-x|-y|EXEC" + keys, []string{"|EXEC>|DEL", "CLUSTERDOWN>MOVED"}},
		{
			"a write on one side", "a EVAL x 1 s|-ERR|:1|EVAL: integer, not -ERR; a XREAD STREAMS s 0|*0|*1|XREAD: array of another value",
			[]string{"1 s>1 t", "1 s>0 s", "EVAL x 1 s|-ERR|:1|EVAL>XLEN s|-ERR|:1|XLEN"},
		},
		{
			"a later read", "a SUNSUBSCRIBE c|-MOVED|*3|SUNSUBSCRIBE: array, not -MOVED; a PUBSUB SHARDNUMSUB c|:2|:1|PUBSUB SHARDNUMSUB: integer of another value",
			[]string{"; a PUB> & a PUB", "-MOVED|*3|SUNSUBSCRIBE: array, not -MOVED>-ERR a|-ERR b|any error: wording of -ERR a", "integer of another value>extra fields x"},
		},
		{
			"one check", "a RESTORE k 0 x|-ERR bad version|+OK|RESTORE: +OK, not -ERR bad version & " +
				"a FUNCTION RESTORE x|-ERR bad version|-ERR exists|any error: wording of -ERR bad version",
			[]string{"version|+OK>checksum|+OK"},
		},
		{
			"one new check", "a SORT k|*1|-ERR no score|SORT: -ERR no score, not array & a SORT_RO k|*1|-ERR no score|SORT_RO: -ERR no score, not array",
			[]string{"no score|>no key|"},
		},
		{
			"a script that stops elsewhere", `a EVAL x 1 k|-ERR a|-ERR b|any error: wording of -ERR a; a GET k|$-1|"2"|GET: bulk, not nil`,
			[]string{"GET k>GET l", "EVAL x 1>SORT"},
		},
		{
			"a counter and a script", `a CLUSTER INFO|x:1|x:0|CLUSTER INFO: x; a EVAL "redis.call('cluster', 'info')" 0|"8"|"0"|EVAL: bulk of another value`,
			[]string{"'info'>'nodes'", "; a EVAL> & a EVAL"},
		},
		{
			"a process that goes on", "exits a|exited|running|exits: running, not exited; p recv AUTH_ACK|ACK|nothing|recv AUTH_ACK: nothing, not line",
			[]string{"; p recv> & p recv"},
		},
		{
			"failure reports", "a CLUSTER COUNT-FAILURE-REPORTS x|:1|:0|CLUSTER COUNT-FAILURE-REPORTS: integer of another value & " +
				"snapshot|2|0|snapshot: failure-reports",
			[]string{":1|:0>:1|:2", ":1|:0>:9|:10"},
		},
		{
			"a flag", "p recv PING|flags=a,0x8|flags=a,extensions,0x8|any packet: flags extensions more & " +
				"p recv PONG|flags=a|flags=a,extensions|recv PONG: flags after PING",
			[]string{"a,extensions,>a,0x4,"},
		},
		{
			"a password first", "a GOT|-ERR unknown command 'GOT'|-NOAUTH x|GOT: an answer, not -ERR unknown command & " +
				"a GET|-ERR wrong number of arguments for 'get'|-NOAUTH x|GET: an answer, not -ERR wrong number of arguments",
			[]string{"NOAUTH>WRONGTYPE", "unknown command 'GOT'>syntax error"},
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

func TestTotalsOfASnapshotFollowItsNodes(t *testing.T) {
	for parts, want := range map[[2]string]int{
		{"slots of a node", "cluster_size"}: 1, {"slots of a node", "flags of a node"}: 2, {"cluster_my_epoch", "cluster_size"}: 2,
	} {
		if got := entriesOf("snapshot a state|x|y|snapshot state: " + parts[0] + "|snapshot state: " + parts[1]); len(got) != want {
			t.Errorf("%q: %d entries, want %d", parts, len(got), want)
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
		{"two errors of one command", []string{reworded("HSETEX", "a", "b"), reworded("HSETEX", "c", "d")}, 1},
		{"and one of them in another", []string{reworded("HSETEX", "a", "b"), reworded("HSETEX", "c", "d"), reworded("HTTL", "c", "d")}, 1},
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

func TestTwoChangesStayApart(t *testing.T) {
	const lifted = "|-ERR syntax error|:1|"
	for what, cases := range map[string]string{
		"a common error":   "a BITOP X" + lifted + "BITOP: integer, not -ERR syntax error & a XTRIM k X" + lifted + "XTRIM: integer, not -ERR syntax error",
		"a second refusal": "a SET k X" + lifted + "SET: integer, not -ERR syntax error; a XTRIM k X" + lifted + "XTRIM: integer, not -ERR syntax error",
		"two new commands": "a CLUSTER X|-ERR unknown X|+OK|CLUSTER X: +OK, not -ERR unknown; a CLUSTER Y|-ERR unknown Y|+OK|CLUSTER Y: +OK, not -ERR unknown",
		"an old and a new check": "a MOVE k|-ERR old|:1|MOVE: integer, not -ERR old & a GET k|$-1|-ERR new|GET: -ERR new, not nil & " +
			"a MOVE k|-ERR old|-ERR new|any error: wording of -ERR old",
		"a version and a checksum": "a RESTORE k 0 x|-ERR bad payload|+OK|any payload: RDB version accepted & " +
			"a RESTORE k 0 y|-ERR bad payload|+OK|RESTORE: +OK, not -ERR bad payload",
		"a shared effect": "a SET k X" + lifted + "SET: integer, not -ERR syntax error; a TTL k|:-2|:-1|TTL: integer of another value & " +
			"a XADD k X" + lifted + "XADD: integer, not -ERR syntax error; a TTL k|:-2|:-1|TTL: integer of another value",
	} {
		if got := entriesOf(cases); len(got) != 2 {
			t.Errorf("%s: %d entries, want 2", what, len(got))
		}
	}
}
