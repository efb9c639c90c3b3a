//go:build slow

package embedded_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/embedded"
)

// checkListed checks that every node lists all nodes in CLUSTER SLOTS.
func checkListed(t *testing.T, addrs []string) {
	t.Helper()
	for _, addr := range addrs {
		slots, err := connect(t, addr).Do(t.Context(), "CLUSTER", "SLOTS").Result()
		if got := strings.Count(fmt.Sprint(slots), "127.0.0.1"); err != nil || got != len(addrs) {
			t.Errorf("%s lists %d of %d nodes: %v, %v", addr, got, len(addrs), slots, err)
		}
	}
}

func TestReplicasAreOnline(t *testing.T) {
	t.Parallel()
	addrs := embedded.Start(t, 2, 2, "repl-ping-replica-period 30").Addrs()
	checkListed(t, addrs)
	for name, want := range map[string]string{"repl-ping-replica-period": "30", "cluster-ping-interval": "0"} {
		if got := connect(t, addrs[0]).ConfigGet(t.Context(), name).Val()[name]; got != want {
			t.Errorf("%s is %q, want %s", name, got, want)
		}
	}
}

func TestReplacedMasterRestartsAsReplica(t *testing.T) {
	t.Parallel()
	cluster := embedded.Start(t, 1, 1)
	ctx, addrs := t.Context(), cluster.Addrs()
	promoted := connect(t, addrs[1])
	if err := errors.Join(cluster.Stop(addrs[0]), promoted.Do(ctx, "CLUSTER", "FAILOVER", "TAKEOVER").Err()); err != nil {
		t.Fatal(err)
	}
	await(t, "the new master takes a write", func() bool { return promoted.Set(ctx, "k", "v", 0).Err() == nil })
	if err := cluster.Restart(addrs[0]); err != nil {
		t.Fatal(err)
	}
	checkListed(t, addrs)
	if keys, err := connect(t, addrs[0]).DBSize(ctx).Result(); keys != 1 {
		t.Errorf("the old master has %d keys, want 1: %v", keys, err)
	}
}

func TestRestartKeepsFiles(t *testing.T) {
	t.Parallel()
	cluster := embedded.Start(t, 1, 1, "appendonly yes")
	ctx, addrs := t.Context(), cluster.Addrs()
	if err := connect(t, addrs[0]).Set(ctx, "k", "v", 0).Err(); err != nil {
		t.Fatal(err)
	}
	// The replica comes back first, and must not wait for its master.
	if err := errors.Join(cluster.Stop(addrs[1]), cluster.Stop(addrs[0]), cluster.Restart(addrs[1]), cluster.Restart(addrs[0])); err != nil {
		t.Fatal(err)
	}
	checkListed(t, addrs)
	if got, err := connect(t, addrs[0]).Get(ctx, "k").Result(); got != "v" {
		t.Errorf("the master has %q, %v", got, err)
	}
}

func TestRestartErrors(t *testing.T) {
	t.Parallel()
	cluster := embedded.Start(t, 1, 0)
	refused := func(addr, want string) {
		t.Helper()
		if err := cluster.Restart(addr); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	refused("nowhere", "no node has the address")
	refused(cluster.Addrs()[0], "call Stop first")
	if err := cluster.Close(); err != nil {
		t.Fatal(err)
	}
	refused(cluster.Addrs()[0], "the cluster is closed")
}
