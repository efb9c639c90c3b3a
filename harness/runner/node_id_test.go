//go:build slow

package runner

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Repeats under other seeds give a node other ids, or a case that holds for one order of ids would pass its controls.
func TestRepeatsVaryTheSeed(t *testing.T) {
	t.Parallel()
	c, cfg := parseCase(t, nodeA), Config{Target: faketest.New(nil), Seed: 1, VariesSeed: true, Mode: verdict.Strict}
	for name, results := range map[string][]*verdict.Result{
		"Repeat": Repeat(t.Context(), c, cfg, 2),
		"RunAll": RunAll(t.Context(), []*scenario.Case{c, c}, cfg, 2, Events{}),
	} {
		if seeds := []uint64{results[0].Seed, results[1].Seed}; slices.Min(seeds) != 2 || slices.Max(seeds) != 3 {
			t.Errorf("%s: the seeds are %v", name, seeds)
		}
	}
}

// Both sides take a node's id from the seed, unless the case tests a first start.
func TestNodeIDComesFromTheSeed(t *testing.T) {
	t.Parallel()
	const seed = 7
	redis, id := oracletest.Redis(t), feature.NodeID(seed, "a").String()
	for _, noConf := range []bool{false, true} {
		c := parseCase(t, nodeA)
		c.Header.NoConf = noConf
		res := Run(t.Context(), c, Config{Oracle: redis, Target: redis, Seed: seed, Mode: verdict.Strict})
		if res.Verdict != verdict.Pass || len(res.Sides) != 2 {
			t.Fatalf("%s: %s", res.Verdict, res.Cause)
		}
		for role, side := range res.Sides {
			if conf := string(side.NodesConf["a"]); conf == "" || strings.HasPrefix(conf, id) == noConf {
				t.Errorf("conf: none is %t, and the nodes.conf of the %s is %q", noConf, role, conf)
			}
		}
	}
}
