package cases

import (
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/casetest"
)

// A command or packet that makes a node show an invalid address is a hazard.
func TestHazard(t *testing.T) {
	const head = casetest.PacketHeader + "\n" +
		"node a\n----\n\npuppet p\n----\n\np dial a\n----\n\n"
	for _, tc := range []struct{ steps, want string }{
		{"a CONFIG SET cluster-announce-ip 192.0.2.9\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip \"\"\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip \"::1\\x00x\"\n----\n", ""},
		{"a CONFIG SET cluster-announce-hostname foo\n----\n", ""},
		{"a CONFIG GET cluster-announce-ip foo\n----\n", ""},
		{"a CONFIG SET cluster-announce-ip foo\n----\n", quirks.NoAddress},
		{"a CONFIG SET cluster-announce-port 1 Cluster-Announce-IP 127.\n----\n", quirks.NoAddress},
		{"a send config set cluster-announce-ip 1\n----\n", quirks.NoAddress},
		{"a MULTI\n----\n\na GET k\n----\n\na/b CLUSTER MYSHARDID\n----\n\na EXEC\n----\n\na CLUSTER MYSHARDID\n----\n", ""},
		{"a MULTI\n----\n\na GET k\n----\n\na CLUSTER MYSHARDID\n----\n\na EXEC\n----\n", maskedElsewhere},
		{"a send GET k\n----\n\na GET k\n----\n\na GET k\n----\n", ""},
		{"a send CLIENT INFO\n----\n\na recv within=1s\n----\n\na CLIENT INFO\n----\n", ""},
		{"a send CLIENT INFO\n----\n\na GET k\n----\n", maskedElsewhere},
		{"a send GET k\n----\n\na CLIENT INFO\n----\n", maskedElsewhere},
		{"a/x send GET k\n----\n\na CLIENT INFO\n----\n", ""},
		{"p send MEET\n----\n", ""},
		{"p send MEET ip=127.\n----\n", quirks.NoAddress},
		{"p send MEET port=0\n----\n", quirks.PortZero},
	} {
		c := casetest.Parse(t, "x.case", head+tc.steps)
		if got := hazard(c); got != tc.want {
			t.Errorf("%s: %q, want %q", tc.steps, got, tc.want)
		}
	}
}

// A malformed command changes nothing, so it does not make the REPLICATE that crashes Redis safe.
func TestRefusedCommandHasNoEffect(t *testing.T) {
	const setup = "puppet p\n----\n\npuppet q\n----\n\nnode a\n" +
		"5555555555555555555555555555555555555555 127.0.0.1:0@0 myself,slave $p.id 0 0 1 connected\n" +
		"$p.id $p.addr@$p.cport master - 0 0 1 connected\n$q.id $q.addr@$q.cport master - 0 0 2 connected\n----\n\na CLUSTER ADDSLOTS 0\n----\n\n"
	for command, want := range map[string]string{"FLUSHSLOTS": "", "FLUSHSLOTS x": quirks.ReplicatesWithSlots} {
		c := casetest.Parse(t, "x.case", setup+"a CLUSTER "+command+"\n----\n\na CLUSTER REPLICATE $q.id\n----\n")
		if got := hazard(c); got != want {
			t.Errorf("after %s: %q, want %q", command, got, want)
		}
	}
}

// Only the status of a running migration counts as time-dependent.
func TestShowsMigrationTask(t *testing.T) {
	step := func(text string, lines ...string) verdict.Step {
		return verdict.Step{Text: text, Oracle: &verdict.Answer{Lines: lines}}
	}
	begun := step("a CLUSTER MIGRATION IMPORT 1 2", `"<task>"`)
	for _, tc := range []struct {
		steps []verdict.Step
		want  bool
	}{
		{nil, false},
		{[]verdict.Step{begun, step("a cluster migration status ALL", "*1")}, true},
		{[]verdict.Step{begun, step("a CLUSTER MIGRATION CANCEL ALL", ":1")}, false},
		{[]verdict.Step{begun, step("a GET x", "$-1")}, false},
		{[]verdict.Step{begun}, false},
		{[]verdict.Step{step("a CLUSTER MIGRATION IMPORT 1 2", "-ERR no"), step("a CLUSTER MIGRATION STATUS ALL", "*0")}, false},
	} {
		if got := showsMigrationTask(&verdict.Result{Steps: tc.steps}); got != tc.want {
			t.Errorf("%v: %v", tc.steps, got)
		}
	}
}

// Servers that start too far apart make a run inconclusive.
func TestOutOfStep(t *testing.T) {
	step := func(text string, oracle, target time.Duration) verdict.Step {
		return verdict.Step{Text: text, Oracle: &verdict.Answer{Duration: oracle}, Target: &verdict.Answer{Duration: target}}
	}
	for _, tc := range []struct {
		step verdict.Step
		want bool
	}{
		{step("node a", 3*time.Second, 3*time.Second+maxAge), false},
		{step("node a", 0, maxAge+1), true},
		{step("restart a", 0, maxAge+1), true},
		{step("a BLPOP x 0", 0, time.Minute), false},
		{verdict.Step{Text: "node a", Target: &verdict.Answer{Duration: time.Minute}}, false},
	} {
		if got := outOfStep(&verdict.Result{Steps: []verdict.Step{{Text: "puppet p"}, tc.step}}); got != tc.want {
			t.Errorf("%s: %v", tc.step.Text, got)
		}
	}
}

// Reading a snapshot is compared. Only a write to its connection is a race.
func TestWritesToSnapshotChannel(t *testing.T) {
	opened := verdict.Step{Text: "a/r CLUSTER SYNCSLOTS RDBCHANNEL x", Oracle: &verdict.Answer{Lines: []string{"+SLOTSSNAPSHOT"}}}
	for later, want := range map[string]bool{
		"a/r PING": true, "a/r send PING,a/r recv within=1s": true,
		"a/r recv within=1s": false, "a/m PING": false, "a/r PING,a/m PING": false, "a/r close,a/r PING": false,
	} {
		res := &verdict.Result{Steps: []verdict.Step{opened}}
		for text := range strings.SplitSeq(later, ",") {
			res.Steps = append(res.Steps, verdict.Step{Text: text})
		}
		if got := writesToSnapshotChannel(res); got != want {
			t.Errorf("%s: %t, want %t", later, got, want)
		}
	}
}

func TestRepliesOnMainChannel(t *testing.T) {
	replies := map[string]string{"a/m SYNC": "+RDBCHANNELSYNCSLOTS", "a/r RDBCHANNEL": "+SLOTSSNAPSHOT"}
	for steps, want := range map[string]bool{
		"a/m SYNC,a/m PING": true, "a/m SYNC,a/m send PING,a/r RDBCHANNEL,a/m recv within=1s": true,
		"a/m PING,a/m SYNC": false, "a/m SYNC,a/m recv within=1s": false, "a/m SYNC,a PING": false, "a/m SYNC,a/m close,a/m PING": false,
		"a/m SYNC,a/r RDBCHANNEL,a/m PING": false, "a/m SYNC,a/m send CLUSTER SYNCSLOTS ACK streaming-buffer 0": false,
	} {
		res := &verdict.Result{}
		for text := range strings.SplitSeq(steps, ",") {
			res.Steps = append(res.Steps, verdict.Step{Text: text, Oracle: &verdict.Answer{Lines: []string{replies[text]}}})
		}
		if got := repliesOnMainChannel(res); got != want {
			t.Errorf("%s: %t, want %t", steps, got, want)
		}
	}
}

func TestRepliesInStream(t *testing.T) {
	const begun = "p/r answer +SLOTSSNAPSHOT,"
	for steps, want := range map[string]bool{
		begun + "p/r answer +OK": true, begun + `p/r answer "-ERR no"`: true, "p/r answer +OK," + begun + "p/m answer +OK": false,
		begun + "p/r answer SET k v": false, begun + "p/r accept within=3s,p/r answer +OK": false,
	} {
		res := &verdict.Result{}
		for text := range strings.SplitSeq(steps, ",") {
			res.Steps = append(res.Steps, verdict.Step{Text: text})
		}
		if got := repliesInStream(res); got != want {
			t.Errorf("%s: %t, want %t", steps, got, want)
		}
	}
}

func TestSortsAfterRangeError(t *testing.T) {
	refused := &verdict.Answer{Lines: []string{"-ERR One or more scores can't be converted into double"}}
	for number, want := range map[string]bool{"1e400": true, "-1E-400": true, "1e30": false, "x": false} {
		res := &verdict.Result{Steps: []verdict.Step{{Text: "a RPUSH l " + number}, {Text: "a SORT k", Oracle: refused}}}
		if got := sortsAfterRangeError(res); got != want {
			t.Errorf("after %s: %t, want %t", number, got, want)
		}
	}
}

func TestDrawsInAnotherOrder(t *testing.T) {
	for _, c := range []struct {
		text, got string
		want      bool
	}{{"a SPOP s 9", "*2 y x", true}, {"a SPOP s 9", "*2 y z", false}, {"a LPOP l 9", "*2 y x", false}} {
		step := verdict.Step{Text: c.text, Oracle: &verdict.Answer{Lines: []string{"*2", "x", "y"}}, Target: &verdict.Answer{Lines: strings.Fields(c.got)}}
		if got := drawsInAnotherOrder(&verdict.Result{Steps: []verdict.Step{step}}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
