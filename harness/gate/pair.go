package gate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/answer/noise"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// probePair probes both builds in the same way, and picks the recorded server whose answers are closest to the reference's. The reference's name
// and version play no part, so that a changed version string cannot change a result.
func (s *Suite) probePair(ctx context.Context) (err error) {
	if s.Probed, err = s.probeBuilds(ctx, s.Oracle, s.Target); err != nil || s.opts.Fuzzing {
		return err
	}
	s.Probed.Fields = new(noise.Fields)
	s.probeCounts(slowdown.With(ctx, s.Probed.Slowdown))
	s.Set, err = s.closestRecording(ctx)
	return err
}

// probeCounts reads the counters, such as those in INFO, of an idle node of each build, before any case. If counters cannot be compared in this
// run, it notes why.
func (s *Suite) probeCounts(ctx context.Context) {
	idle := counts.Builds{counts.Idle(ctx, s.Oracle), counts.Idle(ctx, s.Target)}
	if idle[0] == nil || idle[1] == nil {
		s.Probed.NoCounts = outcome.Unavailable
		return
	}
	s.Probed.Counts = &idle
}

// probeBuilds probes both builds. It returns what the target lacks, with the result for the reference in [runner.Probed].Reference.
func (g *Gate) probeBuilds(ctx context.Context, reference, target oracle.Driver) (ours *runner.Probed, err error) {
	const attempts = 3
	var theirs *feature.Server
	// Two nodes may fail to meet in time by chance, so a build that has failed this test while the other has passed is probed again.
	behind := func(a, b *feature.Server) bool { return (a.Lacks &^ b.Lacks &^ g.opts.Without).Has(feature.Meet) }
	for n := range attempts {
		var wg sync.WaitGroup
		var theirErr error
		again := n == 0 || behind(&ours.Server, theirs)
		if n == 0 || behind(theirs, &ours.Server) {
			feature.Forget(ctx, reference)
			wg.Go(func() { theirs, theirErr = feature.Of(ctx, reference) })
		}
		if again {
			feature.Forget(ctx, target)
			ours, err = g.probe(ctx, nil, target)
		}
		wg.Wait()
		if err != nil {
			return nil, err
		} else if theirErr != nil {
			return nil, fmt.Errorf("probing the reference: %w", theirErr)
		}
	}
	refused := theirs.Lacks & feature.Commands &^ g.opts.Without // the cases compare how each build refuses these commands
	ours.Lacks, theirs.Lacks = ours.Lacks&^refused, theirs.Lacks&^refused
	theirs.Without(g.opts.Without, feature.Unwanted)
	// If one of the harness's own queries crashes the reference, the harness sends it to neither build, or it would end every case. A case that sends
	// that query itself still shows the crash.
	ours.Fatal, ours.Missing, theirs.Missing = theirs.Fatal, ours.Missing|theirs.Fatal, theirs.Missing|theirs.Fatal
	ours.Reference, ours.Slowdown = &runner.Probed{Server: *theirs}, max(ours.Slowdown, theirs.Slowdown)
	return ours, nil
}

// telltale names a quick case that every recorded server answers differently, so its answers show which one a live server resembles.
const telltale = "admin/bumpepoch_is_saved_and_told_at_once"

// closestRecording returns the answers of the recorded server that the reference resembles most. nil stands for the answers in the case files. The
// recorded answers decide no verdict: they only tell a wait which answer ends it.
func (s *Suite) closestRecording(ctx context.Context) (*witness.Set, error) {
	sets, err := witness.All()
	if err != nil || s.Probed.Reference.Lacks.Has(feature.Bus) {
		return nil, err
	}
	list, _, err := catalog.Select([]string{telltale}, scenario.MixesListed)
	if err != nil {
		return nil, err
	}
	c := list[0]
	res := runner.Run(ctx, c, runner.Config{Oracle: s.Oracle, Probed: s.Probed, ReferenceKind: refkind.OtherBuild, Mode: verdict.Strict, SkipEnd: true})
	return slices.MinFunc(append(witness.References{nil}, sets...), func(a, b *witness.Set) int {
		return cmp.Compare(a.Distance(c, res), b.Distance(c, res))
	}), nil
}
