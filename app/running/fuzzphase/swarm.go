package fuzzphase

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
)

const (
	// swarmEpisodes is the number of swarm episodes in a gate. If one episode in a hundred shows a regression, 98 of 100 runs meet that regression.
	swarmEpisodes = 400
	// tracesPerCPU limits the episodes that run at once while the cases run too. A higher number would only need more clusters.
	tracesPerCPU = 2
	// loneTracesPerCPU replaces tracesPerCPU for a server that runs only as a single node. Such a cluster is cheap, and the bugs that both builds
	// of an unfinished server have keep many of the traces waiting for a timeout.
	loneTracesPerCPU = 6
)

var swarmFuzzer = fuzzer{name: "swarm", results: overview.SwarmResults, slowEpisode: 2 * time.Second, open: openSwarm}

func swarmEnv(p *phase) campaign.Env {
	s := p.Suite
	env := campaign.Env{
		Oracle: s.Oracle, Target: s.Target, Unrecorded: true, Baseline: s.Baseline, Clock: p.Clock,
		Server: s.Probed.Server, Hook: s.Probed.Hook, Change: p.Change, Bugs: bugs.InMemory(false).ForCampaign(),
	}
	if s.ReferenceKind() == refkind.OtherBuild {
		env.ReferenceKind, env.Reference = refkind.OtherBuild, s.Probed.Reference.Server
	}
	switch runsAlone := env.Hook == "" && env.Reference.Lacks&(feature.Admin|feature.Meet) != 0; {
	case p.followsCases():
	case runsAlone:
		env.Parallel = loneTracesPerCPU * resources.CPUs()
	default:
		env.Parallel = tracesPerCPU * resources.CPUs()
	}
	return env
}

func openSwarm(ctx, limited context.Context, p *phase, opts *campaign.Options) (series, error) {
	env, own := swarmEnv(p), swarm.Options{Describe: vocabulary.ForSwarm, Seeded: true}
	if p.AllowAdditions {
		own.AllowedFields = p.Cases.Added.Fields
	}
	engine, err := swarm.Open(ctx, env, own)
	if err != nil {
		return nil, err
	}
	if p.AllowAdditions || p.AllCases { // the cases already report each new command
		engine.AllowAdditions()
	}
	leftOut, favored := engine.LeftOut, engine.Favored
	for _, line := range leftOut {
		if strings.HasPrefix(line, clock.LeftOut) {
			p.leaveOut("fuzz swarm leaves out " + line)
		} else {
			p.Out.Note("fuzz swarm leaves out " + line)
		}
	}
	if favored != nil {
		p.Out.Note(fmt.Sprintf("fuzz swarm favors what the diff names: %.200s", strings.Join(favored, ", ")))
	}
	opts.Triage.Bugs = env.Bugs
	engine.Adjust(opts)
	return engine.Series(limited, p.Cases.Seed, p.numberAt), nil
}
