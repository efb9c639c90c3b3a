package packets

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// brokenDriver is real Redis with an injected fault.
type brokenDriver struct {
	oracle.Driver
	// start starts a node with the fault.
	start func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error)
}

func (d brokenDriver) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return d.start(ctx, d.Driver, spec)
}

// forgetful is a node whose nodes.conf has a wrong epoch.
type forgetful struct{ oracle.Node }

func (n forgetful) ReadFile(name string) ([]byte, error) {
	b, err := n.Node.ReadFile(name)
	return bytes.Replace(b, []byte("currentEpoch "), []byte("currentEpoch 9"), 1), err
}

// fragile is a node that crashes when one of its files is read.
type fragile struct{ oracle.Node }

func (n fragile) ReadFile(name string) ([]byte, error) {
	c, err := net.Dial("tcp4", n.Addr().String())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if _, err := c.Write([]byte("DEBUG SEGFAULT\r\n")); err != nil {
		return nil, err
	}
	<-n.Done()
	return nil, n.Err()
}

// deaf is a node that closes every client connection.
type deaf struct {
	oracle.Node
	at netip.AddrPort
}

func (n deaf) Addr() netip.AddrPort { return n.at }

// Each kind of injected fault is found, reproduced and reported as a case that is smaller than the episode.
func TestEpisodesFindFaults(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	hangsUp := setuptest.Serve(t, func(net.Conn) {})
	again := func(fault func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error)) brokenDriver {
		return brokenDriver{redis, func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error) {
			if spec.Name != restarted {
				return d.Start(ctx, spec)
			}
			return fault(ctx, d, spec)
		}}
	}
	refuses := func(context.Context, oracle.Driver, oracle.NodeSpec) (oracle.Node, error) {
		return nil, &oracle.StartError{
			Node: restarted, Stage: "start", Cause: &oracle.ExitError{
				Node: restarted, Status: "exit status 1", Log: "Unrecoverable error: corrupted cluster config file",
			},
			Addr: netip.MustParseAddrPort("127.0.0.1:1"),
		}
	}
	with := func(fault func(oracle.Node) oracle.Node) brokenDriver {
		return brokenDriver{redis, func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error) {
			n, err := d.Start(ctx, spec)
			if err != nil {
				return nil, err
			}
			return fault(n), nil
		}}
	}
	crashes := with(func(n oracle.Node) oracle.Node { return fragile{n} })
	for _, tc := range []struct {
		what           string
		oracle, target oracle.Driver
		kind           triage.Kind
		note           string
	}{
		{
			what: "another answer", oracle: redis, target: oracletest.Server(t, "redis", "7.0"), kind: triage.Divergence,
			note: "p/out answers",
		},
		{
			what: "another state", oracle: redis, target: with(func(n oracle.Node) oracle.Node { return forgetful{n} }),
			kind: triage.Divergence, note: "currentEpoch",
		},
		{what: "crash", oracle: redis, target: crashes, kind: triage.TargetCrash, note: "target: crash"},
		{what: "crash of the oracle", oracle: crashes, target: redis, kind: triage.OracleCrash, note: "oracle: crash"},
		{what: "does not restart", oracle: redis, target: again(refuses), kind: triage.Invariant, note: "corrupted cluster config file"},
		{
			what: "oracle does not restart", oracle: again(refuses), target: redis, kind: triage.OracleCorrupt,
			note: "corrupted cluster config file",
		},
		{what: "starts as another", oracle: redis, target: again(func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error) {
			spec.Files = nil
			return d.Start(ctx, spec)
		}), kind: triage.Invariant, note: "as another node"},
		{what: "starts and does not answer", oracle: redis, target: again(func(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error) {
			n, err := d.Start(ctx, spec)
			return deaf{n, hangsUp}, err
		}), kind: triage.Invariant, note: "does not answer once it has started"},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			e := openEngine(t, campaign.Env{Oracle: tc.oracle, Target: tc.target}, 1)
			ep := Generate(3, false, nil)
			size := len(ep.Ops)
			r := e.compareOn(t.Context(), e.lanes[0], ep)
			if r.err != nil || r.flaky || r.candidate == nil {
				t.Fatalf("%v, flaky: %v, %+v", r.err, r.flaky, r.candidate)
			}
			if c := r.candidate; c.Kind != tc.kind || !strings.Contains(c.Note, tc.note) {
				t.Errorf("%s: %s", c.Kind, c.Note)
			}
			if steps := len(r.candidate.Case.StepList()); size < 10 || steps > size {
				t.Errorf("a case of %d steps from an episode of %d ops", steps, size)
			}
		})
	}
}
