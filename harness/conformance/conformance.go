// Package conformance tests a Redis Cluster server from its own module's `go test`. Each of slotdiff's cases is a subtest, which runs on
// the server and compares its answers with those of Redis.
//
// It shares baselines, modes and retries with `slotdiff run`, and decides nothing itself.
package conformance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// Options say what is tested, and against what.
type Options struct {
	// Target is the server under test, in the syntax of --target: "cmd:./my-server" is a program that takes the arguments of redis-server,
	// and "addr:127.0.0.1:7000" is a running server.
	Target string
	// Oracle is the reference, in the syntax of --oracle. The default is the recording of Redis 8.6, which needs no Redis.
	Oracle string
	// Cases are patterns ("redirect/*", a contract row such as "B03") or .case files. The default is all cases.
	Cases []string
	// Unconfined is --unconfined. Otherwise, if Cases has a file, the servers write only in their own folders and in the paths that the
	// environment variable SLOTDIFF_ALLOW_WRITE lists, and dial only the run's ports.
	Unconfined bool
	// Baseline lists accepted differences. It is a file that `slotdiff run --baseline FILE --update-baseline` wrote, or a built-in list
	// such as "valkey-9.1". It may be empty.
	Baseline string
	// Seed seeds all random choices. Zero means 1.
	Seed uint64
	// Baselines are further lists like Baseline, such as a built-in one and a file of your own.
	Baselines []string
	// Mode is "strict", "hardened" or "both", as --mode takes it. The default is strict.
	Mode string
	// Retries is how often a case that did not pass is retried at most. Zero means 3, and a negative number disables retries.
	Retries int
	// FailFlaky also fails a case in which the target missed a time limit once, as --fail-flaky does. Any other flaky case of the target fails
	// without it.
	FailFlaky bool
	// Profiles limit the cases to those of these profiles: "routing", "server", "migration", "failover", "bus". The default is all.
	Profiles []string
	// TopologyHook is the shell command that gives the server its topology, as --topology-hook takes it. It may be empty.
	TopologyHook string
	// Without names features that count as missing whatever the probe finds, as --without takes them.
	Without []string
}

// Run runs the cases as subtests of t, concurrently regardless of -parallel, and returns before they finish. `go test -run` selects them
// by name: -run 'TestMyServer/redirect/'. If every selected case is skipped, t fails.
func Run(t *testing.T, o Options) {
	t.Helper()
	list, invalid, err := catalog.Select(o.Cases, scenario.MixesListed)
	if err = errors.Join(err, invalid); err != nil {
		t.Fatalf("conformance: %v", err)
	}
	if list, err = catalog.InProfiles(list, o.Profiles); err != nil {
		t.Fatalf("conformance: Options.Profiles: %v", err)
	}
	s := &session{results: map[string]chan *verdict.Result{}}
	ctx := confined(t.Context(), o, list)
	if s.suite, err = open(ctx, t, o); err != nil {
		t.Fatalf("conformance: %s", safetext.Lines(err.Error()))
	}
	var selected []*scenario.Case
	for _, c := range list {
		if s.results[c.Name()] != nil {
			continue // a file was named twice
		}
		t.Run(c.Name(), func(t *testing.T) {
			selected = append(selected, c)
			results := make(chan *verdict.Result, len(s.suite.Modes()))
			s.results[c.Name()] = results
			t.Parallel() // waits here until Run has returned
			s.judge(t, c, results)
		})
	}
	s.run(ctx, t, selected, max(o.Seed, 1))
}

// session is one call of Run.
type session struct {
	suite    *gate.Suite
	results  map[string]chan *verdict.Result // by case name, with one result for each mode
	compared atomic.Bool                     // a case was not skipped
	withheld atomic.Int64                    // failures that a CI job must not name
	stopped  error                           // why a case has no result; valid once its channel is closed
}

// open reads the baselines and opens both sides, until the end of t.
func open(ctx context.Context, t *testing.T, o Options) (*gate.Suite, error) {
	t.Cleanup(clock.WatchStandstills())
	if o.Target == "" {
		return nil, errors.New("Options.Target is empty: name the server under test, such as cmd:./my-server")
	}
	g, err := rules(o)
	if err != nil {
		return nil, err
	}
	s, err := g.Open(ctx, gate.Servers{
		Oracle: cmp.Or(o.Oracle, gate.Recorded), Target: o.Target, Progress: func(line string) { t.Log(line) },
	})
	if e, ok := errors.AsType[*gate.FlagError](err); ok {
		e.Flag = map[string]string{"--oracle": "Options.Oracle", "--target": "Options.Target"}[e.Flag]
	}
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("conformance: %v", err)
		}
	})
	for _, line := range g.Baseline.OtherServers(s.Target.Identity()) {
		t.Log(line)
	}
	return s, nil
}

// confined returns the context that confines the servers of some cases.
func confined(ctx context.Context, o Options, list []*scenario.Case) context.Context {
	ctx, _ = runner.Confine(ctx, list)
	if o.Unconfined {
		return confine.Off(ctx)
	}
	return ctx
}

// rules translates the options for package gate.
func rules(o Options) (*gate.Gate, error) {
	opts := gate.Options{
		Baselines: o.Baselines, Mode: cmp.Or(o.Mode, verdict.Strict), TopologyHook: o.TopologyHook,
		Retries: max(0, cmp.Or(o.Retries, gate.DefaultRetries)), FailFlaky: o.FailFlaky,
	}
	if o.Baseline != "" {
		opts.Baselines = append([]string{o.Baseline}, o.Baselines...)
	}
	if err := gate.CheckMode(opts.Mode, o.Target); err != nil {
		return nil, fmt.Errorf("Options.Mode %s: %w", o.Mode, err)
	}
	if opts.FailFlaky && opts.Retries == 0 {
		return nil, errors.New("Options.FailFlaky needs retries, and Options.Retries is negative")
	}
	var err error
	if opts.Without, err = feature.Parse(o.Without...); err != nil {
		return nil, fmt.Errorf("Options.Without: %w", err)
	}
	g, err := gate.New(opts)
	if err != nil {
		return nil, fmt.Errorf("Options.Baseline: %w", err)
	}
	return g, nil
}

// run runs cases in the background, until the subtests that wait for the results have ended.
func (s *session) run(ctx context.Context, t *testing.T, list []*scenario.Case, seed uint64) {
	ctx, cancel := resources.Watch(context.WithoutCancel(ctx))
	over := make(chan struct{})
	t.Cleanup(func() {
		cancel()
		<-over
		for _, note := range s.suite.Baseline.Notes(false) {
			t.Log(note)
		}
		s.judgeStrayFailures(t)
		if n := s.withheld.Load(); n > 0 {
			t.Errorf("conformance: inputs with %s: %d; to see them, run locally or set %s=show", outcome.MayHaveShipped, n, evidence.ShippedVariable)
		}
		if len(list) > 0 && !s.compared.Load() && resources.Short(ctx) == nil {
			t.Error("conformance: every case was skipped, so nothing was compared")
		}
	})
	go func() {
		defer close(over)
		s.suite.Run(ctx, list, gate.Run{Seed: seed, Finished: func(r *verdict.Result) { s.results[r.Case] <- r }})
		s.stopped = context.Cause(ctx)
		for _, results := range s.results {
			close(results)
		}
	}()
}

// judgeStrayFailures fails t for each crash or hang of the target that no case has shown, such as one in the probe of features.
func (s *session) judgeStrayFailures(t *testing.T) {
	if s.suite.Baseline.Skip("server/any") != "" {
		return
	}
	for _, row := range register.Of(s.suite.Oracle, s.suite.Target).Unruled() {
		if evidence.HidesShipped(false) {
			s.withheld.Add(1)
			continue
		}
		t.Errorf("conformance: the target has failed in %s: %s; to leave that out, add the baseline line: skip | server/* | REASON",
			safetext.Line(row.Input.Name), safetext.Line(row.Signature.String()))
	}
}

// judge makes the results of a case, one for each mode, the result of its subtest.
func (s *session) judge(t *testing.T, c *scenario.Case, results <-chan *verdict.Result) {
	var skips []string
	for range cap(results) {
		r, finished := <-results
		if !finished {
			t.Fatalf("conformance: %v", s.stopped)
		}
		if s.withholds(r) {
			skips = append(skips, "withheld")
			continue
		}
		if why := safetext.Line(r.Flaky()); why != "" {
			t.Logf("flaky [%s]: %s", r.Mode, why)
			if !testing.Verbose() { // the log of a test that passes is dropped
				fmt.Printf("conformance: %s is flaky [%s]: %s\n", t.Name(), r.Mode, why) //nolint:forbidigo // it must be seen without -v
			}
		}
		switch r = s.suite.Decisive(r); r.Verdict {
		case verdict.Pass:
		case verdict.Skip:
			if r.FailsAsNotRun() {
				t.Error("not run: " + r.Cause + "\n" + failure(t.Name(), c, r))
			}
			skips = append(skips, safetext.Line(r.Cause))
			continue
		case verdict.Known:
			t.Logf("known: %s", safetext.Line(r.Cause))
		default:
			t.Error(failure(t.Name(), c, r))
		}
		s.compared.Store(true)
	}
	if len(skips) == cap(results) {
		t.Skip(skips[0])
	}
}

// withholds reports whether a result has a failure that may have shipped and that this CI job must not name, and counts it. Its subtest is then only
// skipped, because a failed subtest would give the case away.
func (s *session) withholds(r *verdict.Result) bool {
	if !evidence.HidesShipped(false) {
		return false
	}
	s.suite.MarkPrivate(r)
	if entry := evidence.Entry(r, "", nil); !entry.Withhold() {
		return false
	}
	s.compared.Store(true)
	if v := s.suite.Decisive(r).Verdict; v != verdict.Pass && v != verdict.Known {
		s.withheld.Add(1)
	}
	return true
}

// failure describes a result that did not pass.
func failure(test string, c *scenario.Case, r *verdict.Result) string {
	text := slices.Clone(c.Comments)
	for _, found := range r.Causes {
		if found.Known == "" {
			text = append(text, "cause, for Options.Baseline: "+found.Key)
		}
	}
	entry := evidence.Entry(r, replay(test), nil)
	return safetext.Lines(strings.Join(append(text, evidence.DiffText(&entry)), "\n"))
}

// replay is the command that runs one subtest again, in the directory of its package.
func replay(test string) string {
	parts := strings.Split(test, "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	return "go test -run '" + strings.ReplaceAll(strings.Join(parts, "/"), "'", `'\''`) + "'"
}
