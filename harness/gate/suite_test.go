package gate

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// A case that waits for a minute of a live server's clock is skipped only under SkipSlow.
func TestSkipSlow(t *testing.T) {
	const slow = "timing/forget_lasts_a_minute"
	list, _, err := catalog.Select([]string{slow, "redirect/moved_after_claim"}, scenario.MixesListed)
	if err != nil || len(list) != 2 {
		t.Fatal(len(list), err)
	}
	g, err := New(Options{})
	if err != nil {
		t.Fatal(err)
	}
	g.Baseline.Bind(oracle.Identity{}, verdict.Strict)
	live, recorded := &Suite{Gate: g, Sides: &Sides{Oracle: struct{ oracle.Driver }{}}}, &Suite{Gate: g, Sides: &Sides{}}
	for _, c := range list {
		if why, reason := live.config(Run{SkipSlow: true}).Beyond(c); (why != "" && reason == outcome.TooSlow) != (c.Name() == slow) {
			t.Errorf("%s under SkipSlow: %q, %s", c.Name(), why, reason)
		}
		if why, _ := live.config(Run{}).Beyond(c); why != "" {
			t.Errorf("%s without SkipSlow: %s", c.Name(), why)
		}
		if why, _ := recorded.config(Run{SkipSlow: true}).Beyond(c); why != "" {
			t.Errorf("%s against the recording: %s", c.Name(), why)
		}
	}
}

// A run says so if its baseline keeps the final snapshots from being compared.
func TestLeftOutSnapshots(t *testing.T) {
	for _, baselines := range [][]string{nil, {"valkey-9.1"}} {
		g, err := New(Options{Baselines: baselines})
		if err != nil {
			t.Fatal(err)
		}
		g.Baseline.Bind(oracle.Identity{}, verdict.Strict)
		live := &Suite{Gate: g, Sides: &Sides{Oracle: struct{ oracle.Driver }{}}}
		if note := live.leftOut(); (note != nil) != (baselines != nil) {
			t.Errorf("with the baselines %q: %q", baselines, note)
		}
	}
}
