package gate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// probe finds out which features the target lacks, for [runner.Config.Probed]. reference is nil if it is not to be probed, as with a recording.
func (g *Gate) probe(ctx context.Context, reference, target oracle.Driver) (*runner.Probed, error) {
	server, err := feature.Of(ctx, target)
	if err != nil {
		return nil, fmt.Errorf("probing the target: %w", err)
	}
	if g.Baseline.Set != nil {
		for f := range (feature.All &^ (server.Lacks | server.Untried | g.opts.Without)).Each() {
			g.Baseline.Disprove(causekey.Lacking(f.Title()))
		}
	}
	if server.Lacks != 0 && reference != nil {
		// A command that both sides lack does not count as missing: the cases compare how each refuses it.
		theirs, err := feature.Of(ctx, reference)
		if err != nil {
			return nil, fmt.Errorf("probing the reference: %w", err)
		}
		server.Lacks &^= theirs.Lacks & feature.Commands
	}
	server.Without(g.opts.Without, feature.Unwanted)
	gating := len(g.opts.Baselines) > 0 && !g.opts.Update && g.opts.Without == 0
	return &runner.Probed{Server: *server, Hook: g.opts.TopologyHook, Accept: g.Baseline.AcceptCause, TryAnyway: gating}, nil
}

// ProbeError is the error of [Gate.Open] if both sides could be opened, but the probe of the target failed.
type ProbeError struct{ error }

func (e ProbeError) Unwrap() error { return e.error }

// probeTLS notes whether each side has TLS. A trusted reference without TLS is an error, because the cases could not be compared. One of two builds
// may lack TLS.
func (s *Suite) probeTLS(ctx context.Context) error {
	if s.Oracle != nil {
		if why := feature.ProbeTLS(ctx, s.Oracle); why != "" && s.Probed != nil && s.Probed.Reference != nil {
			s.Probed.Reference.Without(feature.TLS, why)
		} else if why != "" {
			id := s.Oracle.Identity()
			err := fmt.Errorf("%s cannot serve the TLS that the cases need: %s; %s, or use --oracle recorded",
				id.Short(), why, cmp.Or(provision.WhyNoTLS(id), "name a build with TLS"))
			return &FlagError{Flag: "--oracle", Err: err}
		}
	}
	if s.Probed == nil {
		return nil
	}
	if why := feature.ProbeTLS(ctx, s.Target); why != "" {
		s.Probed.Without(feature.TLS, why)
	} else if s.Baseline.Set != nil && !s.opts.Without.Has(feature.TLS) {
		s.Baseline.Disprove(causekey.Lacking(feature.TLS.Title()))
	}
	return nil
}

// needsPair reports whether the probe must test that two nodes can meet. It must if the answer decides whether a selected case runs, or how that case
// is set up. See [feature.Sides].NeedsPair.
func (g *Gate) needsPair(has feature.Server, d oracle.Driver) bool {
	has.Lacks |= g.opts.Without
	lacks, hook := has, g.opts.TopologyHook != ""
	lacks.Lacks |= feature.OfPair
	return g.opts.ProbeFor == nil || slices.ContainsFunc(g.opts.ProbeFor, func(c *scenario.Case) bool {
		demand := runner.DemandOf(c)
		return demand.Blocking(has, hook, d) != demand.Blocking(lacks, hook, d) || demand.AsWritten(has, hook, d) != demand.AsWritten(lacks, hook, d)
	})
}
