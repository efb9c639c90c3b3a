// Package swarm (not meant for import) opens the engine of `slotdiff fuzz swarm`, and turns its findings into the results of a run. An episode
// runs one trace on a cluster of the target, which is checked against itself. With two builds, their answers are compared too.
//
// The packages below it draw traces (draw), run them (drive, virtual), read what they have reached (reach), reduce them (engine) and present them
// (show).
//
// Invariant: the engine only reports failures and differences; triage decides whether they count.
package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/engine"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// Server describes a build by the commands and directives that it lists.
type Server = drive.Description

// Directive is a setting of a [Server].
type Directive = drive.Directive

// Engine runs the episodes.
type Engine interface {
	campaign.Engine
	// Adjust fits the engine and the options of its campaign to each other. flags name the servers in a replay command.
	Adjust(opts *campaign.Options, flags ...string)
	// Scope has a line for each kind of input that the servers do not allow, and the names that the change under test favors.
	Scope() (leftOut, favored []string)
	// Series returns the episodes of a gate's seed, starting with episode number first.
	Series(gate context.Context, seed, first uint64) *engine.Series
}

// Options say what an engine runs.
type Options struct {
	// Describe asks each server for its commands and directives.
	Describe func(context.Context, ...oracle.Driver) []*Server
	// File, if not empty, has the trace that every episode runs.
	File string
	// Seeded makes each trace follow from its seed alone. Otherwise it is biased toward coverage that earlier traces have not reached.
	Seeded bool
	// AllowedFields lists fields that are new in the target and do not count as changed answers.
	AllowedFields []string
}

// Open probes the servers of env. The engine's clusters last until ctx ends or it is closed.
func Open(ctx context.Context, env campaign.Env, o Options) (_ Engine, err error) {
	opts := engine.Options{Seeded: o.Seeded, AllowedFields: o.AllowedFields}
	if o.File != "" {
		if opts.Trace, err = trace.Read(o.File); err != nil {
			return nil, err
		}
		if err := opts.Trace.StaysLocal(loopback.In(ctx)); err != nil {
			return nil, fmt.Errorf("%s: %w", o.File, err)
		}
	}
	if err := cmp.Or(engine.Unsuited(env.Target), engine.Unsuited(env.Oracle)); err != nil {
		return nil, err
	}
	drivers := slices.DeleteFunc([]oracle.Driver{env.Target, env.Oracle}, func(d oracle.Driver) bool { return d == nil })
	var servers []*drive.Server
	for _, described := range o.Describe(ctx, drivers...) {
		s := drive.NewServer(described)
		servers = append(servers, s)
		found, err := feature.Of(ctx, s.Driver)
		if err != nil {
			return nil, err
		}
		if s.Driver == env.Target {
			s.Server = env.Server
		} else {
			s.Server = env.Reference
		}
		s.Lacks |= found.Lacks & feature.Commands // env leaves out what both sides lack
		s.Hook = feature.HookOf(ctx, s.Driver)
	}
	opts.Target = servers[0]
	if env.Oracle != nil {
		opts.Reference = servers[1]
	}
	e, err := engine.New(ctx, env, opts)
	if err != nil {
		return nil, err
	}
	if why := e.WhyNotCompared(); why != "" && o.File != "" && trace.IsOfChange(o.File) {
		return nil, errors.Join(fmt.Errorf("%s shows an answer in which two builds differ, but %s", o.File, why), e.WhyReal, e.Close())
	}
	return e, nil
}

// ProbeClock says why the swarm cannot run the target in virtual time, or returns nil.
func ProbeClock(ctx context.Context, env campaign.Env, o Options) error {
	// Most servers fail this first part, which does not need the list of their commands.
	if _, err := (&drive.Server{Driver: env.Target, Server: env.Server, Hook: env.Hook}).Startable(ctx).Probe(ctx); err != nil {
		return err
	}
	s := drive.NewServer(o.Describe(ctx, env.Target)[0])
	s.Server = env.Server
	s.Prepare(ctx)
	_, err := s.Probeable(ctx, nil).Probe(ctx)
	return err
}
