package plan

import (
	"slices"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func parseCase(t *testing.T, steps string) *verb.Case {
	t.Helper()
	return verb.Parse(casetest.Parse(t, "test/case.case", casetest.RedirectHeader+"\n"+steps))
}

var parsedCases = sync.OnceValues(func() (map[string]*verb.Case, error) {
	all, err := scenario.Load(cases.FS)
	byName := map[string]*verb.Case{}
	for _, c := range all {
		byName[c.Name()] = verb.Parse(c)
	}
	return byName, err
})

// builtInCases returns the cases by name. The tests share them.
func builtInCases(t *testing.T) map[string]*verb.Case {
	t.Helper()
	byName, err := parsedCases()
	if err != nil {
		t.Fatal(err)
	}
	return byName
}

func TestChoose(t *testing.T) {
	const ownBus = feature.Bus | feature.NodesConf | feature.Debug
	const fixed = ownBus | feature.Admin
	all := builtInCases(t)
	for _, tc := range []struct {
		name    string
		server  feature.Server
		hook    bool
		way     Method
		missing feature.Set
	}{
		{"redirect/moved_slot_numbers", feature.Server{}, true, AsWritten, 0},
		{"redirect/moved_slot_numbers", feature.Server{Lacks: feature.NodesConf}, false, AsWritten, 0},
		{"redirect/moved_slot_numbers", feature.Server{Lacks: ownBus}, false, WithCommands, 0},
		{"redirect/moved_slot_numbers", feature.Server{Lacks: fixed}, true, WithHook, 0},
		{"redirect/moved_slot_numbers", feature.Server{Lacks: fixed, StartsFull: true}, false, AsWritten, feature.Admin},
		{"blocked/blpop_when_the_slot_is_claimed", feature.Server{Lacks: ownBus}, false, WithCommands, 0},
		{"redirect/eval_declared_keys", feature.Server{Lacks: ownBus | feature.Scripts}, false, WithCommands, feature.Scripts},
		{"redirect/expired_key_is_absent", feature.Server{Lacks: ownBus}, false, WithCommands, feature.Debug},
		// These cases test a packet, an ignored claim, and a file.
		{"redirect/moved_after_claim", feature.Server{Lacks: ownBus}, true, AsWritten, feature.Bus},
		{"redirect/importing_slot_ignores_claims", feature.Server{Lacks: ownBus}, true, AsWritten, feature.Bus},
		{"topology/slots_of_a_node_without_address", feature.Server{Lacks: ownBus}, true, AsWritten, feature.NodesConf},
		// A tuning directive may be left out unless an answer shows it.
		{"mode/acl_user_keeps_modes", feature.Server{Lacks: feature.RedisConf}, false, AsWritten, 0},
		{"state/replica_has_no_writable_delay", feature.Server{Lacks: feature.RedisConf}, false, AsWritten, feature.RedisConf},
		// A hook must not replace the command that a case tests.
		{"cluster/addslotsrange", feature.Server{Lacks: fixed}, true, AsWritten, feature.Admin},
		// A server with one fixed topology.
		{"data/geo", feature.Server{Lacks: fixed, StartsFull: true}, false, AsStarted, 0},
		{"data/geo", feature.Server{Lacks: fixed}, false, AsWritten, feature.Admin},
		{"cluster/keyslot", feature.Server{Lacks: fixed, StartsFull: true}, false, AsWritten, 0},
		{"cluster/info_of_a_fresh_node", feature.Server{Lacks: fixed, StartsFull: true}, false, AsWritten, feature.Admin},
	} {
		c := all[tc.name]
		if way, missing := New(c).Choose(tc.server, tc.hook, true); way != tc.way || missing != tc.missing {
			t.Errorf("%s without %s, hook %v: way %d, missing %q; want way %d, missing %q", tc.name, tc.server.Lacks, tc.hook, way, missing, tc.way, tc.missing)
		}
	}
}

// What client libraries send is in the routing profile, and reaches each shape of server that it applies to.
func TestClientCasesReachEveryShape(t *testing.T) {
	const ownBus = feature.Bus | feature.NodesConf | feature.Debug
	all := builtInCases(t)
	for server, names := range map[*feature.Server][]string{
		{Lacks: ownBus | feature.Admin | feature.Meet | feature.RedisConf, StartsFull: true}: {
			"client/connects_in_resp2", "client/connects_in_resp3", "client/library_names_itself", "client/table_of_commands",
			"client/unknown_offer_is_refused",
			"client/keys_that_move", "client/script_is_sent_after_noscript", "client/cached_read", "client/scan_follows_its_cursor",
			"topology/check_of_one_full_node", "topology/map_of_one_full_node_in_resp3",
		},
		{Lacks: ownBus}: {
			"client/cached_read_follows_ask", "topology/promotion_as_clients_see_it", "topology/dead_master_returns_as_a_replica",
			"topology/dead_peer_is_disconnected", "topology/live_replica_is_connected",
		},
	} {
		for _, name := range names {
			p := New(all[name])
			if _, missing := p.Choose(*server, false, true); missing != 0 || p.Profile() != profile.Routing {
				t.Errorf("%s is in %s, and misses %q on a server without %s", name, p.Profile(), missing, server.Lacks)
			}
		}
	}
}

func TestDeclaredTopology(t *testing.T) {
	c := parseCase(t, `puppet p role=master slots=8192-16383 configEpoch=2
----
ok

node a
5555555555555555555555555555555555555555 :0@0 myself,master - 0 0 4 connected 0-8191
$p.id $p.addr@$p.cport master - 0 0 2 connected 8192-16383
----
ok

wait a within=5s
CLUSTER INFO | cluster_state
----
cluster_state:ok

a GET foo
----
-MOVED 12182 $p.addr

a CLUSTER SETSLOT 5 NODE $p.id
----
+OK

p send PING slots=0-16383 configEpoch=7
----
ok

a GET hello
----
-MOVED 866 $p.addr
`)
	p := New(c)
	var topologies []string
	var setup []bool
	for _, st := range c.Steps[1:] {
		topologies, setup = append(topologies, p.steps[st].After.Summary()), append(setup, p.steps[st].Setup)
	}
	const halves = "a=0-8191 p=8192-16383"
	if want := []string{halves, halves, halves, "a=0-4,6-8191 p=5,8192-16383", "a->p p=0-16383", "a->p p=0-16383"}; !slices.Equal(topologies, want) {
		t.Errorf("topologies %q, want %q", topologies, want)
	}
	if want := []bool{true, true, false, true, false, false}; !slices.Equal(setup, want) {
		t.Errorf("set-up steps %v, want %v", setup, want)
	}
	if !p.Portable || !p.hookable {
		t.Errorf("portable %v, hookable %v; want both", p.Portable, p.hookable)
	}
}

func TestProfiles(t *testing.T) {
	all := builtInCases(t)
	for name, want := range map[string]string{
		"redirect/ask_while_migrating": profile.Routing, "keys/counted_keys": profile.Routing, "data/geo": profile.Server,
		"regress/sort_scores": profile.Server, "dump/restore_options": profile.Migration, "repl/wait": profile.Failover,
		"redirect/moved_after_claim": profile.Bus,
	} {
		if got := New(all[name]).Profile(); got != want {
			t.Errorf("%s is in %s, want %s", name, got, want)
		}
	}
	ownBus := feature.Server{Lacks: feature.Bus | feature.NodesConf | feature.Debug}
	for name, c := range all {
		p := New(c)
		if _, missing := p.Choose(ownBus, false, true); p.Profile() == profile.Routing && missing != 0 {
			t.Errorf("%s is in routing, but needs %s", name, missing)
		}
	}
}

func TestEveryScenarioHasATopic(t *testing.T) {
	for _, s := range contract.Scenarios() {
		if _, has := topics[s.ID]; !has {
			t.Errorf("scenario %s has no row in topics", s.ID)
		}
	}
}

// What a step does decides, and not the words that its values happen to have.
func TestValuesDoNotChangeThePlan(t *testing.T) {
	const peer = "puppet p role=master auto=pong\n----\nok\n\nnode a\n----\nok\n\n"
	for step, portable := range map[string]bool{
		"a CLUSTER LINKS":                   false,
		"snapshot a links":                  false,
		"a CLUSTER INFO | cluster_my_epoch": false,
		"wait a within=1s\nCLUSTER INFO | cluster_stats_messages_sent": false,
		"a CLUSTER INFO | cluster_my_epoch cluster_state":              true,
		"a GET links":                   true,
		`a SET note "CLUSTER FAILOVER"`: true,
	} {
		if got := New(parseCase(t, peer+step+"\n----\nx\n")).Portable; got != portable {
			t.Errorf("%s: portable is %v", step, got)
		}
	}
}

// A server that is already running gets no step that overwrites its user's files, or after which it cannot be reset.
func TestLastingStepsNeedANewServer(t *testing.T) {
	for command, want := range map[string]bool{
		"CONFIG REWRITE": true, "send acl save": true, "ACL SETUSER default -@admin": true, "ACL SETUSER default on -acl|setuser": true,
		"ACL SETUSER default -blpop": false, "ACL SETUSER guest -@all": false, "COMMAND GETKEYS CONFIG REWRITE": false,
	} {
		needs, err := Capabilities(parseCase(t, "node a\n----\nok\n\na "+command+"\n----\n+OK\n"))
		if err != nil || needs.Has(oracle.CapFresh) != want {
			t.Errorf("%s needs %s: %v", command, needs, err)
		}
	}
}
