//go:build slow

package embedded_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/slotdiff/slotdiff/node/embedded"
)

func client(t *testing.T, opt redis.ClusterOptions) *redis.ClusterClient {
	t.Helper()
	c := redis.NewClusterClient(&opt)
	t.Cleanup(func() { c.Close() })
	return c
}

func TestClusterClient(t *testing.T) {
	cluster := embedded.Start(t, 3, 1)
	addrs := cluster.Addrs()
	if len(addrs) != 6 {
		t.Fatalf("%d nodes, want 6", len(addrs))
	}
	c := client(t, redis.ClusterOptions{Addrs: addrs[3:4]}) // one replica is enough to discover all nodes
	ctx := t.Context()
	served := map[string]bool{}
	for i := range 100 {
		key, want := fmt.Sprintf("key%d", i), fmt.Sprint(i)
		if err := c.Set(ctx, key, want, 0).Err(); err != nil {
			t.Fatal(err)
		}
		if got, err := c.Get(ctx, key).Result(); err != nil || got != want {
			t.Fatalf("GET %s: %q, %v", key, got, err)
		}
		master, err := c.MasterForKey(ctx, key)
		if err != nil {
			t.Fatal(err)
		}
		served[master.Options().Addr] = true
	}
	for _, a := range addrs[:3] {
		if !served[a] {
			t.Errorf("no key is on the master %s", a)
		}
	}
	slots, err := c.Do(ctx, "CLUSTER", "SLOTS").Slice()
	if err != nil || len(slots) != 3 {
		t.Fatalf("%v, %v, want three ranges", slots, err)
	}
	if nodes, err := c.ClusterNodes(ctx).Result(); err != nil || strings.Count(nodes, " slave ") != 3 && strings.Count(nodes, ",slave ") != 1 {
		t.Errorf("%v, want three replicas\n%s", err, nodes)
	}
	// No node's clock is ahead, so a key lives for its full TTL.
	now, err := c.Time(ctx).Result()
	if err != nil || now.After(time.Now().Add(time.Second)) {
		t.Errorf("a node's clock shows %v, %v", now, err)
	}
}

func TestReplicaTakesOver(t *testing.T) {
	t.Parallel()
	cluster := embedded.Start(t, 3, 1, "cluster-node-timeout 500", "requirepass secret")
	addrs := cluster.Addrs()
	c := client(t, redis.ClusterOptions{Addrs: addrs, Password: "secret", ClusterStateReloadInterval: 100 * time.Millisecond})
	if err := c.Set(t.Context(), "key", "kept", 0).Err(); err != nil {
		t.Fatal(err)
	}
	lost, err := c.MasterForKey(t.Context(), "key")
	if err != nil {
		t.Fatal(err)
	}
	if n, err := lost.Wait(t.Context(), 1, time.Minute).Result(); err != nil || n != 1 {
		t.Fatalf("%d replicas have the key, %v", n, err)
	}
	if err := cluster.Stop(lost.Options().Addr); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for c.Get(ctx, "key").Val() != "kept" {
		select {
		case <-look.C:
		case <-ctx.Done():
			t.Fatal("nobody takes over the slots and keys of a master that is gone")
		}
	}
}

func TestErrors(t *testing.T) {
	c := embedded.Start(t, 1, 0)
	for want, err := range map[string]error{
		"want at least one master": second(embedded.New(0, 1)),
		"no-such-directive":        second(embedded.New(1, 0, "no-such-directive 1")),
		"no node has the address":  c.Stop("127.0.0.1:1"),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func second(_ *embedded.Cluster, err error) error { return err }
