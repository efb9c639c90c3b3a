//go:build slow

package swarmtest

import (
	"flag"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

var seedCount = flag.Uint64("seeds", fuzztest.Scale(1, 2), "under how many seeds each trace of the table runs in virtual time")

// Each trace of the table of bugs fails as it says, on the first release that its row lists, and on both clocks. In real time they
// mostly wait, so several run at once.
func TestTracesOfTheTableShowTheirBugs(t *testing.T) {
	byRelease := map[bugs.Release][]*tracker.Bug{}
	for _, b := range tracker.Table() {
		row := bugs.Named(b.Row)
		if row == nil {
			t.Fatalf("%s has no row %s", bugs.File, b.Row)
		}
		byRelease[row.In[0]] = append(byRelease[row.In[0]], b)
	}
	for release, list := range byRelease {
		t.Run(string(release), func(t *testing.T) {
			longtest.Rotate(t)
			t.Parallel()
			id := release.Identity()
			p := virtualPool(t, oracletest.Server(t, id.Product, id.Version))
			parallel.Repeat(t.Context(), len(list), 6, func(i int) bool {
				b := list[i]
				tr, err := trace.Parse(b.Row, string(b.Text))
				if err != nil {
					t.Error(err)
					return false
				}
				runs := []*trace.Trace{tr}
				for seed := range *seedCount {
					runs = append(runs, tr.InVirtualTime(seed))
				}
				for _, tr := range runs {
					res, err := p.Run(t.Context(), tr, drive.Options{Fresh: true})
					crashes := tracker.IsFatal(b.Signature) && slices.ContainsFunc(res.Violations, (*record.Violation).Fatal)
					if res.Find(b.Signature) == nil && !crashes {
						t.Errorf("%s: want %q, got %v, %v\n%s", b.Row, b.Signature, res.Violations, err, tr)
					}
					if res.Trace.Virtual != tr.Virtual && !drive.NeedsRealTime(tr) {
						t.Errorf("%s has not run in virtual time", b.Row)
					}
				}
				return true
			})
		})
	}
}

func TestBundledNodeKeepsEffectsThatRedisLoses(t *testing.T) {
	t.Parallel()
	p := poolOf(t, serverWith(t, fault{}), nil)
	for _, row := range []string{"delref-is-not-replicated", "reload-hides-an-expiry"} {
		tr, err := trace.Read("../../fixtures/traces/" + row + trace.Ext)
		if err != nil {
			t.Fatal(err)
		}
		tr.Nodes = []trace.Role{trace.Master, trace.Replica}
		if res, err := p.Run(t.Context(), tr, drive.Options{}); !res.Complete || res.Violations != nil {
			t.Errorf("%s: %v, %v", row, res.Violations, err)
		}
	}
}

// Nothing waits for a reply on a connection that has turned replies off, or on a frozen node. The requests must arrive all the same.
func TestLastRequestsArrive(t *testing.T) {
	t.Parallel()
	p := poolOf(t, vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0], nil)
	parallel.Repeat(t.Context(), 8, 8, func(i int) bool {
		end := []string{"", "master/c close\n"}[i%2]
		tr := parse(t, "nodes master\nmaster pause\nmaster/c do CLIENT REPLY OFF\nmaster/c do DEBUG SEGFAULT\n"+end)
		if res, err := p.Run(t.Context(), tr, drive.Options{}); !slices.ContainsFunc(res.Violations, (*record.Violation).Fatal) {
			t.Errorf("no crash after\n%s%v", tr.Text(), err)
		}
		return true
	})
}

// A replica's stream is not RESP. Its connection must stay the same for later steps, whenever that stream begins.
func TestConnectionOutlastsWhatIsNotRESP(t *testing.T) {
	t.Parallel()
	tr := parse(t, `nodes master
master/c do SYNC
master/other await 9000 state=online INFO replication
master/other do SET {b}k v
master/other await 9000 : WAIT 1 200
master/c do CLIENT SETNAME same
`)
	p := poolOf(t, vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0], nil)
	res, err := p.Run(t.Context(), tr, drive.Options{})
	// Each connection of the trace has an id, and that of the harness has none.
	own := slices.DeleteFunc(res.Clients, func(c drive.Client) bool { return c.ID == "" })
	if err != nil || len(own) != 2 {
		t.Errorf("two clients have had %d connections: %v", len(own), err)
	}
}

// A reduction looks for one check, which may fail in two ways.
func TestWrongDataDoesNotHideARefusedCommand(t *testing.T) {
	t.Parallel()
	tr := parse(t, `nodes master replica
master/c do EVAL "redis.set_repl(redis.REPL_REPLICA) redis.call('SET', KEYS[1], 'v') redis.set_repl(0) redis.call('DEL', KEYS[1])" 1 {b}k
master/c do LPUSH {b}k v
`)
	p := poolOf(t, vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0], nil)
	if res, err := p.Run(t.Context(), tr, drive.Options{Only: record.Replicas}); err != nil || len(res.Violations) != 2 {
		t.Error(res.Violations, err)
	}
}
