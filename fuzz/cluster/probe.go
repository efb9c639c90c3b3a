package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file finds out what the servers support.

// validate says why the servers cannot run a schedule, or returns nil.
func (e *Engine) validate(s *sim.Schedule) error {
	switch {
	case plan.Upgrades(s) && !e.opts.Plan.Upgrade:
		return errors.New("the schedule is a rolling upgrade: name the old version with --upgrade-from")
	case !e.canMove(s) && e.target.New.CanMove():
		return errors.New("the schedule gives nodes new IP addresses, which needs " + needsOfIPs)
	case !e.canMove(s):
		return errors.New("the schedule gives nodes new addresses, which needs Redis's bus, nodes.conf and MEET, and servers that run as processes")
	}
	return plan.Validate(s, e.opts.Plan.Faults)
}

const needsOfIPs = "the cluster-announce-* directives and bind-source-addr on every server, and all of 127.0.0.0/8"

// canMove reports whether the target's nodes can change their addresses, if the schedule says that they do. If the nodes have IP addresses of their
// own, a cluster forms only when its links pass through slotdiff's own network, so every server must be able to announce an address.
func (e *Engine) canMove(s *sim.Schedule) bool {
	if plan.ChangesIPs(&s.Setup) && slices.ContainsFunc(e.servers(), func(s *live.Server) bool { return !s.CanAnnounce() }) {
		return false
	}
	return plan.Addresses(&s.Setup) == "" || e.target.New.CanMove()
}

func (e *Engine) probeBoth(ctx context.Context, env campaign.Env) error {
	e.reference = bugs.Detect(env.Oracle.Identity())
	e.control = e.opts.Old == nil && e.referenceKind == refkind.Trusted && env.Target.Identity().String() == env.Oracle.Identity().String()
	judge, err := e.probe(ctx, env.Oracle, nil)
	if err != nil {
		return err
	}
	e.oracle, e.target = live.Side{Old: judge, New: judge, Reference: true}, live.Side{Old: judge, New: judge}
	e.probeSpacing(ctx, env, env.Oracle)
	e.lost = nil // the target need not support what the reference cannot do
	if env.Target == env.Oracle {
		return nil
	}
	if e.target.New, err = e.probe(ctx, env.Target, &env.Server); err != nil {
		return err
	}
	own, err := feature.Of(ctx, env.Target)
	if err != nil {
		return err
	}
	e.target.New.Lacks |= own.Lacks & judge.Lacks // env leaves out what both sides lack
	e.target.Old = e.target.New
	return nil
}

func (e *Engine) probeAlone(ctx context.Context, env campaign.Env) (err error) {
	if e.target.New, err = e.probe(ctx, env.Target, &env.Server); err != nil {
		return err
	}
	e.target.Old, e.lost = e.target.New, nil // no reference says what the target should support
	if !e.target.Lacks().Has(feature.Bus) {
		e.probeSpacing(ctx, env, env.Target)
	}
	return nil
}

func (e *Engine) probeOld(ctx context.Context) (err error) {
	if e.target.Old, err = e.probe(ctx, e.register.Reference.Watch(e.opts.Old), nil); err != nil {
		return err
	}
	if e.opts.Plan.Faults.Has(plan.AtomicMigrate) && !e.target.Old.MigratesLike(e.target.New) {
		e.LeftOut = append(e.LeftOut, fmt.Sprintf("%s faults: the old and the new version migrate slots with different protocols", plan.AtomicMigrate))
		e.opts.Plan.Faults &^= plan.AtomicMigrate
	}
	return nil
}

// probe finds out what a server supports, and removes from the plan the faults that cannot be injected into that server. found has the server's
// features if they are already known, and is otherwise nil.
func (e *Engine) probe(ctx context.Context, d oracle.Driver, found *feature.Server) (s *live.Server, err error) {
	if found == nil {
		if found, err = feature.Of(ctx, d); err != nil {
			return nil, fmt.Errorf("probing %s: %w", d.Identity().Short(), err)
		}
	}
	if s, err = live.Probe(ctx, d, *found, feature.HookOf(ctx, d)); err != nil {
		return nil, err
	}
	e.without |= s.Lacks
	why := s.Unsupported()
	for _, faults := range slices.Sorted(maps.Keys(why)) {
		if lost := faults & e.opts.Plan.Faults; lost != 0 {
			e.LeftOut = append(e.LeftOut, fmt.Sprintf("%s faults for %s: %s", lost, d.Identity().Short(), why[faults]))
			e.opts.Plan.Faults &^= lost
			if s.Wants()&lost.Features() == 0 { // otherwise the missing feature is reported instead
				e.lost = append(e.lost, campaign.Lack{Cause: fmt.Sprintf("%s %s faults", verdict.Lacks, lost), Evidence: why[faults]})
			}
		}
	}
	return s, nil
}
