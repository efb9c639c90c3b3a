package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/counters"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// untested finds what a run says nothing about: the target's code, commands and directives that no case reaches. Its zero value finds
// nothing.
type untested struct {
	coverage bool
	since    string
	names    bool // the commands and directives are listed even without coverage
	// failUnreached fails a run in which the target has accepted no call of a new command or directive.
	failUnreached bool

	base  *linecov.Base   // nil without --changed-since
	store *counters.Store // nil without coverage, and once the target has turned out to have no counters
	lines changedLines
}

func (u *untested) flags(f *pflag.FlagSet) {
	f.BoolVar(&u.coverage, "coverage", false, "write the coverage of an instrumented target to "+evidence.LcovFile+" in the run directory")
	f.StringVar(&u.since, "changed-since", "", "list the lines changed since this git `revision` that did not run; implies --coverage for an instrumented target")
	f.BoolVar(&u.failUnreached, "fail-unreached", false, "fail if the target has a new command or directive that the run did not test")
}

func (u *untested) flag() string {
	if u.since != "" {
		return "--changed-since " + u.since
	}
	return "--coverage"
}

// begin returns the context in which to open the target, and a function to call once that is closed. base is that of a gate, or nil.
func (u *untested) begin(ctx context.Context, base *linecov.Base) (_ context.Context, end func() error, err error) {
	asked := u.coverage || u.since != ""
	if !asked && base == nil {
		return ctx, func() error { return nil }, nil
	}
	if asked && runtime.GOOS != "linux" {
		return nil, nil, fmt.Errorf("%s needs Linux", u.flag())
	}
	if u.since != "" {
		if u.base, err = linecov.Resolve(ctx, ".", u.since); err != nil {
			return nil, nil, prefixed(u.flag(), err)
		}
	}
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, nil, err
	}
	if !u.coverage {
		ctx = u.lines.begin(ctx, cmp.Or(u.base, base), dir)
	}
	if !asked {
		return ctx, dir.Close, nil
	}
	path, err := dir.Node("counters")
	if err != nil {
		return nil, nil, errors.Join(err, dir.Close())
	}
	u.store = counters.New(path)
	return counters.With(ctx, u.store), dir.Close, nil
}

// check fails before the first case if the target cannot be measured. Opening the target has run some servers.
func (u *untested) check(ctx context.Context, target oracle.Driver) error {
	if u.store == nil {
		u.lines.arm(ctx)
		return nil
	}
	if servers, _, _ := u.store.Servers(); servers == 0 {
		return fmt.Errorf("%s needs a target that slotdiff starts as a process, such as cmd:./my-server", u.flag())
	}
	err := linecov.Check(ctx, u.store)
	if !errors.Is(err, counters.ErrNone) || u.coverage {
		u.lines.drop()
	} else if u.lines.arm(ctx); u.lines.whyNot == nil {
		u.store, err = nil, nil
	} else {
		err = fmt.Errorf("%w. Nor can it get probes: %w", err, u.lines.whyNot)
	}
	return prefixed(u.flag()+": "+target.Identity().Short(), err)
}

// withProbed adds what the probes have seen to found, which may be nil. It is called after the last server has run.
func (u *untested) withProbed(found *evidence.Untested) *evidence.Untested {
	if coverage := u.lines.coverage(); coverage != nil {
		found = cmp.Or(found, &evidence.Untested{})
		found.Coverage = coverage
	}
	return found
}

// find is called after the cases. It returns nil if there is nothing to look for, or if the run was interrupted.
func (u *untested) find(ctx context.Context, s *gate.Suite, selected []*scenario.Case, results []*verdict.Result,
	dir *evidence.Run,
) (*evidence.Untested, error) {
	if !u.names && !u.failUnreached && u.store == nil || errors.Is(ctx.Err(), context.Canceled) {
		return nil, nil
	}
	found := &evidence.Untested{}
	var err error
	if u.store != nil {
		found.Coverage = &evidence.Coverage{}
		if err = u.measure(ctx, dir, found.Coverage); err != nil {
			found.Coverage.Error = err.Error()
		}
	}
	all, _ := scenario.LoadAll(catalog.FS()) // the selection has reported files with errors
	valkey, _ := catalog.Valkey()
	tls, _ := catalog.TLS()
	cases := slices.Concat(all, valkey, tls, selected)
	found.Commands, found.Directives = vocabulary.Compare(slowdown.With(ctx, s.Slowdown()), s.Oracle, s.Target, cases, results)
	return found, prefixed(u.flag(), err)
}

// judge applies --fail-unreached to a run that has finished.
func (u *untested) judge(sum *evidence.Summary, out gate.Outcome) error {
	found := sum.Untested
	if !u.failUnreached || found == nil || out.NotRun != nil {
		return nil
	}
	if !found.Commands.Compared && !found.Directives.Compared {
		return errors.New("--fail-unreached: the target and a live reference must list their commands or directives")
	}
	names := vocabulary.Unreached(found, out.Results)
	if len(names) == 0 {
		return nil
	}
	sum.Fail(verdict.ExitDivergence)
	return fmt.Errorf("--fail-unreached: the target accepted no input with %s; add a case that uses each", safetext.Line(strings.Join(names, ", ")))
}

func (u *untested) measure(ctx context.Context, dir *evidence.Run, c *evidence.Coverage) error {
	profile, programs, err := linecov.Read(ctx, u.store)
	if err != nil {
		return err
	}
	root, _ := linecov.Root(ctx, ".") // outside a repository the paths stay absolute
	dir.AddLcov(profile.Lcov(root))
	c.Servers, c.Crashed, c.Unexplained = u.store.Servers()
	c.Lost = c.Crashed + c.Unexplained
	if u.base == nil {
		return nil
	}
	built := time.Now()
	for _, p := range programs {
		if info, err := os.Stat(p.Path); err == nil && info.ModTime().Before(built) {
			built = info.ModTime()
		}
	}
	c.Changes, err = u.base.Changes(ctx, profile, built)
	return err
}
