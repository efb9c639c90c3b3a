package draw

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

type capable struct{ oracle.Driver }

func (capable) Capabilities() oracle.Capabilities { return oracle.AllCapabilities }

// redis has the recorded commands, apart from some.
func redis(without ...string) *drive.Server {
	table := slices.DeleteFunc(slices.Clone(commands.Table()), func(c commands.Info) bool { return slices.Contains(without, c.Name) })
	catalog := cmdgen.NewCatalog(table, commands.Docs())
	catalog.DamagedPayloads = []string{"\x00\x03hi\xff"}
	return &drive.Server{Driver: capable{}, Catalog: catalog, Unblocks: true, ReadsInline: true, Directives: map[string]drive.Directive{
		"maxmemory": {Default: "0"}, "port": {Default: "7000"}, "dbfilename": {Default: "dump.rdb"}, "lfu-log-factor": {Default: "10"},
		"maxmemory-policy": {Default: "noeviction"}, "masteruser": {}, "masterauth": {}, "cluster-node-timeout": {Default: "15000"},
		"appendonly": {Default: "no"}, "key-load-delay": {Default: "0"}, "loading-process-events-interval-bytes": {Default: "2097152"},
		trace.ChecksPayloads: {Default: "no"}, redisChannel: {Default: "yes"},
	}}
}

// withFile lets clusters start with an append-only file.
var withFile = [][][2]string{{{"appendonly", "yes"}}}

// drawn returns the tokens that a trace would have if all of it succeeded.
func drawn(t *trace.Trace, plan *reach.Plan) map[string]bool {
	tokens := map[string]bool{}
	for _, v := range plan.Events {
		tokens[reach.EventToken(v.Name)] = true
	}
	for _, s := range t.Steps {
		if s.Is("CONFIG", "SET") {
			tokens["directive:"+s.Args[2]] = true
		} else if s.IsCommand() {
			tokens["command:"+s.Args[0]] = true
		}
	}
	return tokens
}

// reached counts the traces that have each token.
func reached(m *Menu, seeds uint64, each func(*trace.Trace)) map[string]int {
	counts := map[string]int{}
	for seed := range seeds {
		t, plan := m.Trace(seed)
		for token := range drawn(t, plan) {
			counts[token]++
		}
		if each != nil {
			each(t)
		}
	}
	return counts
}

func TestTracesAreValidAndStayOnTheMachine(t *testing.T) {
	longtest.Slow(t)
	m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes, Starts: withFile, Clocks: MostlyVirtual})
	virtual, short := 0, 0
	counts := reached(m, 400, func(tr *trace.Trace) {
		if tr.Virtual && !drive.NeedsRealTime(tr) {
			virtual++
		}
		if tr.ShortIO {
			short++
		}
		if back, err := trace.Parse("f", string(tr.Text())); err != nil || len(back.Steps) != len(tr.Steps) || back.String() != tr.String() {
			t.Fatal(err)
		}
		for _, s := range tr.Steps {
			if s.IsCommand() && (loopback.Guard{}).Command(s.Args...) != nil || s.Is("MODULE", "LOAD") {
				t.Fatalf("%q", s.Args)
			}
			if at := slices.Index(s.Args, trace.Host); at >= 0 && at+1 < len(s.Args) && !strings.HasPrefix(s.Args[at+1], "@port:") {
				t.Fatalf("%q names a port that is no node's", s.Args)
			}
		}
	})
	if virtual != 300 {
		t.Errorf("%d of 400 traces can run in virtual time", virtual)
	}
	if short == 0 || short > virtual/4 {
		t.Errorf("%d of them have short reads and writes", short)
	}
	for _, v := range events() {
		if counts["event:"+v.name] == 0 {
			t.Errorf("no trace has the event %s", v.name)
		}
	}
	if counts["directive:maxmemory"] == 0 || counts["directive:port"]+counts["directive:dbfilename"] > 0 {
		t.Errorf("directives: %v", counts)
	}
	a, _ := m.Trace(7)
	if b, _ := m.Trace(7); !bytes.Equal(a.Text(), b.Text()) {
		t.Error("one seed has two traces")
	}
}

func TestWhatIsNewIsDrawnMoreOften(t *testing.T) {
	old := redis("lpos")
	delete(old.Directives, "lfu-log-factor")
	mixed := 0
	plain := reached(NewMenu(Offer{Target: redis(), Shapes: trace.Shapes}), 150, nil)
	weighted := reached(NewMenu(Offer{Target: redis(), Reference: old, Shapes: trace.Shapes}), 150, func(tr *trace.Trace) {
		if mixed += len(tr.Reference); tr.Reference != nil && slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("LPOS") }) {
			t.Error("a mixed cluster gets a command that the reference lacks")
		}
	})
	for _, token := range []string{"command:LPOS", "directive:lfu-log-factor"} {
		if weighted[token] < 2*max(1, plain[token]) {
			t.Errorf("%s is in %d traces if it is new, and else in %d", token, weighted[token], plain[token])
		}
	}
	if mixed == 0 {
		t.Error("no cluster has both builds")
	}
}

func TestOneNodeWithFewFeatures(t *testing.T) {
	young := redis("shutdown")
	young.Lacks = feature.All &^ feature.Data
	m := NewMenu(Offer{Target: young, Shapes: trace.Shapes[:1]})
	reached(m, fuzztest.Scale(30, 100), func(tr *trace.Trace) {
		if _, err := trace.Parse("f", string(tr.Text())); err != nil {
			t.Fatal(err)
		}
		for _, s := range tr.Steps {
			if s.Verb == trace.Eval || s.Is("MULTI") || s.Is("CONFIG") || s.Is("SHUTDOWN") {
				t.Fatalf("%+v", s)
			}
		}
	})
	if said := strings.Join(m.LeftOut, "\n"); !strings.Contains(said, "failover") || !strings.Contains(said, "directives") {
		t.Errorf("left out: %s", said)
	}
}
