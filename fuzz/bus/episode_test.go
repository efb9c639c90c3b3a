//go:build slow

package bus

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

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
	// onRestart is Redis with a fault in the servers that start from a saved nodes.conf.
	onRestart := func(start func(context.Context, oracle.NodeSpec) (oracle.Node, error)) oracle.Driver {
		return fuzztest.StartWith(redis, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
			if spec.Name == restarted {
				return start(ctx, spec)
			}
			return redis.Start(ctx, spec)
		})
	}
	refuses := onRestart(func(context.Context, oracle.NodeSpec) (oracle.Node, error) {
		exit := &oracle.ExitError{Node: restarted, Status: "exit status 1", Log: "Unrecoverable error: corrupted cluster config file"}
		return nil, &oracle.StartError{Node: restarted, Stage: "start", Cause: exit, Addr: netip.MustParseAddrPort("127.0.0.1:1")}
	})
	losesID := onRestart(func(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
		spec.Files = nil
		return redis.Start(ctx, spec)
	})
	closesClients := onRestart(func(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
		n, err := redis.Start(ctx, spec)
		return deaf{n, hangsUp}, err
	})
	crashes := fuzztest.Wrapping(redis, func(n oracle.Node) oracle.Node { return fragile{n} })
	wrongEpoch := fuzztest.Wrapping(redis, func(n oracle.Node) oracle.Node { return forgetful{n} })
	var faults sync.WaitGroup // they mostly wait, so -parallel should not limit them
	defer faults.Wait()
	for _, tc := range []struct {
		what           string
		oracle, target oracle.Driver
		kind           cause.Kind
		note           string
	}{
		{"another answer", redis, oracletest.Server(t, "redis", "7.0"), causekey.Divergence, "p/out answers"},
		{"another state", redis, wrongEpoch, causekey.Divergence, "currentEpoch"},
		{"crash", redis, crashes, causekey.TargetCrash, "target: crash"},
		{"crash of the oracle", crashes, redis, causekey.OracleCrash, "oracle: crash"},
		{"does not restart", redis, refuses, cause.Invariant, "corrupted cluster config file"},
		{"oracle does not restart", refuses, redis, causekey.OracleCorrupt, "corrupted cluster config file"},
		{"starts as another", redis, losesID, cause.Invariant, "as another node"},
		{"starts and does not answer", redis, closesClients, cause.Invariant, "does not answer once it has started"},
	} {
		e := openEngine(t, campaign.Env{Oracle: tc.oracle, Target: tc.target}, 1)
		ep := busgen.Generate(3, false, nil)
		if !longtest.Enabled() { // each halving costs a run, and after a crash two new servers
			ep = ep.With(ep.Ops[:30], ep.Met)
		}
		faults.Go(func() {
			size := len(ep.Ops)
			r := e.compareOn(t.Context(), e.lanes[0], ep)
			if r.failure != nil { // this crash needs the comparison, so it is the next hit that is shrunk
				e.examine(t.Context(), &batch{}, r.failure)
				r = e.compareOn(t.Context(), e.lanes[0], ep)
			}
			if r.err != nil || r.candidate == nil {
				t.Errorf("%s: %v, %+v", tc.what, r.err, r.candidate)
				return
			}
			if c := r.candidate; c.Kind != tc.kind || !strings.Contains(c.Note, tc.note) {
				t.Errorf("%s: %s: %s", tc.what, c.Kind, c.Note)
			}
			if steps := len(r.candidate.Case.StepList()); size < 10 || steps > size {
				t.Errorf("%s: a case of %d steps from an episode of %d ops", tc.what, steps, size)
			}
		})
	}
}
