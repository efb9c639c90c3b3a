package main

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// probe finds out what the sides of a campaign lack. Two builds are asked only once for all turns, because a young server keeps the probe
// waiting for seconds.
func (f *campaignFlags) probe(ctx context.Context, rules *gate.Gate, env campaign.Env) (_ *runner.Probed, err error) {
	if !env.OnlyNew || env.Oracle == nil {
		return rules.Probe(ctx, env.Oracle, env.Target)
	}
	hook := f.gate.TopologyHook
	if f.builds[hook] == nil {
		f.builds[hook], err = rules.ProbeBuilds(ctx, env.Oracle, env.Target)
	}
	return f.builds[hook], err
}
