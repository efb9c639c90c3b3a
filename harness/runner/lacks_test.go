package runner

import (
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

func exited(log string) error {
	return &oracle.StartError{Node: "a", Stage: "wait for readiness", Cause: oracle.NewExitError("a", "exit status 1", log), Addr: netip.MustParseAddrPort("127.0.0.1:16400")}
}

// A case is skipped, naming the need, if the server lacks what a step needs. Any other refusal to start is an answer that names the
// directive.
func TestRefusals(t *testing.T) {
	const (
		unknown7 = "*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\nReading the configuration file, at line 9\n>>> 'cluster-slot-stats-enabled yes'\nBad directive or wrong number of arguments\n"
		unknown8 = "12:M 23 Nov 2026 19:49:15.684 # Unresolved Configuration(s) Detected:\n12:M 23 Nov 2026 19:49:15.684 # >>> 'cluster-slot-stats-enabled yes'\n12:M 23 Nov 2026 19:49:15.684 # Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting\n"
		badValue = ">>> 'cluster-slot-stats-enabled yes'\nargument must be 'yes' or 'no'\n"
	)
	need := &oracle.NeedError{Need: oracle.CapConf, Driver: "redis 7.0.15 (address)", Detail: "the server has no directive cluster-slot-stats-enabled"}
	for _, tc := range []struct {
		name    string
		how     oracle.How
		err     error
		want    string // the recording
		verdict verdict.Verdict
		cause   string
	}{
		{"7 does not know the directive", oracle.Process, exited(unknown7), "ok", verdict.Skip, "needs the directive cluster-slot-stats-enabled, which redis 7.0.15 (process) does not have"},
		{"8 does not know the directive", oracle.Container, exited(unknown8), "ok", verdict.Skip, "needs the directive cluster-slot-stats-enabled, which redis 7.0.15 (container) does not have"},
		{"our own node has no excuse", oracle.Bundled, exited(unknown7), "ok", verdict.Fail, "refused to start at cluster-slot-stats-enabled yes"},
		{"the refusal is wanted", oracle.Process, exited(unknown7), "refused to start at cluster-slot-stats-enabled yes", verdict.Pass, ""},
		{"the value is refused", oracle.Process, exited(badValue), "ok", verdict.Fail, "refused to start at cluster-slot-stats-enabled yes"},
		{"no directive is named", oracle.Process, exited("12:M 23 Nov 2026 19:49:15.684 # no memory\n"), "ok", verdict.Fail, `says "refused to start"`},
		{"no server was started", oracle.Process, &oracle.StartError{Node: "a", Stage: "reserve ports", Cause: errors.New("no free pair")}, "ok", verdict.Unknown, "reserve ports: no free pair"},
		{"the driver cannot", oracle.Address, need, "ok", verdict.Skip, "needs conf, which redis 7.0.15 (address) does not have: the server has no directive"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			refuser := failing(nil, tc.err, func(oracle.NodeSpec) bool { return true })
			d := &versioned{refuser, oracle.Identity{Product: "redis", Version: "7.0.15", How: tc.how}}
			wantResult(t, runAlone(t, d, "node a cluster-slot-stats-enabled=yes\n----\n"+tc.want+"\n"), tc.verdict, tc.cause)
		})
	}
}

// A driver that cannot do a step skips the case and says what it lacks.
func TestUnsupportedStepsAreSkipped(t *testing.T) {
	longtest.Slow(t)
	for step, want := range map[string]string{"a disk full": "a disk that fails", "kill a only=parent": "children that outlive"} {
		wantResult(t, runAlone(t, faketest.New(nil), nodeA+step+"\n----\nok\n"), verdict.Skip, want)
	}
	immortal := faketest.New(nil)
	immortal.Caps &^= oracle.CapKill
	wantResult(t, runAlone(t, immortal, nodeA+"kill a\n----\nok\n"), verdict.Skip, "kill")
}

// few is a driver with a limited number of nodes. It counts how many are in use.
type few struct {
	*starter
	limit int
	used  atomic.Int32
}

func (d *few) Limit() int { return d.limit }

type counted struct {
	oracle.Node
	d *few
}

func (n *counted) Stop() error {
	n.d.used.Add(-1)
	return n.Node.Stop()
}

// A driver with few nodes runs the cases in turn. Cases that need more nodes are skipped, naming the need.
func TestLimitedDriver(t *testing.T) {
	longtest.Slow(t)
	d := &few{limit: 3}
	d.starter = wrapping(func(n oracle.Node) oracle.Node {
		if d.used.Add(1) > int32(d.limit) {
			t.Errorf("more than %d nodes are in use at once", d.limit)
		}
		return &counted{n, d}
	})
	d.Caps &^= oracle.CapFresh // this skips the restart at the end of a case
	one := parseCase(t, "node a\n----\nok\n\na PING\n----\n+PONG\n")
	two := parseCase(t, "node a\n----\nok\n\nnode b\n----\nok\n\nb PING\n----\n+PONG\n")
	four := parseCase(t, "node a\n----\nok\n\nnode b\n----\nok\n\nnode c\n----\nok\n\nnode d\n----\nok\n")
	cases := []*scenario.Case{two, one, two, four, one, two, one, two, two}
	// Both sides take their nodes from the same driver in a control run.
	for _, cfg := range []Config{{Target: d, Mode: "strict"}, {Oracle: d, Target: d, Mode: "strict"}} {
		for i, r := range RunAll(t.Context(), cases, cfg, 16, Events{}) {
			want, cause := verdict.Pass, ""
			switch {
			case cases[i] == four && cfg.Oracle == nil:
				want, cause = verdict.Skip, "needs 4 nodes at once, of which redis 8.6.3 (process) has 3"
			case cases[i] == four:
				want, cause = verdict.Skip, "needs 8 nodes at once"
			case cases[i] == two && cfg.Oracle != nil:
				want, cause = verdict.Skip, "needs 4 nodes at once"
			}
			if r.Verdict != want || !strings.Contains(r.Cause, cause) {
				t.Errorf("case %d: %s %q, want %s %q", i, r.Verdict, r.Cause, want, cause)
			}
		}
	}
}
