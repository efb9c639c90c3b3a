// Package untested finds what a run says nothing about: the target's code, commands and directives that no case reaches. It runs no case.
//
// Limit: a command that only a script calls counts as unused.
package untested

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

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
	"github.com/slotdiff/slotdiff/oracle/counters"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Options say what to look for. The zero value looks for nothing.
type Options struct {
	// Coverage (--coverage) measures which of the target's lines run. Since (--changed-since) is a git revision, since which the changed lines are
	// checked.
	Coverage bool
	Since    string
	// ListsNames lists the commands and directives that no case reaches, even if coverage is not measured.
	ListsNames bool
	// FailUnreached fails a run in which the target has accepted no call of a new command or directive.
	FailUnreached bool
	// FailUnused fails a run whose target has a command that no case sends. The cases of the node's gate count even if the run leaves them out.
	FailUnused bool
}

func (o Options) flag() string {
	if o.Since != "" {
		return "--changed-since " + o.Since
	}
	return "--coverage"
}

// Search collects what one run leaves untested. It lasts from before the target is opened until after the target is closed.
type Search struct {
	Options
	dir   *rundir.Dir     // nil if nothing is measured
	base  *linecov.Base   // nil without --changed-since
	store *counters.Store // nil without coverage, or if the target has no counters
	lines changedLines
}

// Begin starts a search, before the target is opened. The lines that have changed since base get breakpoints; base may be nil. The
// caller must close the search after closing the target.
func Begin(ctx context.Context, o Options, base *linecov.Base) (_ *Search, err error) {
	u, asked := &Search{Options: o}, o.Coverage || o.Since != ""
	if !asked && base == nil {
		return u, nil
	}
	if asked && runtime.GOOS != "linux" {
		return nil, fmt.Errorf("%s needs Linux", u.flag())
	}
	if u.Since != "" {
		if u.base, err = linecov.Resolve(ctx, ".", u.Since); err != nil {
			return nil, exit.Prefixed(u.flag(), err)
		}
	}
	if u.dir, _, err = rundir.OpenOnDisk(); err != nil {
		return nil, err
	}
	if !u.Coverage {
		u.lines.begin(ctx, cmp.Or(u.base, base), u.dir)
	}
	if !asked {
		return u, nil
	}
	path, err := u.dir.Node("counters")
	if err != nil {
		return nil, errors.Join(err, u.Close())
	}
	u.store = counters.New(path)
	return u, nil
}

// Close removes the directory with the coverage counters and the breakpoints.
func (u *Search) Close() error {
	if u.dir == nil {
		return nil
	}
	return u.dir.Close()
}

// Base returns the commit of --changed-since, or nil.
func (u *Search) Base() *linecov.Base { return u.base }

// Instruments returns what the target must be opened with. Both may be nil.
func (u *Search) Instruments() (*counters.Store, *breakpoints.Set) { return u.store, u.lines.set }

// HasCounters reports whether the coverage of the cases is measured.
func (u *Search) HasCounters() bool { return u.store != nil }

// Check is called before the first case, and returns an error if the target's coverage cannot be measured. It inspects the server processes that
// ran while the target was opened, and arms the breakpoints if the target has no coverage counters.
func (u *Search) Check(ctx context.Context, target oracle.Driver) error {
	if u.store == nil {
		u.lines.arm(ctx)
		return nil
	}
	if servers, _, _ := u.store.Servers(); servers == 0 {
		return fmt.Errorf("%s needs a target that slotdiff starts as a process, such as cmd:./my-server", u.flag())
	}
	err := linecov.Check(ctx, u.store)
	if !errors.Is(err, counters.ErrNone) || u.Coverage {
		u.lines.drop()
	} else if u.lines.arm(ctx); u.lines.whyNot == nil || errors.Is(u.lines.whyNot, breakpoints.ErrTrial) {
		u.store, err = nil, nil
	} else {
		err = fmt.Errorf("%w. Nor can it get breakpoints: %w", err, u.lines.whyNot)
	}
	return exit.Prefixed(u.flag()+": "+target.Identity().Short(), err)
}

// WithHits adds to found, which may be nil, which changed lines have run according to the breakpoints. It is called after the last server has run.
func (u *Search) WithHits(found *evidence.Untested) *evidence.Untested {
	if coverage := u.lines.coverage(); coverage != nil {
		found = cmp.Or(found, &evidence.Untested{})
		found.Coverage = coverage
	}
	return found
}

// Find returns the lines, commands and directives that the cases have left untested. It is called after the cases. It returns nil if there is
// nothing to look for, or if the run was interrupted.
func (u *Search) Find(ctx context.Context, s *gate.Suite, selected []*scenario.Case, results []*verdict.Result,
	dir *evidence.Run,
) (*evidence.Untested, error) {
	isWanted := u.ListsNames || u.FailUnreached || u.store != nil
	if !isWanted || errors.Is(ctx.Err(), context.Canceled) {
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
	valkey, _ := catalog.Valkey()
	tls, _ := catalog.TLS()
	cases := slices.Concat(casesOfNode(), valkey, tls, selected)
	found.Commands, found.Directives = vocabulary.Compare(slowdown.With(ctx, s.Slowdown()), s.Oracle, s.Target, cases, results)
	return found, exit.Prefixed(u.flag(), err)
}

// casesOfNode returns the built-in cases that run on the bundled node. It leaves out files with errors, which the selection has reported.
func casesOfNode() []*scenario.Case {
	all, _ := scenario.LoadAll(catalog.FS())
	node, _ := catalog.Node()
	return append(all, node...)
}

// DemandCases applies [Options].FailUnused.
func (u *Search) DemandCases(ctx context.Context, s *gate.Suite, selected []*scenario.Case) error {
	if !u.FailUnused || errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	commands, _ := vocabulary.Compare(slowdown.With(ctx, s.Slowdown()), nil, s.Target, append(casesOfNode(), selected...), nil)
	if commands.Error != "" {
		return fmt.Errorf("the profile %s needs a target that lists its commands: %s", profile.Node, commands.Error)
	}
	if len(commands.Unused) == 0 {
		return nil
	}
	return unusedError(commands.Unused)
}

// unusedError has the commands that no case sends.
type unusedError []string

func (e unusedError) Error() string {
	return "no case uses " + safetext.Line(strings.Join(e, ", ")) + "; add one to fixtures/node, or to cases if Redis has the command"
}

func (unusedError) Is(target error) bool { return target == ErrUnreached }

func (u *Search) measure(ctx context.Context, dir *evidence.Run, c *evidence.Coverage) error {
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

// ErrUnreached is in the error of [Search.Demand] if the run fails [Options].FailUnreached. The error of [Search.DemandCases] matches it too.
var ErrUnreached = errors.New("--fail-unreached: the target accepted no input")

// Demand applies --fail-unreached to the result of [Search.Find]. It returns an error if no case has reached a new command or directive, unless the
// run was stopped.
func (u *Search) Demand(found *evidence.Untested, out gate.Outcome) error {
	if !u.FailUnreached || found == nil || out.NotRun != nil {
		return nil
	}
	if !found.Commands.Compared && !found.Directives.Compared {
		return errors.New("--fail-unreached: the target and a live reference must list their commands or directives")
	}
	names := vocabulary.Unreached(found, out.Results)
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%w with %s; add a case that uses each", ErrUnreached, safetext.Line(strings.Join(names, ", ")))
}

// Armed returns the changed lines that new servers get breakpoints on, or nil if there are none.
func (u *Search) Armed() *linecov.Armed {
	if u.lines.armed == nil || u.lines.whyNot != nil || u.lines.set.Harm() != nil {
		return nil
	}
	return u.lines.armed
}
