//go:build slow

package workload

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/slot"
)

func start(t *testing.T, answers map[string]string) (oracle.Node, check.Endpoint) {
	t.Helper()
	n, err := faketest.New(answers).Start(context.WithoutCancel(t.Context()), oracle.NodeSpec{Name: "n"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Stop() })
	return n, check.Endpoint{Addr: n.Addr(), Announced: n.Addr()}
}

// increment sends one INCR to the first node, and returns what the history has of it.
func increment(t *testing.T, wait bool, nodes ...check.Endpoint) history.Op {
	t.Helper()
	w := New(Config{Nodes: nodes, Replicas: 2, Now: func() time.Duration { return 0 }})
	c := newClient(w, 0)
	defer c.close()
	c.owners[slot.Of([]byte("k"))] = 0
	c.run(t.Context(), w.newOp(history.Incr, "k"), wait)
	return w.Ops()[0]
}

// A write counts as refused only if it cannot have been applied. Otherwise the checks would take a lost reply for a phantom write.
func TestOutcomes(t *testing.T) {
	for reply, want := range map[string]history.Outcome{
		":7\r\n":                   history.OK,
		"-CLUSTERDOWN down\r\n":    history.Refused,
		"-MOVED 1 127.0.0.1:1\r\n": history.Refused, // to no node of the cluster
		"-ERR out of luck\r\n":     history.Unknown,
		"+seven\r\n":               history.Unknown,
		"close":                    history.Unknown,
	} {
		_, node := start(t, map[string]string{"INCR K": reply})
		if op := increment(t, false, node); op.Outcome != want || (op.N == 7) != (want == history.OK) {
			t.Errorf("%q: %+v, want %s", reply, op, want)
		}
	}
	server, node := start(t, nil)
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	if op := increment(t, false, node); op.Outcome != history.Refused {
		t.Errorf("a node that is down: %+v", op)
	}
}

func TestRedirectsAreFollowed(t *testing.T) {
	for _, code := range []string{"MOVED", "ASK"} {
		_, owner := start(t, map[string]string{"INCR K": ":7\r\n", "ASKING": "+OK\r\n"})
		_, first := start(t, map[string]string{"INCR K": fmt.Sprintf("-%s 1 %s\r\n", code, owner.Addr)})
		if op := increment(t, false, first, owner); op.Outcome != history.OK || op.Node != 1 || op.N != 7 {
			t.Errorf("%s: %+v", code, op)
		}
	}
}

func TestOnlyAllReplicasConfirm(t *testing.T) {
	for reply, want := range map[string]bool{":2\r\n": true, ":1\r\n": false, "-ERR no\r\n": false} {
		_, node := start(t, map[string]string{"INCR K": ":7\r\n", fmt.Sprint("WAIT 2 ", waitMillis): reply})
		if op := increment(t, true, node); op.Outcome != history.OK || op.Confirmed != want {
			t.Errorf("WAIT answers %q: %+v", reply, op)
		}
	}
}
