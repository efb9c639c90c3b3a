package reported

import (
	"testing"

	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestOutcomes(t *testing.T) {
	const nodes = "$text\n| $a.id $a.addr@$a.cport myself,master - 0 0 1 connected 0-5 [3->-$b.id]\n| $b.id $b.addr@$b.cport slave,fail $a.id 0 0 1 connected"
	for _, tc := range []struct {
		command, reported, redis string
		want                     Outcome
	}{
		{"GET k", `"a b"`, `"a b"`, Reproduced},
		{"GET k", `"é"`, `"\xc3\xa9"`, Reproduced},
		{"GET k", `1`, `"1"`, Reproduced}, // printed into a pipe
		{"GET k", `(integer) 1`, `"1"`, Differs},
		{"GET k", `""`, `$-1`, Differs},
		{"GET k", `"abc...`, `"abcdef"`, Reproduced},
		{"GET k", `"red"`, `-MOVED 1 $b.addr`, OtherCluster},
		{"GET k", `(error) MOVED 1 $b.addr`, `-MOVED 1 $c.addr`, OtherCluster},
		{"GET k", `(error) MOVED 1 $b.addr`, `-ASK 1 $b.addr`, OtherCluster},
		{"GET k", `(error) MOVED 2 $b.addr`, `-MOVED 1 $b.addr`, Differs},
		{"GET k", `(error) MOVED ...`, `-MOVED 1 $b.addr`, Reproduced},
		{"GET k", `(error) ERR syntax`, `-ERR syntax error`, Differs},
		{"EVALSHA x 0", `OK`, `-NOSCRIPT No matching script.`, OtherCluster},
		{"READONLY", "(error) ERR unknown command `READONLY`", `+OK`, Differs},
		{"HTTL k", `(error) ERR unknown command 'HTTL'`, `-MOVED 1 $b.addr`, Differs},
		{"JSON.GET k", `"1"`, `-ERR unknown command 'JSON.GET'`, OtherCluster},
		{"TTL k", `(integer) 98`, `:<number>`, Reproduced},
		{"LRANGE l 0 -1", `1) "b" 2) "a"`, "*2\n  \"a\"\n  \"b\"", Differs},
		{"SMEMBERS s", `1) "b" 2) "a"`, "*2\n  \"a\"\n  \"b\"", Reproduced},
		{"LRANGE l 0 -1", `1) "a"`, "*2\n  \"a\"\n  \"b\"", Differs},
		{"LRANGE l 0 -1", `1) "a" ...`, "*2\n  \"a\"\n  \"b\"", Reproduced},
		{"EXEC", `1) 1) "a"`, "*1\n  \"a\"", Differs},
		{"EXEC", `1) OK 2) (empty list or set) 3) (nil)`, "*3\n  +OK\n  *0\n  $-1", Reproduced},
		{"HGETALL h", `1# "f" => (double) 1.5`, "%1\n  \"f\"\n  ,1.5", Reproduced},
		{"CLUSTER NODES", `a master 0-5 migrating 3; b replica of a failed`, nodes, Reproduced},
		{"CLUSTER NODES", `b replica of a`, nodes, OtherCluster},
		{"CLUSTER SLOTS", `a master 0-5`, "*1\n  *3\n    :0\n    :5\n    *3\n      \"127.0.0.1\"\n      :$a.port\n      \"$a.id\"", Reproduced},
		{"CLUSTER INFO", `cluster_size:3 ...`, "$crlf\n| cluster_state:ok\n| cluster_size:1", OtherCluster},
		{"INFO", `db0:keys=2`, "$crlf\n| db0:keys=1", Differs},
		{"INFO", `db0:keys=1,expires=0`, "$crlf\n| db0:keys=1,expires=0,subexpiry=0", Reproduced},
		{"INFO", `role:slave ...`, "$crlf\n| # Replication\n| role:slave", Reproduced},
	} {
		c := casetest.Parse(t, "x.case", "node a\n----\nok\n\nnode b\n----\nok\n\na "+tc.command+"    # "+Prefix+tc.reported+"\n----\n"+tc.redis+"\n")
		if got := Check(c); got.Outcome != tc.want {
			t.Errorf("%+v:\n%s", tc, got)
		}
	}
}

func TestOnlyImportedCasesAreChecked(t *testing.T) {
	const steps = "node a\n----\nok\n\na GET k\n----\n-CLUSTERDOWN Hash slot not served\n"
	if got := Check(casetest.Parse(t, "x.case", steps)); got != nil {
		t.Errorf("a case that was written by hand: %s", got)
	}
	if got := Check(casetest.Parse(t, "x.case", "# "+Origin+"a log.\n\n"+steps)); got.Outcome != Unchecked || len(got.Unanswered) != 1 {
		t.Errorf("an imported case without answers: %s", got)
	}
}
