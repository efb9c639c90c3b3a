// Package conformance holds a Redis Cluster server against the cases of slotdiff in its own module's `go test`: each case
// is a subtest, played on the server and compared with what real Redis answers.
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

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/internal/gate"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
)

// Options say what is tested, and against what.
type Options struct {
	// Target is the server under test, as --target of slotdiff takes it: "cmd:./my-server" is a program that takes the
	// arguments of redis-server, "addr:127.0.0.1:7000" a server that runs already.
	Target string
	// Oracle is where the right answers come from, as --oracle takes it. Empty: the answers of Redis 8.6 that are recorded
	// in the cases, so that no Redis is needed.
	Oracle string
	// Cases are patterns ("redirect/*", a contract row such as "B03") or .case files. None: every case.
	Cases []string
	// Baseline is a list of the differences that are accepted: a file, as `slotdiff run --baseline FILE --update-baseline`
	// writes it, or a list that slotdiff brings, such as "valkey-9.1". Empty: none is.
	Baseline string
	// Seed seeds all random choices. Zero: 1.
	Seed uint64
	// Baselines are further lists like Baseline, such as a built-in one and a file of your own.
	Baselines []string
	// Mode is "strict", "hardened" or "both", as --mode takes it. Empty: strict.
	Mode string
	// Retries is how often a case that did not pass is retried at most. Zero: 3. Negative: never.
	Retries int
	// FailFlaky fails a case that did not pass at first and passed its retries. Otherwise it passes, and is logged as flaky.
	FailFlaky bool
	// Profiles limit the cases to those of these profiles: "routing", "server", "migration", "failover", "bus". None: all.
	Profiles []string
	// TopologyHook is the shell command that gives the server its topology, as --topology-hook takes it. Empty: there is none.
	TopologyHook string
	// Without names features that count as missing whatever the probe finds, as --without takes them.
	Without []string
}

// Run runs the cases as subtests of t, many at once whatever -parallel says, and returns before they have ended. `go test
// -run` selects among them by their names: -run 'TestMyServer/redirect/'. If every selected case is skipped, t fails.
func Run(t *testing.T, o Options) {
	t.Helper()
	list, err := load(o.Cases)
	if err != nil {
		t.Fatalf("conformance: %v", err)
	}
	if list, err = gate.InProfiles(list, o.Profiles); err != nil {
		t.Fatalf("conformance: Options.Profiles: %v", err)
	}
	s := &session{seed: max(o.Seed, 1), results: map[*scenario.Case]chan *verdict.Result{}}
	if err := s.open(t, o); err != nil {
		t.Fatalf("conformance: %s", safetext.Lines(err.Error()))
	}
	var selected []*scenario.Case
	for _, c := range list {
		t.Run(c.Name(), func(t *testing.T) {
			selected = append(selected, c)
			results := make(chan *verdict.Result, len(s.gate.Modes()))
			s.results[c] = results
			t.Parallel() // waits here until Run has returned
			s.judge(t, c, results)
		})
	}
	s.run(t, selected)
}

// load finds the cases that patterns name.
func load(patterns []string) ([]*scenario.Case, error) {
	var list []*scenario.Case
	var named []string
	for _, p := range patterns {
		if !strings.HasSuffix(p, scenario.Ext) {
			named = append(named, p)
			continue
		}
		c, err := scenario.LoadFile(p)
		if err != nil {
			return nil, err
		}
		c.Loose = true
		list = append(list, c)
	}
	if len(named) > 0 || len(list) == 0 {
		all, err := scenario.Load(cases.FS)
		if err != nil {
			return nil, err
		}
		found, err := scenario.Select(scenario.MixesListed.Of(all), named)
		if err != nil {
			return nil, err
		}
		list = append(list, found...)
	}
	var errs []error
	for _, c := range list {
		errs = append(errs, runner.Check(c))
	}
	return list, errors.Join(errs...)
}

// session is the cases of one call of Run.
type session struct {
	oracle, target oracle.Driver // oracle is nil where the recording stands in
	seed           uint64
	gate           *gate.Gate
	probed         *runner.Probed
	results        map[*scenario.Case]chan *verdict.Result // one result for each mode
	compared       atomic.Bool                             // a case was not skipped
}

// open reads the baselines and opens both sides, until the end of t.
func (s *session) open(t *testing.T, o Options) error {
	if o.Target == "" {
		return errors.New("Options.Target is empty: name the server under test, such as cmd:./my-server")
	}
	var err error
	if s.gate, err = rules(o); err != nil {
		return err
	}
	driver := func(spec string) (oracle.Driver, error) {
		parsed, err := oracle.ParseSpec(spec)
		if err != nil {
			return nil, err
		}
		c, err := choose.Open(t.Context(), parsed, func(line string) { t.Log(line) })
		if err != nil {
			return nil, err
		}
		if c.Driver != nil {
			t.Cleanup(func() {
				if err := c.Driver.Close(); err != nil {
					t.Errorf("conformance: %v", err)
				}
			})
		}
		return c.Driver, nil
	}
	if o.Oracle != "" {
		if s.oracle, err = driver(o.Oracle); err != nil {
			return fmt.Errorf("Options.Oracle: %w", err)
		}
	}
	if s.target, err = driver(o.Target); err != nil {
		return fmt.Errorf("Options.Target: %w", err)
	}
	if s.target == nil {
		return fmt.Errorf("Options.Target: %s is no server", o.Target)
	}
	for _, line := range s.gate.Baseline.OtherServers(s.target.Identity()) {
		t.Log(line)
	}
	s.probed, err = s.gate.Probe(t.Context(), s.oracle, s.target)
	return err
}

// rules translates the options for package gate.
func rules(o Options) (*gate.Gate, error) {
	opts := gate.Options{
		Baselines: o.Baselines, Mode: cmp.Or(o.Mode, runner.Strict), Retries: max(0, cmp.Or(o.Retries, gate.DefaultRetries)), FailFlaky: o.FailFlaky,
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
	opts.TopologyHook = o.TopologyHook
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
func (s *session) run(t *testing.T, list []*scenario.Case) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	over := make(chan struct{})
	t.Cleanup(func() {
		cancel()
		<-over
		for _, note := range s.gate.Baseline.Notes(false) {
			t.Log(note)
		}
		if len(list) > 0 && !s.compared.Load() {
			t.Error("conformance: every case was skipped, so nothing was compared")
		}
	})
	go func() {
		defer close(over)
		s.gate.Run(ctx, list, runner.Config{Oracle: s.oracle, Target: s.target, Seed: s.seed, Probed: s.probed}, 0, gate.Events{
			Finished: func(c *scenario.Case, r *verdict.Result) { s.results[c] <- r },
		})
	}()
}

// judge makes the results of a case, one for each mode, the result of its subtest.
func (s *session) judge(t *testing.T, c *scenario.Case, results <-chan *verdict.Result) {
	var skips []string
	for range cap(results) {
		r := <-results
		if why := safetext.Line(r.Unsteady()); why != "" {
			t.Logf("flaky [%s]: %s", r.Mode, why)
			if !testing.Verbose() { // the log of a test that passes is dropped
				fmt.Printf("conformance: %s is flaky [%s]: %s\n", t.Name(), r.Mode, why) //nolint:forbidigo // it must be seen without -v
			}
		}
		switch r = s.gate.Decisive(r); r.Verdict {
		case verdict.Pass:
		case verdict.Skip:
			if r.Blocked() {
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

// failure describes a result that did not pass.
func failure(test string, c *scenario.Case, r *verdict.Result) string {
	text := slices.Clone(c.Comments)
	for _, found := range r.Causes {
		if found.Known == "" {
			text = append(text, "as Options.Baseline names it: "+found.Key)
		}
	}
	entry := evidence.Entry(r, replay(test), nil)
	return safetext.Lines(strings.Join(append(text, evidence.DiffText(&entry)), "\n"))
}

// replay is the command that runs one subtest again, in the folder of its package.
func replay(test string) string {
	parts := strings.Split(test, "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	return "go test -run '" + strings.ReplaceAll(strings.Join(parts, "/"), "'", `'\''`) + "'"
}
