package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestEntries(t *testing.T) {
	for _, tc := range []struct {
		what            string
		keys            []string // each in a case of its own
		young, releases int
	}{
		{"no redirect", []string{"GET: bulk, not -MOVED", "SET: +OK, not -MOVED"}, 1, 2},
		{"another redirect", []string{"MGET: -CLUSTERDOWN, not -TRYAGAIN", "DEL: -CLUSTERDOWN, not -TRYAGAIN"}, 1, 1},
		{"one packet after two events", []string{"recv PONG: line, not nothing after PING", "recv PONG: line, not nothing after EXEC"}, 1, 1},
		{"two places in a stream", []string{"recv: bulk of another value after PSYNC", "recv: bulk of another value after PSYNC"}, 1, 1},
		{"two lists of keys", []string{"COMMAND GETKEYS of GET: array of another value", "COMMAND GETKEYS of SET: array of another value"}, 1, 2},
		{"one answer to two malformed packets", []string{"recv PONG: PONG ext after PING ext-short", "recv PONG: PONG ext after PING gossip-short"}, 1, 1},
		{"two malformed packets", []string{"recv PONG: line, not nothing after PING ext-short", "recv PONG: line, not nothing after PING gossip-short"}, 1, 2},
		{"two fields", []string{"INFO: role", "INFO: blocked_clients"}, 2, 2},
		{"every count of keys", slices.Repeat([]string{"DBSIZE: integer of another value"}, 20), 1, 1},
		{"two refusals to start", slices.Repeat([]string{"node: line, not ok"}, 2), 1, 1},
		{"the shards", []string{"snapshot: shard", "snapshot: shard-order", "snapshot: keys"}, 2, 2},
	} {
		for product, want := range map[string]int{"young": tc.young, "redis": tc.releases} {
			s := evidence.Summary{Live: true, Oracle: &oracle.Identity{Product: "redis"}, Target: &oracle.Identity{Product: product}}
			for i, key := range tc.keys {
				name, key := fmt.Sprint("x/", i), "divergence "+key
				s.Cases = append(s.Cases, evidence.CaseEntry{Case: name, Causes: []string{key}})
				s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: key, Case: name}})
			}
			if got := s.Entries(func(evidence.Hit) bool { return true }); len(got) != want {
				t.Errorf("%s, %s: %d entries, want %d", tc.what, product, len(got), want)
			}
		}
	}
}

// The fields of one packet are one entry if a single step shows them all, and only then.
func TestFieldsOfOnePacket(t *testing.T) {
	for secondLine, want := range map[int]int{7: 1, 9: 2} {
		keys := []string{"divergence recv PONG: configEpoch after UPDATE", "divergence recv PONG: flags after UPDATE"}
		s := evidence.Summary{Cases: []evidence.CaseEntry{{Case: "x/y", Causes: keys}}}
		for i, line := range []int{7, secondLine} {
			s.Causes = append(s.Causes, evidence.CauseEntry{Cause: keys[i], Case: "x/y", Line: line})
		}
		if got := s.Entries(func(evidence.Hit) bool { return true }); len(got) != want {
			t.Errorf("with the second on line %d: %d entries, want %d", secondLine, len(got), want)
		}
	}
}

func TestChangesBetweenReleases(t *testing.T) {
	const count, script = "DBSIZE: integer of another value|DBSIZE|", `EVAL: bulk of another value|EVAL "redis.call('`
	const port = "CLUSTER SLOTS: port of another value|CLUSTER SLOTS|"
	var queued []string
	for command := range strings.FieldsSeq("GET SET DEL TTL INCR DECR LPOP RPOP SPOP") {
		queued = append(queued, command+": +QUEUED, not -ASK|"+command+" k")
	}
	for _, tc := range []struct {
		what string
		hits []string // each in a case of its own: key|request|old answer|new answer|the step before
		want int
	}{
		{"one call in two situations", []string{"PFMERGE: +OK, not -MOVED|PFMERGE a", "PFMERGE: +OK, not -ASK|PFMERGE b"}, 2},
		{"two options", []string{"SORT: array, not -MOVED|SORT a BY b", "SORT: integer, not -CROSSSLOT|SORT a STORE b"}, 2},
		{"many commands", queued, 1},
		{"and another refusal of one", append(queued, "DEL: -CROSSSLOT, not -CLUSTERDOWN|DEL k"), 2},
		{"two counts after a start", []string{count + ":2|:1|node a", count + ":5|:4|node a"}, 1},
		{"in two directions", []string{count + ":2|:1|node a", count + ":4|:5|node a"}, 2},
		{"one script", []string{script + `x')" 0|"0"|"5"`, script + `x')" 0|"0"|"7"`}, 1},
		{"two scripts", []string{script + `x')" 0|"0"|"5"`, script + `y')" 0|"0"|"5"`}, 2},
		{"another node, and another port", []string{port + ":$q.port|:$r.port", port + ":$a.port|:$a.freeport"}, 2},
		{"fields of one family", []string{
			"INFO: extra fields io_bytes_in|INFO||io_bytes_in:0", "INFO: extra fields io_bytes_out|INFO||io_bytes_out:0",
			"INFO: word 1 after PING|INFO|io_bytes_all is missing|io_bytes_all:3",
		}, 3},
		{"and of two", []string{"INFO: extra fields io_bytes_in|INFO||io_bytes_in:0", "INFO: extra fields io_calls_in|INFO||io_calls_in:0"}, 2},
		{"one edit", []string{"any error: wording of -ERR a||a in Redis|a in Valkey", "any error: wording of -ERR b||b in Redis|b in Valkey"}, 1},
		{"two edits", []string{"any error: wording of -ERR a||-ERR a|-ERR b", "any error: wording of -ERR a||-ERR a|-ERR c"}, 2},
	} {
		s := evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
		for i, text := range tc.hits {
			name, f := fmt.Sprint("x/", i), strings.Split("divergence "+text+"|||", "|")
			d := verdict.Cause{Key: f[0], Title: text, Line: 2, Subject: causekey.Parse(f[0]).Subject, Want: f[2], Got: f[3]}
			steps := evidence.Phase{Passed: []evidence.Brief{{Line: 1, Text: f[4]}}, Bad: []evidence.StepEntry{{Line: 2, Text: "a " + f[1]}}}
			s.Cases = append(s.Cases, evidence.CaseEntry{Case: name, Differences: []verdict.Cause{d}, Phases: []evidence.Phase{steps}})
			s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: d.Key, Case: name}})
		}
		if got := s.Entries(func(evidence.Hit) bool { return true }); len(got) != tc.want {
			t.Errorf("%s: %d entries, want %d", tc.what, len(got), tc.want)
		}
	}
}

// Each option that a command has gained is an entry, with the written steps that use it, although the old error is the same.
func TestGainedOptions(t *testing.T) {
	const old = "-ERR Invalid stream ID"
	s := evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	for i, options := range []string{"KEEPREF DELREF", "IDMP", ""} {
		name := fmt.Sprint("x/", i)
		d := verdict.Cause{Key: "divergence XADD: bulk, not " + old, Title: "t", Line: 1, Subject: "XADD", Want: old, Got: `"1-1"`}
		if options != "" {
			d.Cell.Call, d.Cell.Options = "XADD k "+strings.Fields(options)[0], options
		}
		steps := evidence.Phase{Bad: []evidence.StepEntry{{Line: 1, Text: "a XADD k delref * f v"}}}
		s.Cases = append(s.Cases, evidence.CaseEntry{Case: name, Differences: []verdict.Cause{d}, Phases: []evidence.Phase{steps}})
		s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: d.Key, Case: name}})
	}
	var got []string
	for _, e := range s.Entries(func(evidence.Hit) bool { return true }) {
		got = append(got, fmt.Sprint(e.Options(), len(e)))
	}
	if want := []string{"[DELREF KEEPREF] 2", "[IDMP] 1"}; !slices.Equal(got, want) {
		t.Errorf("entries %q, want %q", got, want)
	}
}

// A command that the reference refuses as unknown is one change, also in a pipeline. It comes after what has worked before.
func TestNewCommandIsOneEntry(t *testing.T) {
	const unknown = "-ERR unknown command 'NEW', with args beginning with:"
	got := entriesOfCells(
		[5]string{"NEW: an answer, not -ERR unknown command", "NEW k", "own", unknown, "+OK"},
		[5]string{"any error: wording of -ERR unknown command", "NEW", "own", unknown, "-ERR invalid numkeys"},
		[5]string{"GETEX: an answer, not -ERR unknown command", "GETEX k", "own", unknown, ":1"},
		[5]string{"COMMAND GETKEYS: array, not -ERR Invalid command", "command GETKEYS new k", "own", "-ERR Invalid command specified", "*1"},
		[5]string{"COMMAND COUNT: integer of another value", "COMMAND COUNT", "own", ":1", ":2"},
		[5]string{"GET: nil, not bulk", "GET k", "own", `"v"`, "$-1"},
	)
	if !slices.Equal(got, []int{1, 1, 3, 1}) {
		t.Error(got)
	}
}

// entriesOfCells returns how many hits each entry has. A cell is its cause, call, situation and both answers.
func entriesOfCells(cells ...[5]string) (sizes []int) {
	s := evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	for i, c := range cells {
		subject, _, _ := strings.Cut(c[0], ":")
		d := verdict.Cause{Key: "divergence " + c[0], Title: "t", Line: 1, Subject: subject, Want: c[3], Got: c[4]}
		d.Cell.Call, d.Cell.Situation = c[1], c[2]
		s.Cases = append(s.Cases, evidence.CaseEntry{Case: fmt.Sprint(i), Differences: []verdict.Cause{d}})
		s.Causes = append(s.Causes, evidence.CauseEntry{Cause: d.Key, Case: fmt.Sprint(i)})
	}
	for _, e := range s.Entries(func(evidence.Hit) bool { return true }) {
		sizes = append(sizes, len(e))
	}
	return sizes
}

// Many commands that gain one error code in one situation have changed together. A few may not have, nor has one in another situation.
func TestManyCommandsGainOneCode(t *testing.T) {
	var cells [][5]string
	for i := range 9 {
		name, want := "READ"+string(rune('A'+i)), []string{":0", "-READONLY no"}[i%2]
		cells = append(cells, [5]string{name + ": -REDIRECT $, not " + want, name, "after CAPA", want, "-REDIRECT $m.addr"})
	}
	if got := entriesOfCells(cells[:8]...); len(got) != 8 {
		t.Errorf("of eight: %v", got)
	}
	cells = append(cells, [5]string{"GET: -REDIRECT $, not nil", "GET k", "own", "$-1", "-REDIRECT $m.addr"})
	if got := entriesOfCells(cells...); !slices.Equal(got, []int{9, 1}) {
		t.Errorf("of ten: %v", got)
	}
}
