//go:build slow

package migrationtest

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/slot"
)

// redis-cli --cluster makes and changes clusters of the bundled node, of Redis and of both, and every key is where it says afterwards.
func TestRedisCLI(t *testing.T) {
	t.Parallel()
	cli := newCLI(t)
	ours, redis := oracletest.Bundled, oracletest.Redis
	for _, test := range []struct {
		name  string
		nodes [5]func(testing.TB) oracle.Driver
	}{
		{"Ours", [5]func(testing.TB) oracle.Driver{ours, ours, ours, ours, ours}},
		{"Redis", [5]func(testing.TB) oracle.Driver{redis, redis, redis, redis, redis}},
		{"Both", [5]func(testing.TB) oracle.Driver{ours, redis, ours, redis, ours}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.name != "Ours" {
				longtest.Rotate(t)
			}
			t.Parallel()
			var n []*server
			for i, driver := range test.nodes {
				n = append(n, start(t, driver(t), fmt.Sprint("n", i), [2]string{"repl-diskless-sync-delay", "0"}))
			}
			c := &managed{t: t, cli: cli, nodes: n, want: map[string]string{}}
			c.run("create", "", n[0].Addr().String(), n[1].Addr().String(), n[2].Addr().String(), "--cluster-yes")
			c.check(3, "all 16384 slots")
			c.fill()

			c.run("add-node", "new node", n[3].Addr().String(), n[0].Addr().String())
			c.check(4, "add-node")
			c.run("rebalance", "", n[0].Addr().String(), "--cluster-use-empty-masters", "--cluster-weight", n[3].id+"=0.1")
			c.check(4, "rebalance")
			if n := n[3].ask("DBSIZE").Int; n == 0 {
				t.Error("the new master got no keys")
			}
			c.run("reshard", "", n[0].Addr().String(), "--cluster-from", n[0].id, "--cluster-to", n[1].id, "--cluster-slots", "100", "--cluster-yes")
			c.check(4, "reshard")

			c.run("add-node", "replica", n[4].Addr().String(), n[0].Addr().String(), "--cluster-slave", "--cluster-master-id", n[1].id)
			n[4].until("INFO replication", "master_link_status:up", fmt.Sprintf("master_port:%d", n[1].Addr().Port()))
			c.check(4, "a replica")
			for _, s := range n {
				s.until("CLUSTER INFO", "cluster_known_nodes:5")
			}
			c.run("del-node", "", n[0].Addr().String(), n[4].id)

			// Leave a migration half done, and a slot without an owner.
			half := c.keysOf(n[2])[0]
			of := fmt.Sprint(slot.Of([]byte(half)))
			n[0].ask("CLUSTER", "SETSLOT", of, "IMPORTING", n[2].id)
			n[2].ask("CLUSTER", "SETSLOT", of, "MIGRATING", n[0].id)
			n[2].ask("MIGRATE", "127.0.0.1", fmt.Sprint(n[0].Addr().Port()), half, "0", "10000")
			c.run("fix", "", n[0].Addr().String(), "--cluster-yes")
			c.check(4, "fix of an open slot")

			c.imports()
			c.check(4, "import")
			sum := 0
			for line := range strings.Lines(c.run("call", "", n[0].Addr().String(), "DBSIZE")) {
				size := 0
				if _, at, found := strings.Cut(line, ": "); found {
					fmt.Sscan(at, &size)
				}
				sum += size
			}
			if sum != len(c.want) {
				t.Errorf("call DBSIZE: %d keys in all, want %d", sum, len(c.want))
			}
			if got, want := c.run("info", "", n[0].Addr().String()), fmt.Sprintf("[OK] %d keys in 4 masters.", len(c.want)); !strings.Contains(got, want) {
				t.Errorf("info lacks %q:\n%s", want, got)
			}
		})
	}
}

// newCLI returns the command that starts the redis-cli that came with the reference server.
func newCLI(t *testing.T) []string {
	t.Helper()
	argv := slices.Clone(oracletest.Binary(t).Argv)
	for i, a := range argv {
		if head, found := strings.CutSuffix(a, "redis-server"); found {
			argv[i] = head + "redis-cli"
		}
	}
	if err := exec.Command(argv[0], append(argv[1:], "--version")...).Run(); err != nil {
		oracletest.Unavailable(t, fmt.Errorf("redis-cli: %w", err))
	}
	return argv
}

// managed is a cluster that redis-cli looks after.
type managed struct {
	t     *testing.T
	cli   []string
	nodes []*server
	want  map[string]string // every key with its content, as text
}

// run runs a command of redis-cli --cluster, which must succeed.
func (c *managed) run(command, what string, args ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), waitLimit)
	defer cancel()
	argv := slices.Concat(c.cli[1:], []string{"--cluster", command}, args)
	out, err := exec.CommandContext(ctx, c.cli[0], argv...).CombinedOutput()
	if err != nil {
		c.t.Fatalf("redis-cli --cluster %s %s: %v\n%s", command, what, err, out)
	}
	return string(out)
}

// keys is how many keys a cluster has at first.
const keys = 1100

// fill writes keys of every type, some with a time to live.
func (c *managed) fill() {
	c.t.Helper()
	to := newRouter(c.nodes[0])
	defer to.close()
	for i := range keys {
		if err := to.send(valuesFor(fmt.Sprint("key", i), i), nil); err != nil {
			c.t.Fatal(err)
		}
	}
	c.want = c.everything()
	if len(c.want) != keys {
		c.t.Fatalf("%d keys were written, want %d", len(c.want), keys)
	}
}

// valuesFor are the commands that make a key, whose type goes with the number.
func valuesFor(key string, n int) [][]string {
	value := fmt.Sprint("value ", n)
	make := [][]string{
		{"SET", key, value},
		{"SET", key, fmt.Sprint(n)},
		{"SET", key, value, "EX", "100000"},
		{"SET", key, strings.Repeat(value, 3000)},
		{"RPUSH", key, value, "b", "3"},
		{"SADD", key, value, "b", "3"},
		{"SADD", key, fmt.Sprint(n), "3"},
		{"HSET", key, "a", value, "b", "3"},
		{"ZADD", key, "1.5", value, "-3", "b"},
		{"XADD", key, fmt.Sprint(n+1, "-1"), "a", value},
		{"PFADD", key, value, "b"},
	}[n%11]
	switch make[0] {
	case "HSET":
		return [][]string{make, {"HEXPIRE", key, "100000", "FIELDS", "1", "a"}}
	case "XADD":
		return [][]string{make, {"XGROUP", "CREATE", key, "g", "0"}, {"XREADGROUP", "GROUP", "g", "c", "STREAMS", key, ">"}}
	}
	return [][]string{make}
}

// everything is every key of the masters with the digest of its value.
func (c *managed) everything() map[string]string {
	c.t.Helper()
	all := map[string]string{}
	for _, s := range c.nodes {
		list := c.keysOf(s)
		if len(list) == 0 {
			continue
		}
		for i, digest := range s.ask(append([]string{"DEBUG", "DIGEST-VALUE"}, list...)...).Elems {
			if _, twice := all[list[i]]; twice {
				c.t.Errorf("%s is on two masters", list[i])
			}
			all[list[i]] = string(digest.Str)
		}
	}
	return all
}

// keysOf are the keys of a master, in order.
func (c *managed) keysOf(s *server) (list []string) {
	if string(s.ask("ROLE").Elems[0].Str) != "master" {
		return nil
	}
	for _, k := range s.ask("KEYS", "*").Elems {
		list = append(list, string(k.Str))
	}
	slices.Sort(list)
	return list
}

// check waits until all nodes agree, and compares every key.
func (c *managed) check(masters int, when string) {
	c.t.Helper()
	argv := append(slices.Clone(c.cli[1:]), "--cluster", "check", c.nodes[0].Addr().String())
	for end := time.Now().Add(waitLimit); ; {
		out, err := exec.CommandContext(c.t.Context(), c.cli[0], argv...).CombinedOutput()
		if err == nil && strings.Contains(string(out), fmt.Sprintf("in %d masters", masters)) {
			break
		}
		if time.Now().After(end) {
			c.t.Fatalf("after %s: redis-cli --cluster check: %v\n%s", when, err, out)
		}
	}
	for _, s := range c.nodes[:masters] {
		s.until("CLUSTER INFO", "cluster_state:ok")
	}
	got := c.everything()
	for key, want := range c.want {
		if got[key] != want {
			c.t.Errorf("after %s: %s has the digest %q, want %q", when, key, got[key], want)
		}
	}
	if len(got) != len(c.want) {
		c.t.Errorf("after %s: %d keys, want %d", when, len(got), len(c.want))
	}
}

// imports copies the keys of a server without a cluster.
func (c *managed) imports() {
	c.t.Helper()
	alone := oracletest.Start(c.t, oracletest.Redis(c.t), oracle.NodeSpec{Name: "alone", Directives: [][2]string{{"cluster-enabled", "no"}}})
	from, err := dial(alone.Addr())
	if err != nil {
		c.t.Fatal(err)
	}
	defer from.Close()
	for i := range 44 {
		key := fmt.Sprint("import", i)
		for _, words := range valuesFor(key, i) {
			if v, err := from.Do(words...); err != nil || v.IsError() {
				c.t.Fatalf("%q: %s %v", words, v.Str, err)
			}
		}
		v, err := from.Do("DEBUG", "DIGEST-VALUE", key)
		if err != nil || len(v.Elems) != 1 {
			c.t.Fatal(v, err)
		}
		c.want[key] = string(v.Elems[0].Str)
	}
	c.run("import", "", c.nodes[0].Addr().String(), "--cluster-from", alone.Addr().String(), "--cluster-copy")
}
