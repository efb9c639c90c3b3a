package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// setup is what a campaign tests, and the cases that it starts from.
type setup struct {
	Env    campaign.Env
	Target oracle.Identity
	// Baseline is never nil, unlike Env.Baseline.
	Baseline *baseline.Baseline
	// corpus is the digest of all seed cases, and own is the digest of the seed cases from --corpus.
	corpus, own string
	// inherited says, by digest, whether the reference also has each failure that the user's corpus records.
	inherited map[string]bool
}

// inProcess returns the setup for an engine that tests the bundled node inside this process.
func inProcess(ctx context.Context, o gate.Options) (*setup, error) {
	if transport.In(ctx) != nil {
		return nil, errors.New("the bundled node has no TLS; with --tls, name a server with --target")
	}
	rules, err := gate.New(o)
	if err != nil {
		return nil, err
	}
	target := oracle.Identity{Product: bundled.Product, How: oracle.Bundled}
	rules.Baseline.BindForFuzzing(target)
	return &setup{Env: campaign.Env{Baseline: rules.Baseline}, Target: target, Baseline: rules.Baseline}, nil
}

// onServers returns the setup for open sides, without seed cases. parallel is the user's flag, and may be zero.
func onServers(suite *gate.Suite, parallel int) (_ *setup, err error) {
	s := &setup{Env: EnvOf(suite), Target: gate.WithDigest(suite.Target.Identity()), Baseline: suite.Baseline}
	if isLimited(s.Env) && parallel > 1 {
		return nil, errors.New("--parallel does not work with an addr: server, because slotdiff cannot start more of it")
	}
	fit := max(1, resources.Files()/(2*resources.SideFiles(2))) // counts the smallest episodes; larger ones wait for free file descriptors
	s.Env.Parallel = min(parallel, fit)
	if s.Env.Quirks, err = quirks.Load(); err != nil {
		return nil, err
	}
	return s, nil
}

// EnvOf describes the sides to an engine.
func EnvOf(suite *gate.Suite) campaign.Env {
	env := campaign.Env{Oracle: suite.Oracle, Target: suite.Target}
	probed := suite.Probed
	if probed == nil { // a control
		return env
	}
	env.Baseline, env.Unrecorded = suite.Baseline, !suite.IsRecordedBuild()
	env.Server, env.Hook = probed.Server, probed.Hook
	if probed.Reference != nil {
		env.ReferenceKind = refkind.OtherBuild
		env.SetReference(probed.Reference.Server)
	}
	return env
}

// complete fills in the campaign's options that depend on the open servers, such as the drivers and the baseline for triage.
func (s *setup) complete(ctx context.Context, opts *campaign.Options) {
	env, t := &s.Env, &opts.Triage
	opts.Target, opts.Corpus, opts.Own = s.Target, s.corpus, s.own
	t.Oracle, t.Target, t.Probed = env.Oracle, env.Target, env.Probed()
	t.Broken = env.Server.BrokenAlone(&env.Reference)
	t.Baseline, t.Quirks, t.Bugs = env.Baseline, env.Quirks, env.Bugs
	t.ReferenceKind, t.Unrecorded = env.ReferenceKind, env.Unrecorded
	t.AllowNet, t.Flags = loopback.In(ctx).Nets(), slices.Concat(t.Flags, transport.Flags(ctx), confine.Flags(ctx))
	if env.ReferenceKind == refkind.OtherBuild {
		t.Flags = append(t.Flags, "--new")
	}
	if env.Oracle != nil {
		t.Memory.Build, t.Memory.Inherited = gate.BuildOf(env.Oracle.Identity()), s.inherited
	}
	if isLimited(s.Env) {
		opts.Serial, t.Parallel = true, 1
	}
}

// isLimited reports whether slotdiff cannot start further servers of a side.
func isLimited(env campaign.Env) bool {
	_, reference := env.Oracle.(oracle.Limited)
	_, target := env.Target.(oracle.Limited)
	return reference || target
}

// loadSeeds reads the cases of the suite, and those in the user's corpusDir unless that is empty.
func (s *setup) loadSeeds(corpusDir string) error {
	cases, err := builtInSeeds(s.Env.Oracle)
	if err != nil {
		return err
	}
	builtIn := len(cases)
	if corpusDir != "" {
		entries, err := corpus.Read(corpusDir)
		if err != nil {
			return err
		}
		if s.inherited, err = corpus.ReadInherited(corpusDir); err != nil {
			return err
		}
		for _, e := range entries {
			if err := runner.StaysLocal(e.Case, loopback.OnlyPaths()); err != nil { // an address only holds back the mutants that have it
				return fmt.Errorf("--corpus: %w", err)
			}
			cases = append(cases, e.Case)
		}
	}
	s.corpus, s.own = corpus.Digest(cases), corpus.Digest(cases[builtIn:])
	b := s.Env.Baseline
	s.Env.Corpus = slices.DeleteFunc(cases, func(c *scenario.Case) bool { return b != nil && b.Skip(c.Name()) != "" })
	return nil
}

// builtInSeeds returns the cases of the suite for a reference, which may be nil.
func builtInSeeds(reference oracle.Driver) ([]*scenario.Case, error) {
	cases, err := scenario.Load(catalog.FS())
	cases = slices.DeleteFunc(slices.DeleteFunc(cases, matrix.IsSheet), packetmatrix.IsSheet) // sheets are enumerated, and too long to mutate
	if err != nil || reference == nil || feature.DialectOf(reference.Identity()) != bus.Valkey {
		return cases, err
	}
	own, err := catalog.Valkey()
	own = slices.DeleteFunc(own, func(c *scenario.Case) bool { return !runner.HasBehaviorOf(c, reference.Identity()) })
	return append(cases, own...), err
}

// CaseTarget returns a target on which the cases of stored bugs can be replayed. It uses the open servers of a run.
func CaseTarget(suite *gate.Suite) *bugs.Target {
	env := EnvOf(suite)
	return bugs.TargetForCases(triage.Options{Oracle: env.Oracle, Target: env.Target, Probed: env.Probed()})
}
