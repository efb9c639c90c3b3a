package cases

import (
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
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

// Each excuse applies to the runs that it is meant for, and to no similar one. A step is written as "text => oracle's reply => target's".
func TestExcuses(t *testing.T) {
	const (
		task     = `a CLUSTER MIGRATION IMPORT 1 2 => "<task>"`
		main     = "a/m SYNC => +RDBCHANNELSYNCSLOTS"
		snapshot = "a/r RDBCHANNEL => +SLOTSSNAPSHOT"
		stream   = "p/r answer +SLOTSSNAPSHOT"
		sort     = "a SORT k => -ERR One or more scores can't be converted into double"
	)
	for want, runs := range map[string][][]string{
		taskByClock:        {{task, "a cluster migration status ALL => *1"}},
		writeAfterSnapshot: {{snapshot, "a/r PING"}, {snapshot, "a/r send PING", "a/r recv within=1s"}},
		replyOnMainChannel: {{main, "a/m PING"}, {main, "a/m send PING", snapshot, "a/m recv within=1s"}},
		replyInStream:      {{stream, "p/r answer +OK"}, {stream, `p/r answer "-ERR no"`}},
		sortStaleErrno:     {{"a RPUSH l 1e400", sort}, {"a RPUSH l -1E-400", sort}},
		randomInRedis:      {{"a SPOP s 9 => *2,x,y => *2,y,x"}},
		"": {
			{task},
			{task, "a CLUSTER MIGRATION CANCEL ALL => :1"},
			{task, "a GET x => $-1"},
			{"a CLUSTER MIGRATION IMPORT 1 2 => -ERR no", "a CLUSTER MIGRATION STATUS ALL => *0"},
			{snapshot, "a/r recv within=1s"},
			{snapshot, "a/m PING"},
			{snapshot, "a/r PING", "a/m PING"},
			{snapshot, "a/r close", "a/r PING"},
			{"a/m PING", main},
			{main, "a/m recv within=1s"},
			{main, "a PING"},
			{main, "a/m close", "a/m PING"},
			{main, snapshot, "a/m PING"},
			{main, "a/m send CLUSTER SYNCSLOTS ACK streaming-buffer 0"},
			{"p/r answer +OK", stream, "p/m answer +OK"},
			{stream, "p/r answer SET k v"},
			{stream, "p/r accept within=3s", "p/r answer +OK"},
			{"a RPUSH l 1e30", sort},
			{"a RPUSH l x", sort},
			{"a SPOP s 9 => *2,x,y => *2,y,z"},
			{"a LPOP l 9 => *2,x,y => *2,y,x"},
		},
	} {
		for _, steps := range runs {
			res := &verdict.Result{}
			for _, step := range steps {
				parts := strings.Split(step+" => ok => ok", " => ")
				answer := func(side int) *verdict.Answer { return &verdict.Answer{Lines: strings.Split(parts[side], ",")} }
				res.Steps = append(res.Steps, verdict.Step{Text: parts[0], Oracle: answer(1), Target: answer(2)})
			}
			if got := excuse(res); got != want {
				t.Errorf("%q: excuse %q, want %q", steps, got, want)
			}
		}
	}
}
