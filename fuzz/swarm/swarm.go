// Package swarm opens the engine of `slotdiff fuzz swarm`, and turns its findings into the results of a run. An episode runs one trace on a
// cluster of the target, which is checked against itself. With two builds, their answers are compared too.
//
// The packages below it draw traces (draw), run them (drive, virtual), read what they have reached (reach), reduce them (engine) and present
// them (show).
//
// This package is an implementation detail of slotdiff and is not meant for import.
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

// Server is a build with what it says about itself.
type Server = drive.Server

// Directive is a setting of a [Server].
type Directive = drive.Directive

// Engine is a [campaign.Engine].
type Engine = engine.Engine

// Options say what an engine runs.
type Options struct {
	// Describe asks each server for its commands and directives.
	Describe func(context.Context, ...oracle.Driver) []*Server
	// File, if not empty, has the trace that every episode runs.
	File string
	// Seeded makes each trace follow from its seed alone. Otherwise it is drawn toward what earlier ones have not reached.
	Seeded bool
	// AllowedFields are new in the target, and are no changed answers.
	AllowedFields []string
}

// Open probes the servers of env. The engine's clusters last until ctx ends or it is closed.
func Open(ctx context.Context, env campaign.Env, o Options) (_ *Engine, err error) {
	opts := engine.Options{Seeded: o.Seeded, AllowedFields: o.AllowedFields}
	if o.File != "" {
		if opts.Trace, err = trace.Read(o.File); err != nil {
			return nil, err
		}
		if err := loopback.In(ctx).Start(opts.Trace.Start, nil); err != nil {
			return nil, fmt.Errorf("%s: %w", o.File, err)
		}
	}
	if err := cmp.Or(engine.Unsuited(env.Target), engine.Unsuited(env.Oracle)); err != nil {
		return nil, err
	}
	servers := o.Describe(ctx, slices.DeleteFunc([]oracle.Driver{env.Target, env.Oracle}, func(d oracle.Driver) bool { return d == nil })...)
	for _, s := range servers {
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
	if err == nil && o.File != "" && trace.IsOfChange(o.File) {
		if why := e.WhyNotCompared(); why != "" {
			return nil, errors.Join(fmt.Errorf("%s shows an answer in which two builds differ, but %s", o.File, why), e.Close())
		}
	}
	return e, err
}

// ProbeClock says why the swarm cannot run a server in virtual time, or returns nil.
func ProbeClock(ctx context.Context, s *Server) error { return engine.ProbeClock(ctx, s) }
