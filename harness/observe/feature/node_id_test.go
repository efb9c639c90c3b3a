package feature

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestNodeIDs(t *testing.T) {
	const seeds = 200
	seen, ascending := map[bus.ID]bool{}, 0
	for seed := range uint64(seeds) {
		a, b := NodeID(seed, "a"), NodeID(seed, "b")
		seen[a], seen[b] = true, true
		if a.String() < b.String() {
			ascending++
		}
		if a.String() <= strings.Repeat("3", bus.IDLen) || a.String() >= "f" {
			t.Errorf("seed %d: %s is not in the middle", seed, a)
		}
	}
	if len(seen) != 2*seeds || ascending < seeds/3 || ascending > seeds*2/3 {
		t.Errorf("%d seeds give %d ids, and %d put a before b", seeds, len(seen), ascending)
	}
}

func TestWhichNodesGetAnID(t *testing.T) {
	id := NodeID(1, "a")
	with := func(name, value string) oracle.NodeSpec {
		return oracle.NodeSpec{Directives: [][2]string{{name, value}}}
	}
	for name, tc := range map[string]struct {
		server           Server
		spec             oracle.NodeSpec
		noFiles          bool
		hasID, isInShard bool
	}{
		"a new node":            {hasID: true, isInShard: true},
		"an older format":       {server: Server{NoShardIDs: true}, hasID: true},
		"the usual file name":   {spec: with("cluster-config-file", "nodes.conf"), hasID: true, isInShard: true},
		"another file name":     {spec: with("cluster-config-file", "other.conf")},
		"no cluster":            {spec: with("cluster-enabled", "no")},
		"the case's own file":   {spec: oracle.NodeSpec{Files: map[string][]byte{confName: {}}}},
		"an earlier node":       {spec: oracle.NodeSpec{Inherit: "dir"}},
		"it reads no file":      {server: Server{Lacks: NodesConf}},
		"the probe cannot tell": {server: Server{Untried: NodesConf}},
		"it starts with slots":  {server: Server{StartsFull: true}},
		"no directory":          {noFiles: true},
	} {
		d := faketest.New(nil)
		d.Caps = oracle.AllCapabilities
		if tc.noFiles {
			d.Caps &^= oracle.CapFiles
		}
		conf := tc.server.WithID(d, tc.spec, id).IDConf
		lines := client.NodeLines(conf)
		if hasID := len(lines) == 1 && lines[0].ID == id.String(); hasID != tc.hasID || hasID != (conf != "") || hasShardIDs(conf) != tc.isInShard {
			t.Errorf("%s: %q", name, conf)
		}
	}
}
