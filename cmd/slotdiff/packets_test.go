//go:build linux && slow

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
)

// firstPackets has one episode, with the first unsafe case and the first leg of the tour.
const firstPackets = "run cluster/keyslot --bus-episodes 1000 --shard 1/1000"

// Redis fails the unsafe case. The search gets no time unless forty seconds are left.
func TestRestOfAGateHasThePackets(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withOtherDefaults(t, "")
	const gate, omit = firstPackets + changedBuilds, evidence.ShippedVariable + "=omit"
	run(gate+" --max-time 39s --out parts/first", 3, "fuzz bus had time for only 0 of its 1 episodes", omit)
	run(gate+" --rest-of parts/first/latest --out parts/rest", 0, "fuzz bus ran 1 episode with ", omit)
	run("merge parts --out merged", 3, "missing shards", omit)
	sum, err := evidence.ReadSummary(filepath.Join(dir, "merged", "latest"))
	if err != nil || sum.LeftOut != nil || !sum.Outcomes.Has(outcome.InheritedUnsafe) {
		t.Fatalf("%+v, %v", sum, err)
	}
	for _, c := range sum.Cases {
		if !strings.HasPrefix(c.Case, "withheld/") && c.Case != "cluster/keyslot" && c.Case != "packets/episodes" {
			t.Errorf("%s is published", c.Case)
		}
	}
}

// Only the bus sends the id that is not hexadecimal.
func TestGateFailsForACrashOnAPacket(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "FAULT=assert TRIGGER=GGGGGGGGGGGGGGGG")
	const builds = " --new --oracle cmd:./redis --target cmd:./faulty"
	run(firstPackets+builds+" --out out", 1, "assertion pubsub.c")
	saved, _ := filepath.Glob(filepath.Join(dir, "out", "latest", "cases", "packets", "target-crash*", "strict", "repro.case"))
	if len(saved) == 0 {
		t.Fatal("no case is saved")
	}
	run("replay "+saved[0]+builds, 1, "assertion pubsub.c")
}
