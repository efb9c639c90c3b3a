// Package swarm is the engine of `slotdiff fuzz swarm`. An episode runs one trace on a cluster of the target, which is checked against itself. With
// two builds, their answers are compared too. The packages below it draw traces (draw), run them (drive), read what they have reached (reach) and
// present them (show).
//
// A reduction first follows the evidence: the failing step, its client and its keys. It then removes events, nodes, kinds of command,
// single steps and options. Each command that is left becomes the plainest of its class, such as BLPOP for any that blocks, so that one bug
// ends in one trace. In virtual time, it tries one candidate at a time, so that it gives the same result on every machine. A finding also gets a
// repro.case if a case with the same steps fails twice in a row.
//
// Invariant: the engine only runs, shrinks and describes traces. Triage decides how often, and who is to blame. input.go, finding.go and shrink.go
// handle failed checks, and comparison.go handles changed answers.
//
// Limits:
//   - Lost writes are not checked after maxmemory, a shutdown or a hook's promotion, after a kill, a pause or a migration in a cluster of three
//     shards, or after any two of kill, failover and migration.
//   - Keys that expire within two minutes, and the idle and delivery times of streams, are not compared. Of a module's key, only the type and the
//     expiry time are, and of a vector set also the size.
//   - Clusters and operations that the server refuses are left out and listed. Between two builds, so are those that the reference refuses or fails
//     without load. With a hook, no replica is promoted while its master is down.
//   - Replies are not counted after SUBSCRIBE, MONITOR, CLIENT REPLY or a malformed request. A value over the size limit ends an episode's checks.
//   - Times, rates and sizes of memory in INFO differ only if one build shows zero. Such fields of other replies are not compared.
//   - In real time, only reruns show that a failure is inherited, so an old crash whose stack varies can add minutes to a gate.
//   - A run files at most six changed answers, and then only counts them. Each --update-baseline accepts up to 30.
package swarm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/oracle"
)

// Options say what an engine runs.
type Options struct {
	// Describe asks each server for its commands and directives.
	Describe func(context.Context, ...oracle.Driver) []*drive.Server
	// File, if not empty, has the trace that every episode runs.
	File string
	// Seeded makes each trace follow from its seed alone. Otherwise it is biased toward coverage that earlier traces have not reached.
	Seeded bool
	// AllowedFields lists fields that are new in the target and do not count as changed answers.
	AllowedFields []string
}

// Open probes the servers of env. The engine's clusters last until ctx ends or it is closed.
func Open(ctx context.Context, env campaign.Env, o Options) (_ *Engine, err error) {
	opts := derived{Seeded: o.Seeded, AllowedFields: o.AllowedFields}
	if o.File != "" {
		if opts.Trace, err = trace.Read(o.File); err != nil {
			return nil, err
		}
		if err := opts.Trace.StaysLocal(loopback.In(ctx)); err != nil {
			return nil, fmt.Errorf("%s: %w", o.File, err)
		}
	}
	if err := cmp.Or(Unsuited(env.Target), Unsuited(env.Oracle)); err != nil {
		return nil, err
	}
	drivers := slices.DeleteFunc([]oracle.Driver{env.Target, env.Oracle}, func(d oracle.Driver) bool { return d == nil })
	servers := o.Describe(ctx, drivers...)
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
	e, err := start(ctx, env, opts)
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
	s := o.Describe(ctx, env.Target)[0]
	s.Server = env.Server
	s.Prepare(ctx)
	_, err := s.Probeable(ctx, nil).Probe(ctx)
	return err
}
