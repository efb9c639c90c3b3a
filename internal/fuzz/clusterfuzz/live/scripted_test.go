package live

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/workload"
	"github.com/slotdiff/slotdiff/internal/fuzz/writeledger"
	"github.com/slotdiff/slotdiff/internal/target/crash"
	"github.com/slotdiff/slotdiff/internal/target/topology"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// watched is a server that has logged a report and keeps running.
type watched struct {
	oracle.Node
	report *crash.Report
}

func (w watched) NextReport() *crash.Report { return w.report }

func bulk(text string) string { return string(resp.AppendBulkString(nil, text)) }

// scripted returns the cluster of the text healthy, with scripted servers and no pauses between polls. The answers override those of one node.
func scripted(ctx context.Context, t *testing.T, node string, answers map[string]string) (context.Context, *cluster) {
	ctx, abort := context.WithCancel(ctx)
	server := &Server{}
	c := &cluster{
		load: workload.New(workload.Config{}),
		Side: Side{Old: server, New: server}, setup: sim.Setup{Nodes: 3, Masters: 2}, began: time.Now(), votes: newElections(), net: newNetwork(nil),
		abort: abort, sleep: func(ctx context.Context, _ time.Duration) bool { return ctx.Err() == nil }, timeout: calmTimeout,
		builder: topology.Commands{}, tokens: map[string]bool{}, exposure: exposure{migrated: map[uint16]bool{}, shards: make([]shardExposure, 2)},
	}
	for i, name := range []string{"a", "b", "c"} {
		port := []string{"@2 ", "@4 ", "@6 "}[i]
		d := faketest.New(map[string]string{
			"CLUSTER NODES": bulk(strings.Replace(healthy, port, port+"myself,", 1)),
			"READONLY":      "+OK\r\n", "GET {3560}K": bulk("1 2"), "TTL {3560}K": ":-1\r\n", // the tag is of slot 0
		})
		if name == node {
			maps.Copy(d.Answers, answers)
		}
		n, err := d.Start(ctx, oracle.NodeSpec{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		if log := answers["log"]; name == node && log != "" {
			n = watched{n, crash.All(log)[0]}
		}
		m := &member{index: i, name: name, id: name, node: n, server: server, addr: n.Addr(), announced: n.Addr(), idle: make(chan connection, 1)}
		c.members = append(c.members, m)
	}
	return ctx, c
}

func TestChecksFailOnBrokenServers(t *testing.T) {
	start := func(ctx context.Context, c *cluster) error { return c.started(ctx, c.members[0], c.members[0].node) }
	die := func(ctx context.Context, c *cluster) error {
		err := start(ctx, c)
		_, _ = c.members[0].do(ctx, "DIE")
		c.background.Wait()
		return err
	}
	monitor := func(ctx context.Context, c *cluster) error { c.monitor(ctx, c.members[0]); return nil }
	converge := func(ctx context.Context, c *cluster) error { return c.converge(ctx, time.Second) }
	read := func(ctx context.Context, c *cluster) error {
		_, err := c.readData(ctx, writeledger.Ledger{"{3560}k": {Kind: writeledger.String}})
		return err
	}
	migrate := func(ctx context.Context, c *cluster) error {
		defer c.migration.Wait()
		return c.migrate(ctx, 100, 100, c.members[0], false)
	}
	foreignKey := map[string]string{"KEYS *": "*1\r\n" + bulk("foo")}
	for _, test := range []struct {
		want    string
		run     func(context.Context, *cluster) error
		node    string
		answers map[string]string
	}{
		{"", start, "", nil},
		{"", converge, "", nil},
		{"", read, "", nil},
		{"crash: ", die, "a", map[string]string{"DIE": "die"}},
		{"logged: ", start, "a", map[string]string{"log": "t_list.c:12:3: runtime error: signed integer overflow\n"}},
		{"hang: a node does not answer", start, "a", map[string]string{"CLUSTER NODES": "close"}},
		{"hang: a node stops answering", monitor, "a", map[string]string{"CLUSTER NODES": "close"}},
		{"forms: ", func(ctx context.Context, c *cluster) error { return c.build(ctx) }, "", nil},
		{"operates: CLUSTER SETSLOT is refused", migrate, "", nil},
		{"placement: ", converge, "c", foreignKey},
		{"placement: ", monitor, "a", foreignKey},
		{"placement: ", converge, "a", map[string]string{"INFO KEYSPACE": bulk("db0:keys=1,expires=0\r\n")}},
		{"replicas-equal: ", read, "c", map[string]string{"GET {3560}K": bulk("1")}},
		{"replicas-equal: ", read, "c", map[string]string{"TTL {3560}K": ":5\r\n"}},
		{"serves: ", read, "a", map[string]string{"GET {3560}K": "-CLUSTERDOWN\r\n"}},
		{"restarts: a node has another id", start, "a", map[string]string{"CLUSTER NODES": bulk("z :1@2 myself,master - 0 0 1 connected\n")}},
	} {
		ctx, c := scripted(t.Context(), t, test.node, test.answers)
		c.fail(ctx, test.run(ctx, c))
		if err := errors.Join(c.close(), c.err); err != nil {
			t.Errorf("%s: %v", test.want, err)
		}
		if got := c.run.Violations; (got == nil) != (test.want == "") || got != nil && !strings.HasPrefix(got[0].Key(), test.want) {
			t.Errorf("got %v, want %q", got, test.want)
		}
	}
}

func TestKeyOnTwoMasters(t *testing.T) {
	keys := []resp.Value{{Str: []byte("k")}, {Str: []byte("l")}}
	wantCause(t, checkMoved("a", "b", keys[:1], keys[1:]), "")
	if v := checkMoved("a", "b", keys[:1], keys); v == nil || v.Check != record.Placement {
		t.Errorf("got %v", v)
	}
}
