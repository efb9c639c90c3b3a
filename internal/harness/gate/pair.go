package gate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/checks"
	"github.com/slotdiff/slotdiff/internal/harness/counts"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/noise"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// probePair probes two builds alike, and lets the reference's answers choose the recording. Its name and version play no part.
func (s *Suite) probePair(ctx context.Context) (err error) {
	if s.Probed, err = s.Probe(ctx, nil, s.Target); err != nil {
		return err
	}
	theirs, err := feature.Probe(ctx, s.Oracle, s.firstTopology(ctx))
	if err != nil {
		return fmt.Errorf("probing the reference: %w", err)
	}
	refused := theirs.Lacks & feature.Commands &^ s.opts.Without // the cases compare how it refuses them
	s.Probed.Lacks, theirs.Lacks = s.Probed.Lacks&^refused, theirs.Lacks&^refused
	theirs.Without(s.opts.Without, "left out with --without")
	s.Probed.Reference = &runner.Probed{Server: *theirs}
	if !s.Baseline.Predates().Has(checks.Fields) {
		s.Probed.Fields = new(noise.Fields)
	}
	s.Probed.Slowdown = max(s.Probed.Slowdown, theirs.Slowdown)
	s.probeCounts(slowdown.With(ctx, s.Probed.Slowdown))
	s.Set, err = s.closestRecording(ctx)
	return err
}

// probeCounts reads the counters of both builds before any case, or notes why they are not compared.
func (s *Suite) probeCounts(ctx context.Context) {
	if s.Baseline.Predates().Has(checks.Counts) {
		s.Probed.NoCounts = outcome.OldBaseline
		return
	}
	idle := counts.Builds{counts.Idle(ctx, s.Oracle), counts.Idle(ctx, s.Target)}
	if idle[0] == nil || idle[1] == nil {
		s.Probed.NoCounts = outcome.Unavailable
		return
	}
	s.Probed.Counts = &idle
}

// telltale is a quick case that no two recorded servers answer alike.
const telltale = "admin/bumpepoch_is_saved_and_told_at_once"

// closestRecording returns the answers of the recorded server that the reference resembles most, or nil for those in the cases. They only
// let a wait end as soon as it did on that server.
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
	res := runner.Run(ctx, c, runner.Config{Oracle: s.Oracle, Probed: s.Probed, OnlyNew: true, Mode: runner.Strict, SkipEnd: true})
	return slices.MinFunc(append(witness.References{nil}, sets...), func(a, b *witness.Set) int {
		return cmp.Compare(a.Distance(c, res), b.Distance(c, res))
	}), nil
}
