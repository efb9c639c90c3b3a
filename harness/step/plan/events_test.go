package plan

import (
	"maps"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// The list is complete: a released case that began to run with a hook could turn a gate red.
func TestTopologiesAfterEvents(t *testing.T) {
	fixed := feature.Server{Lacks: feature.Bus | feature.NodesConf | feature.Admin | feature.Meet | feature.Failover}
	got := map[string][]string{}
	for name, c := range builtInCases(t) {
		p := New(c)
		if method, missing := p.Choose(fixed, true, true); !p.HasEvents || method != WithHook || missing != 0 {
			continue
		}
		got[name] = nil
		for _, st := range c.Steps {
			if running := p.Of(st).Running; running != nil {
				got[name] = append(got[name], running.Summary())
			}
		}
	}
	want := map[string][]string{
		"topology/dead_peer_keeps_its_slots":            {"a=0-8191 b=8192-16383"},
		"topology/dead_master_returns_as_a_replica":     {"b=0-16383", "a->b b=0-16383"},
		"topology/restarted_node_remembers_the_cluster": nil,
		"topology/second_replica_follows_a_promotion":   {"b=0-16383 c->b", "a->b b=0-16383 c->b"},
		"topology/promotion_as_clients_see_it":          {"a->b b=0-16383"},
	}
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the hook gets %q, want %q", got, want)
	}
}
