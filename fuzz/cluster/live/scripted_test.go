//go:build slow

package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/runenv"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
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

// skippingClock is real time in which a pause is over at once.
type skippingClock struct {
	runenv.Clock
	skipped atomic.Int64
}

func (c *skippingClock) Now() time.Time { return time.Now().Add(time.Duration(c.skipped.Load())) }

func (c *skippingClock) sleep(ctx context.Context, d time.Duration) bool {
	c.skipped.Add(int64(d))
	return ctx.Err() == nil
}

// scripted returns the cluster of the text healthy, with scripted servers and no pauses between polls. The answers override those of one node,
// or of "every" one.
// Three keys are special: "more" is a further line of CLUSTER NODES, "others" the keyspace of the other nodes, and "log" a report.
func scripted(ctx context.Context, t *testing.T, node string, answers map[string]string) (context.Context, *operator) {
	ctx, abort := context.WithCancel(ctx)
	server, skips := &Server{}, new(skippingClock)
	c := newOperator(&cluster{
		load: workload.New(workload.Config{}),
		Old:  server, New: server, setup: sim.Setup{Nodes: 3, Masters: 2}, began: time.Now(),
		bus: check.NewBus(clock.Time{}), net: newNetwork(&realWorld{}, clock.Time{}, 0),
		clock: clock.Of(clock.With(ctx, skips)), abort: abort, sleep: skips.sleep, timeout: calmTimeout,
		tokens: map[string]bool{}, exposure: newExposure(2),
		contested: map[int]time.Time{}, settings: map[string]string{}, everMasters: map[*member]bool{},
	})
	c.builder = topology.Commands{}
	for i, name := range []string{"a", "b", "c"} {
		port := []string{"@2 ", "@4 ", "@6 "}[i]
		d := faketest.New(map[string]string{
			"CLUSTER NODES": bulk(answers["more"] + strings.Replace(healthy, port, port+"myself,", 1)),
			"READONLY":      "+OK\r\n", "GET {3560}K": bulk("1 2"), "TTL {3560}K": ":-1\r\n", // the tag is of slot 0
		})
		if keyspace := answers["others"]; keyspace != "" {
			d.Answers["INFO KEYSPACE"] = keyspace
		}
		if name == node || node == "every" {
			maps.Copy(d.Answers, answers)
		}
		n, err := d.Start(ctx, oracle.NodeSpec{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		if log := answers["log"]; name == node && log != "" {
			n = watched{n, crash.All(log)[0]}
		}
		m := &member{index: i, name: name, id: name, node: n, idle: make(chan connection, 1)}
		m.place.Store(&place{addr: n.Addr(), announced: n.Addr()})
		m.shard, m.server = i%2, &Server{Driver: d}
		c.members = append(c.members, m)
	}
	c.masters = slices.Clone(c.members[:2])
	c.everMasters[c.masters[0]], c.everMasters[c.masters[1]] = true, true
	return ctx, c
}

// script returns the answers of a scripted server. They may be changed while it has no command to answer.
func script(m *member) map[string]string { return m.server.Driver.(*faketest.Driver).Answers }

// atEachPause calls f wherever the cluster would pause, so that servers can change between two polls.
func atEachPause(c *operator, f func()) {
	sleep := c.sleep
	c.sleep = func(ctx context.Context, d time.Duration) bool {
		f()
		return sleep(ctx, d)
	}
}

// migrateEndlessly moves slot 0 from a to b. Both follow the protocol, but a has a new key after each batch.
func migrateEndlessly(ctx context.Context, c *operator) error {
	a, b := c.members[0], c.members[1]
	const exists = "EXISTS {3560}0 {3560}ABSENT"
	maps.Copy(script(a), map[string]string{
		"CLUSTER SETSLOT 0 MIGRATING B": "+OK\r\n", "GET {3560}ABSENT": fmt.Sprintf("-ASK 0 %s\r\n", b.at().addr), exists: "-TRYAGAIN\r\n",
	})
	maps.Copy(script(b), map[string]string{
		"CLUSTER SETSLOT 0 IMPORTING A": "+OK\r\n", "GET {3560}ABSENT": fmt.Sprintf("-MOVED 0 %s\r\n", a.at().addr), exists: "-TRYAGAIN\r\n",
	})
	keys := 0
	refill := func() {
		key := fmt.Sprint("{3560}", keys)
		keys++
		script(a)["CLUSTER GETKEYSINSLOT 0 3"] = "*1\r\n" + bulk(key)
		script(a)[strings.Join(migrateCommand(b.at().addr, 3*time.Second, []resp.Value{{Str: []byte(key)}}), " ")] = "+OK\r\n"
	}
	refill()
	atEachPause(c, refill)
	defer c.migration.Wait()
	return c.migrate(ctx, 0, 0, b, byKey)
}

// importSlot starts an atomic migration of slot 100 from b to a, which both accept.
func importSlot(ctx context.Context, c *operator) error {
	script(c.members[0])["CLUSTER MIGRATION IMPORT 100 100"] = "+OK\r\n"
	script(c.members[1])["FUNCTION LOAD REPLACE #!LUA NAME=OF_B\nREDIS.REGISTER_FUNCTION('OF_B', FUNCTION() RETURN 1 END)"] = bulk("of_b")
	defer c.migration.Wait()
	return c.migrate(ctx, 100, 100, c.members[0], atomically)
}

// serve runs the check of the service with clients of slot 0. Without allRun, it does not publish.
func serve(allRun bool) func(context.Context, *operator) error {
	return func(ctx context.Context, c *operator) error {
		cfg := workload.Config{Slots: []uint16{0}, Now: c.now}
		for _, m := range c.members {
			cfg.Nodes = append(cfg.Nodes, check.Endpoint{Addr: m.at().addr, Announced: m.at().announced})
		}
		c.load = workload.New(cfg)
		defer c.load.Close()
		c.load.Start(ctx)
		c.load.Stop()
		return c.observer.awaitService(ctx, allRun)
	}
}

func TestChecksFailOnBrokenServers(t *testing.T) {
	start := func(ctx context.Context, c *operator) error { return c.started(ctx, c.members[0], c.members[0].node) }
	die := func(ctx context.Context, c *operator) error {
		err := start(ctx, c)
		_, _ = c.members[0].do(ctx, "DIE")
		c.background.Wait()
		return err
	}
	monitor := func(ctx context.Context, c *operator) error { c.observer.monitor(ctx, c.members[0]); return nil }
	converge := func(ctx context.Context, c *operator) error { return c.converge(ctx, time.Second) }
	read := func(ctx context.Context, c *operator) error {
		_, err := c.observer.readData(ctx, workload.Ledger{"{3560}k": {Kind: workload.String}})
		return err
	}
	migrate := func(ctx context.Context, c *operator) error {
		defer c.migration.Wait()
		return c.migrate(ctx, 100, 100, c.members[0], byKey)
	}
	withViews := func(try func(*observer, context.Context, views) *record.Violation) func(context.Context, *operator) error {
		return func(ctx context.Context, c *operator) error {
			all, err := c.observer.pollAll(ctx)
			if v := try(c.observer, ctx, all); v != nil {
				return v
			}
			return err
		}
	}
	wait := withViews(func(c *observer, ctx context.Context, all views) *record.Violation {
		c.parkWaiters(ctx, all[:1])
		return c.checkWaiters(ctx, all)
	})
	openSlot := func(ctx context.Context, c *operator) error {
		all, _ := c.observer.pollAll(ctx)
		return checkOpenSlot(ctx, 0, "{3560}k", &all[0], &all[1])
	}
	state := func(ctx context.Context, c *operator) error {
		c.settings[plan.FullCoverage], c.faults = "yes", 1
		return monitor(ctx, c)
	}
	bereft := func(ctx context.Context, c *operator) error {
		c.setup.Nodes, c.faults, c.members[2].down = 6, 2, true
		d := &member{name: "d", down: true}
		d.place.Store(new(place))
		c.members = append(c.members, d)
		return converge(ctx, c)
	}
	nodes := func(edits ...string) map[string]string {
		return map[string]string{"CLUSTER NODES": bulk(strings.NewReplacer(edits...).Replace(healthy)), "CLUSTER INFO": bulk("cluster_state:ok")}
	}
	deserts := func(ctx context.Context, c *operator) error {
		c.setup.Barrier = 1
		_, err := c.observer.poll(ctx, c.members[2])
		return err
	}
	restored := func(reset bool) func(context.Context, *operator) error {
		return withViews(func(c *observer, _ context.Context, all views) *record.Violation {
			c.kept, c.durable, c.members[0].outside = check.Dataset{"{3560}k": {Values: []string{"1"}}}, true, reset
			return c.checkRestored(all, nil)
		})
	}
	answer := withViews(func(c *observer, ctx context.Context, _ views) *record.Violation {
		_, v := c.checkViews(ctx)
		return v
	})
	idle := func(ctx context.Context, c *operator) error { return c.checkIdle(ctx, c.members[0]) }
	exits := func(context.Context, *operator) error { return startFailure(true, &oracle.ExitError{}) }
	replication := func(status string) map[string]string {
		return map[string]string{"INFO REPLICATION": bulk("master_repl_offset:9000\r\nslave_repl_offset:1\r\nmaster_link_status:" + status + "\r\n")}
	}
	foreignKey := map[string]string{"KEYS *": "*1\r\n" + bulk("foo")}
	shutDown := func(ctx context.Context, c *operator) error { return c.shutDown(ctx, c.members[0]) }
	switchOver := func(ctx context.Context, c *operator) error {
		_, err := c.switchOver(ctx, func(all views) *memberView { return all.claimant(0) })
		return err
	}
	switchOverAgain := func(ctx context.Context, c *operator) error {
		c.members[0].replaced = time.Now() // after an earlier election, the first attempt may time out
		return switchOver(ctx, c)
	}
	slotArrives := func(ctx context.Context, c *operator) error {
		atEachPause(c, func() {
			maps.Copy(script(c.members[0]), nodes("@2 ", "@2 myself,", "0-99", "0-100", "100-16383", "101-16383"))
		})
		return importSlot(ctx, c)
	}
	const listLibrary, write = "FUNCTION LIST LIBRARYNAME OF_B", "INCR {3560}COUNTER1"
	acceptsFailover := map[string]string{"CLUSTER FAILOVER": "+OK\r\n"}
	type row struct {
		want    string
		run     func(context.Context, *operator) error
		node    string
		answers map[string]string
	}
	tests := []row{
		{"", start, "", nil},
		{"", converge, "", nil},
		{"", read, "", nil},
		{"crash: ", die, "a", map[string]string{"DIE": "die"}},
		{"logged: ", start, "a", map[string]string{"log": "t_list.c:12:3: runtime error: signed integer overflow\n"}},
		{"hang: a node does not answer", start, "a", map[string]string{"CLUSTER NODES": "close"}},
		{"hang: a node does not answer", monitor, "a", map[string]string{"CLUSTER NODES": "close"}},
		{"hang: a background save", idle, "a", map[string]string{"INFO PERSISTENCE": bulk("rdb_bgsave_in_progress:1\r\n")}},
		{"", shutDown, "a", map[string]string{"SHUTDOWN SAVE": "die"}},
		{"hang: a node does not exit", shutDown, "a", map[string]string{"SHUTDOWN SAVE": "close"}},
		{"converges: a node does not answer", answer, "a", map[string]string{"CLUSTER NODES": "close"}},
		{"converges: a node does not answer", withViews((*observer).checkPlacement), "a", map[string]string{"KEYS *": "close"}},
		{"converges: a node does not answer", withViews((*observer).checkRoutes), "a", map[string]string{"READWRITE": "close"}},
		{"converges: a replica does not connect", withViews((*observer).checkReplication), "c", replication("down")},
		{"converges: a replica does not catch up", withViews((*observer).checkReplication), "every", replication("up")},
		{"restarts: a node does not start", exits, "", nil},
		{"forms: ", func(ctx context.Context, c *operator) error { return c.build(ctx) }, "", nil},
		{"operates: CLUSTER SETSLOT is refused", migrate, "", nil},
		{"operates: a manual failover does not succeed", switchOverAgain, "c", acceptsFailover},
		{"operates: a migrating slot never becomes empty", migrateEndlessly, "", nil},
		{"operates: an atomic migration does not finish", importSlot, "", nil},
		{"", slotArrives, "a", map[string]string{listLibrary: "*1\r\n" + bulk("of_b")}},
		{"operates: an atomic migration leaves the source's functions", slotArrives, "a", map[string]string{listLibrary: "*0\r\n"}},
		{"", serve(false), "every", map[string]string{write: ":1\r\n"}},
		{"serves: a slot takes no writes", serve(false), "every", map[string]string{write: "-CLUSTERDOWN\r\n"}},
		{"serves: published messages", serve(true), "every", map[string]string{write: ":1\r\n"}},
		{"placement: ", converge, "c", foreignKey},
		{"placement: ", monitor, "a", foreignKey},
		{"placement: ", converge, "a", map[string]string{"INFO KEYSPACE": bulk("db0:keys=1,expires=0\r\n")}},
		{"replicas-equal: ", read, "c", map[string]string{"GET {3560}K": bulk("1")}},
		{"replicas-equal: ", read, "c", map[string]string{"TTL {3560}K": ":5\r\n"}},
		{"serves: ", read, "a", map[string]string{"GET {3560}K": "-CLUSTERDOWN\r\n"}},
		{"replicas-equal: a replica has more keys", read, "c", map[string]string{"INFO KEYSPACE": bulk("db0:keys=2\r\n"), "others": bulk("db0:keys=1\r\n")}},
		{"", withViews((*observer).checkReports), "", nil},
		{"detects: ", withViews((*observer).checkReports), "a", map[string]string{"CLUSTER COUNT-FAILURE-REPORTS B": ":1\r\n"}},
		{"routes: CLUSTER SLOTS", withViews((*observer).checkRoutes), "a", map[string]string{"CLUSTER SLOTS": "*0\r\n"}},
		{"routes: a node serves", withViews((*observer).checkRoutes), "a", map[string]string{"GET " + workload.Tag(8192) + "ABSENT": "$-1\r\n"}},
		{"routes: a node serves", openSlot, "a", map[string]string{"GET {3560}ABSENT": "$-1\r\n"}},
		{"routes: a blocked client", wait, "a", map[string]string{"BLPOP {3560}WAITED0 0": "hang"}},
		{"state: ", state, "a", nodes("@2 ", "@2 myself,", "@4 master", "@4 master,fail")},
		{"converges: a replica leaves", deserts, "c", nodes("@6 slave a", "@6 myself,slave b")},
		{"converges: no spare replica", bereft, "all", map[string]string{"more": "d :7@8 slave a 0 0 1 connected\n"}},
		{"restarts: data changes", restored(false), "", nil},
		{"restarts: a master that was once reset", restored(true), "", nil},
		{"restarts: a node has another id", start, "a", map[string]string{"CLUSTER NODES": bulk("z :1@2 myself,master - 0 0 1 connected\n")}},
	}
	if longtest.Enabled() { // an attempt to fail over has six seconds of real time
		tests = append(tests, row{"operates: a manual failover times out", func(ctx context.Context, c *operator) error {
			c.sleep = clock.Sleep
			return switchOver(ctx, c)
		}, "c", acceptsFailover})
	}
	for _, test := range tests {
		ctx, c := scripted(t.Context(), t, test.node, test.answers)
		c.fail(ctx, test.run(ctx, c))
		if err := errors.Join(c.close(t.Context()), c.err); err != nil {
			t.Errorf("%s: %v", test.want, err)
		}
		if got := c.run.Violations; (got == nil) != (test.want == "") || got != nil && !strings.HasPrefix(got[0].Name(), test.want) {
			t.Errorf("got %v, want %q", got, test.want)
		}
	}
}
