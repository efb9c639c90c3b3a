package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// Episodes mostly wait for their servers' timers, so each processor gets tracesPerCPU. filesPerTrace includes the clusters that wait.
const (
	tracesPerCPU  = 4
	filesPerTrace = 150
)

// Unsuited says why the engine cannot run on a driver's servers, or returns nil. d may be nil.
func Unsuited(d oracle.Driver) error {
	if d != nil && !d.Capabilities().Has(oracle.CapMany|oracle.CapFresh|oracle.CapKill|oracle.CapRestart) {
		return campaign.UnsuitedError(d.Identity().Short() + ": slotdiff must start and kill the nodes itself; name a cmd:, process: or container: server")
	}
	return nil
}

// start finds out what the servers allow. Its clusters last until ctx ends or the engine is closed.
func start(ctx context.Context, env campaign.Env, opts derived) (*Engine, error) {
	opts.Target.Prepare(ctx)
	target := drive.NewPool(ctx, opts.Target, opts.Reference)
	e := newEngine(env, opts, target)
	e.findsLeaks, target.Input = opts.Target.Driver.Identity().FindsLeaks, e.inputOf
	if opts.Reference != nil {
		opts.Reference.Prepare(ctx)
		reference := drive.NewPool(ctx, opts.Reference, nil)
		e.reference, reference.Input = reference, e.inputOf
		e.gains = gainsOf(opts.Target, opts.Reference)
		e.gains.Fields = opts.AllowedFields
		if e.mayMix() {
			e.formats = drive.ProbeFormats(ctx, opts.Target, opts.Reference)
		}
	}
	if opts.Trace != nil {
		if !e.formats.Allow(opts.Trace, opts.Target) {
			return nil, errors.Join(fmt.Errorf("the trace has a line \"reference\", but these builds cannot run %v", e.formats), e.Close())
		}
		e.LeftOut = opts.Target.LeftOut(opts.Trace)
		if err := e.chooseClockOfSaved(ctx); err != nil {
			return nil, errors.Join(err, e.Close())
		}
		e.probeReload(ctx, opts.Trace)
		return e, nil
	}
	clocks, err := e.chooseClocks(ctx)
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	offer := draw.Offer{Target: opts.Target, Clocks: clocks, Seeded: opts.Seeded, Compared: e.comparesAnswers()}
	if e.referenceKind() == refkind.OtherBuild {
		offer.Reference = opts.Reference
		if opts.Reference.Unblocks && !opts.Target.Unblocks {
			e.lacks = append(e.lacks, campaign.Lack{Cause: verdict.Lacks + " CLIENT UNBLOCK", Evidence: "only the reference answers it"})
		}
	}
	refused := e.probeStarts(ctx, &offer)
	shapes, err := e.probeShapes(ctx, target, &offer)
	offer.Shapes = shapes
	if e.menu = draw.NewMenu(offer); err == nil && !e.menu.HasData() {
		err = campaign.UnsuitedError("the target lists no command that works on keys")
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	if refused != nil {
		e.LeftOut = append(e.LeftOut, "what a server does not start with: "+strings.Join(refused, ", "))
	}
	if mixed := e.formats.String(); mixed != "" {
		e.LeftOut = append(e.LeftOut, mixed)
	}
	e.LeftOut = append(e.LeftOut, e.menu.LeftOut...)
	e.Favored = e.menu.Favor(env.Change)
	return e, nil
}

func (e *Engine) referenceKind() refkind.Kind {
	if e.reference == nil {
		return refkind.None
	}
	return e.env.ReferenceKind.ForFuzzer(true)
}

// mayMix reports whether the engine may run a cluster of both builds.
func (e *Engine) mayMix() bool {
	if t := e.opts.Trace; t != nil {
		return t.Reference != nil
	}
	return e.referenceKind() == refkind.OtherBuild
}

func newEngine(env campaign.Env, opts derived, target runner) *Engine {
	e := &Engine{opts: opts, env: env, target: target, traits: newTraits(opts.Target.Catalog), register: register.Of(env.Oracle, env.Target)}
	e.Parallel = cmp.Or(env.Parallel, max(1, min(tracesPerCPU*resources.CPUs(), resources.Files()/filesPerTrace)))
	return e
}

// probeStarts adds the startup options that the target accepts to offer, and returns the refused ones. An option that only the target of two builds
// refuses is in the register, and so becomes a finding.
func (e *Engine) probeStarts(ctx context.Context, offer *draw.Offer) (refused []string) {
	for _, directives := range draw.Starts(offer.Target) {
		if offer.Target.StartsWith(ctx, directives...) {
			offer.Starts = append(offer.Starts, directives)
		} else {
			refused = append(refused, directives[0][0])
		}
	}
	if transport.In(ctx) != nil { // every cluster has TLS
		return refused
	}
	target, reference := whyNoTLS(ctx, offer.Target), whyNoTLS(ctx, e.opts.Reference)
	if offer.TLS = target == "" && reference == ""; !offer.TLS {
		refused = append(refused, "TLS")
	}
	if e.referenceKind() == refkind.OtherBuild && reference == "" && target == feature.RefusesTLS { // the register has a crash
		e.lacks = append(e.lacks, campaign.Lack{Cause: verdict.Lacks + " TLS", Evidence: target})
	}
	return refused
}

// whyNoTLS says why a server cannot use TLS. It is empty if the server can, or if s is nil.
func whyNoTLS(ctx context.Context, s *drive.Server) string {
	switch {
	case s == nil:
		return ""
	case s.Lacks.Has(feature.TLS) || s.Hook != "":
		return "it is left out"
	case s.Directives["tls-port"].Default == "":
		return feature.RefusesTLS
	}
	return feature.ProbeTLS(ctx, s.Driver)
}

// probeShapes returns the clusters that form. It also finds out which checks they pass while they are quiet.
func (e *Engine) probeShapes(ctx context.Context, target *drive.Pool, offer *draw.Offer) (shapes [][]trace.Role, _ error) {
	s, _ := e.decider()
	start := offer.Usual()
	wanted := slices.Clone(trace.Shapes)
	if why := cluster.Unsuited(s.Driver, s.Server, s.Hook); why != nil {
		wanted, e.LeftOut = wanted[:1], append(e.LeftOut, "all nodes but one: "+why.Error())
	} else if s.Lacks.Has(feature.Replication) && !(s.Managed() && s.Evidence[feature.Replication] != feature.Unwanted) { // it may have its own kind
		wanted = slices.DeleteFunc(wanted, func(shape []trace.Role) bool { return slices.Contains(shape, trace.Replica) })
		e.LeftOut = append(e.LeftOut, "replicas, because the server lacks "+feature.Replication.Title())
	}
	if offer.Clocks == draw.OnlyReal { // the clusters of the first episodes form meanwhile
		small, large := draw.UsualShapes(wanted)
		target.Warm(trace.Setup{Nodes: small, Start: start}, e.Parallel/2)
		target.Warm(trace.Setup{Nodes: large, Start: start}, e.Parallel/4)
	}
	var plain []*quiet
	for _, shape := range wanted {
		plain = append(plain, e.quietWith("", trace.Setup{Nodes: shape, Start: start}))
	}
	e.runQuiet(ctx, slices.Concat(plain, e.quietOperations(offer, wanted))...)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	for i, q := range plain {
		why := q.unformed()
		if why == nil {
			shapes = append(shapes, wanted[i])
			continue
		}
		what := fmt.Sprintf("clusters of %v", wanted[i])
		if e.LeftOut = append(e.LeftOut, what+": "+why.Error()); e.referenceKind() != refkind.OtherBuild && q.result.Refusal == "" {
			e.lacks = append(e.lacks, campaign.Lack{Cause: verdict.Lacks + " " + what, Evidence: why.Error()})
		}
	}
	if shapes == nil {
		return nil, campaign.UnsuitedError("not even one node serves keys (" + plain[0].unformed().Error() + "); see slotdiff doctor")
	}
	return shapes, nil
}
