//go:build slow

package embedded_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/slotdiff/slotdiff/node/embedded"
)

// The node does not copy these bugs of Redis, so no recorded case can hold them.

func connect(t testing.TB, addr string) *redis.Client {
	t.Helper()
	c := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: time.Minute, MaxRetries: -1})
	t.Cleanup(func() { c.Close() })
	return c
}

func await(t testing.TB, what string, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for look := time.Tick(5 * time.Millisecond); !holds(); {
		select {
		case <-look:
		case <-ctx.Done():
			t.Fatal("waited in vain until " + what)
		}
	}
}

func TestFailoverDuringAScriptLosesNoWrite(t *testing.T) {
	t.Parallel()
	ctx, addrs := t.Context(), embedded.Start(t, 1, 1, "busy-reply-threshold 1").Addrs()
	master, replica := connect(t, addrs[0]), connect(t, addrs[1])
	const script = `redis.call('SET', KEYS[1], 'v') local stop = redis.call('TIME')[1] + 2
while redis.call('TIME')[1] + 0 < stop do end return 1`
	done := make(chan error, 1)
	go func() { done <- master.Eval(ctx, script, []string{"k"}).Err() }()
	await(t, "the script is slow", func() bool { return len(done) > 0 || redis.HasErrorPrefix(master.Ping(ctx).Err(), "BUSY") })
	if err := errors.Join(replica.ClusterFailover(ctx).Err(), <-done); err != nil {
		t.Fatal(err)
	}
	await(t, "the replica is a master", func() bool { return strings.Contains(replica.Info(ctx, "replication").Val(), "role:master") })
	if got, err := replica.Get(ctx, "k").Result(); got != "v" {
		t.Errorf("the new master has %q, %v", got, err)
	}
}

func TestUncheckedDestinationIsNotWritten(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), connect(t, embedded.Start(t, 1, 0).Addrs()[0])
	if err := errors.Join(c.Do(ctx, "GEOADD", "{a}g", 13, 38, "p").Err(), c.RPush(ctx, "{BY}l", 1).Err()); err != nil {
		t.Fatal(err)
	}
	for command, written := range map[string]bool{
		"GEORADIUS {a}g 13 38 1 km STORE {a}x STORE k1":             false,
		"GEORADIUSBYMEMBER {a}g p 1 km STOREDIST {a}x STOREDIST k2": false,
		"SORT {BY}l STORE BY STORE k3":                              false,
		"GEORADIUS {a}g 13 38 1 km STORE {a}x STOREDIST {a}y":       true,
		"SORT {BY}l STORE x STORE {BY}y":                            true,
	} {
		var args []any
		for word := range strings.FieldsSeq(command) {
			args = append(args, word)
		}
		err := c.Do(ctx, args...).Err()
		if exists, _ := c.Do(ctx, "EXISTS", args[len(args)-1]).Bool(); exists != written || (err == nil) != written {
			t.Errorf("%s: %v; its last key exists: %t", command, err, exists)
		}
	}
}

func TestSortIsLoadedWhateverTheDefaultUserMayRead(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), connect(t, embedded.Start(t, 1, 0, "appendonly yes", "enable-debug-command yes").Addrs()[0])
	for _, command := range [][]any{
		{"RPUSH", "{s}l", 1}, {"SORT", "{s}l", "GET", "{s}*", "STORE", "{s}d"}, {"ACL", "SETUSER", "default", "resetkeys", "~{s}d"}, {"DEBUG", "LOADAOF"},
	} {
		if err := c.Do(ctx, command...).Err(); err != nil {
			t.Fatal(command, err)
		}
	}
	if n, err := c.Exists(ctx, "{s}d").Result(); n != 1 {
		t.Errorf("the result of SORT is lost: %v", err)
	}
}

func TestEachFailoverAsksForNewVotes(t *testing.T) {
	t.Parallel()
	ctx, addrs := t.Context(), embedded.Start(t, 1, 1).Addrs()
	nodes := []*redis.Client{connect(t, addrs[1]), connect(t, addrs[0])}
	for i, epoch := range []string{"2", "3", "4"} {
		replica, master := nodes[i%2], nodes[1-i%2]
		await(t, "the master knows its replica", func() bool {
			return strings.Contains(replica.Info(ctx, "replication").Val(), "link_status:up") && strings.Contains(master.ClusterNodes(ctx).Val(), "slave")
		})
		await(t, "the failover is accepted", func() bool { return replica.ClusterFailover(ctx).Err() == nil })
		await(t, "epoch "+epoch+" begins", func() bool { return strings.Contains(replica.ClusterInfo(ctx).Val(), "current_epoch:"+epoch) })
	}
}

func TestMergeWithoutSourcesIsChecked(t *testing.T) {
	t.Parallel()
	ctx, c := t.Context(), connect(t, embedded.Start(t, 2, 0).Addrs()[0])
	if err := c.Do(ctx, "ACL", "SETUSER", "default", "resetkeys", "~b", "~foo").Err(); err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{"b": "OK", "foo": "MOVED 12182", "{b}x": "NOPERM"} {
		if got := c.PFMerge(ctx, key).String(); !strings.Contains(got, ": "+want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// A master that has expired an idempotent ID may record it for another entry, before its replica has expired it too.
func TestReplicaTakesTheIdempotentIDOfItsMaster(t *testing.T) {
	t.Parallel()
	ctx, addrs := t.Context(), embedded.Start(t, 1, 1, "enable-debug-command yes").Addrs()
	master, replica := connect(t, addrs[0]), connect(t, addrs[1])
	const first, second = "4102444800000-1", "4102444800000-2"
	for _, command := range [][]any{
		{"XADD", "s", first, "a", 1},
		{"XADD", "s", second, "a", 1},
		{"XIDMPRECORD", "s", "p", "i", first},
		{"DEBUG", "REPLICATE", "XIDMPRECORD", "s", "p", "i", second},
		{"SET", "last", 1},
	} {
		if err := master.Do(ctx, command...).Err(); err != nil {
			t.Fatal(command, err)
		}
	}
	await(t, "the replica has both keys", func() bool { return replica.DBSize(ctx).Val() == 2 })
	if info := replica.Info(ctx, "stats").Val(); !strings.Contains(info, "unexpected_error_replies:0") {
		t.Error(info)
	}
}

// A replica does what its master did, even if its own clock would have made it decide otherwise.
func TestLateReplicaKeepsTheDataOfItsMaster(t *testing.T) {
	t.Parallel()
	ctx, addrs := t.Context(), embedded.Start(t, 1, 1, "enable-debug-command yes").Addrs()
	master, replica := connect(t, addrs[0]), connect(t, addrs[1]).Conn()
	defer replica.Close()
	for _, command := range [][]any{
		{"HSET", "h", "f", "v"},
		{"HPEXPIREAT", "h", 1000, "FIELDS", 1, "f"},
		{"HPERSIST", "h", "FIELDS", 1, "f"},
		{"XADD", "added", "IDMP", "p", "i", "4102444800000-1", "a", 1},
		{"XADD", "added", "IDMP", "p", "i", "4102444800000-2", "a", 1},
		{"XADD", "refused", "1-1", "a", 1},
		{"XADD", "refused", "IDMP", "p", "i", "*", "a", 1},
		{"SET", "last", 1},
	} {
		if err := master.Do(ctx, append([]any{"DEBUG", "REPLICATE"}, command...)...).Err(); err != nil {
			t.Fatal(command, err)
		}
	}
	replica.ReadOnly(ctx)
	await(t, "the replica has the last key", func() bool { return replica.Exists(ctx, "last").Val() == 1 })
	if got := replica.HGet(ctx, "h", "f"); got.Val() != "v" {
		t.Error(got)
	}
	for key, want := range map[string]int64{"added": 2, "refused": 1} {
		if got := replica.XLen(ctx, key); got.Val() != want {
			t.Errorf("%v, want %d", got, want)
		}
	}
}

// The new master delays the transfer, so the replica has only the keys of its former shard.
func TestMovedReplicaHasNoOffsetUntilItHasSynchronized(t *testing.T) {
	t.Parallel()
	ctx, addrs := t.Context(), embedded.Start(t, 2, 1, "repl-ping-replica-period 1").Addrs()
	master, replica := connect(t, addrs[1]), connect(t, addrs[2])
	id := replica.ClusterMyID(ctx).Val()
	announced := func() int64 {
		for _, shard := range master.ClusterShards(ctx).Val() {
			for _, n := range shard.Nodes {
				if n.ID == id {
					return n.ReplicationOffset
				}
			}
		}
		return -1
	}
	await(t, "the replica announces an offset", func() bool { return announced() > 0 })
	err := errors.Join(master.ConfigSet(ctx, "repl-diskless-sync-delay", "1000").Err(), replica.ClusterReplicate(ctx, master.ClusterMyID(ctx).Val()).Err())
	if err != nil {
		t.Fatal(err)
	}
	await(t, "the replica waits for the transfer", func() bool { return strings.Contains(master.Info(ctx, "replication").Val(), "connected_slaves:2") })
	await(t, "the replica announces no offset", func() bool { return announced() == 0 })
	if err := master.ConfigSet(ctx, "repl-diskless-sync-delay", "0").Err(); err != nil {
		t.Fatal(err)
	}
	await(t, "the replica announces its new offset", func() bool { return announced() > 0 })
}
