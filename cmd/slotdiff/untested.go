package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/app/linecov"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/counters"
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

	base  *linecov.Base   // nil without --changed-since
	store *counters.Store // nil without coverage
}

func (u *untested) flags(f *pflag.FlagSet) {
	f.BoolVar(&u.coverage, "coverage", false, "write the coverage of an instrumented target to "+evidence.LcovFile+" in the run directory")
	f.StringVar(&u.since, "changed-since", "", "list the lines changed since this git `revision` that did not run; implies --coverage")
}

func (u *untested) flag() string {
	if u.since != "" {
		return "--changed-since " + u.since
	}
	return "--coverage"
}

// begin returns the context in which to open the target, and a function to call once that is closed.
func (u *untested) begin(ctx context.Context) (_ context.Context, end func() error, err error) {
	if !u.coverage && u.since == "" {
		return ctx, func() error { return nil }, nil
	}
	if runtime.GOOS != "linux" {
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
		return nil
	}
	if servers, _ := u.store.Servers(); servers == 0 {
		return fmt.Errorf("%s needs a target that slotdiff starts as a process, such as cmd:./my-server", u.flag())
	}
	return prefixed(u.flag()+": "+target.Identity().Short(), linecov.Check(ctx, u.store))
}

// find is called after the cases. It returns nil if there is nothing to look for, or if the run was interrupted.
func (u *untested) find(ctx context.Context, s *gate.Suite, selected []*scenario.Case, dir *evidence.Run) (*evidence.Untested, error) {
	if !u.names && u.store == nil || errors.Is(ctx.Err(), context.Canceled) {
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
	found.Commands, found.Directives = vocabulary.Compare(slowdown.With(ctx, s.Slowdown()), s.Oracle, s.Target, cases)
	return found, prefixed(u.flag(), err)
}

func (u *untested) measure(ctx context.Context, dir *evidence.Run, c *evidence.Coverage) error {
	profile, programs, err := linecov.Read(ctx, u.store)
	if err != nil {
		return err
	}
	root, _ := linecov.Root(ctx, ".") // outside a repository the paths stay absolute
	dir.AddLcov(profile.Lcov(root))
	c.Servers, c.Lost = u.store.Servers()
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
