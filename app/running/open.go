package running

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/app/coverage/untested"
	"github.com/slotdiff/slotdiff/app/running/salvage"
	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// opened is what [open] returns: a run whose servers are ready, and whose cases are all known.
type opened struct {
	Options
	Selection
	suite  *gate.Suite
	search *untested.Search
	// base is the commit that the target's source is compared with. It may be nil.
	base *linecov.Base
	// carrier has the run's failures and entries. start is its directory before the servers are open, and dir after that.
	carrier *register.Carrier
	start   *evidence.Start
	dir     *evidence.Run
	builds  evidence.Builds
	// change is the diff of the target's source since the reference's commit. The cases about its functions begin first, and the swarm favors the
	// commands and directives that it names. It may be empty.
	change string
	// held returns why a case is skipped if a baseline's "hold" line forbids one of its packets, and otherwise "".
	held func(*scenario.Case) string
	// historyFile keeps the results of earlier runs on the same servers.
	historyFile string
}

// open is the second phase of [Run]. It reads the baselines, opens the servers and creates the run directory. It returns the context in which to
// use the servers. The caller must close the run.
func open(ctx context.Context, o Options, s Selection) (_ context.Context, _ *opened, err error) {
	if err := o.Output.Prepare(); err != nil {
		return nil, nil, err
	}
	r := &opened{Options: o, Selection: s, historyFile: historyFile(ctx, o)}
	if !r.needsReference() {
		r.Servers.Oracle = gate.Recorded // so that Redis is neither fetched nor started
	}
	if len(r.Tests.list) > 0 {
		ctx = confine.FromFile(ctx)
	}
	if ctx, err = servers.Isolate(ctx, r.Cases, r.Output.Stderr, r.Servers.Oracle, r.Servers.Target); err != nil {
		return nil, nil, err
	}
	r.carrier = register.NewCarrier(s.rest.open, s.episodes.Bus.Searches())
	started := mark.Mark{Command: o.Command, Shard: o.Shard, Settings: o.Servers.Settings(ctx, o.Rules), TakenOver: s.rest.takenOver}
	if r.start, err = evidence.Begin(o.Output.Dir, started, time.Now(), r.carrier); err != nil {
		return nil, nil, err
	}
	defer func(ctx context.Context) {
		if err != nil {
			err = errors.Join(err, r.close(), r.start.Abandon(ctx.Err() != nil))
		}
	}(ctx)
	base, err := r.openServers(ctx)
	if err != nil {
		return nil, nil, err
	}
	ctx, r.base = r.suite.Context(ctx), cmp.Or(r.search.Base(), base)
	if err := r.search.Check(ctx, r.suite.Target); err != nil {
		return nil, nil, err
	}
	if r.held, err = skipHeld(r.suite.Baseline.Set); err != nil {
		return nil, nil, err
	}
	if err := r.completeCases(ctx); err != nil {
		return nil, nil, err
	}
	r.builds = r.Servers.Builds(ctx, r.suite, base)
	if r.dir, err = evidence.Create(r.evidenceOptions(ctx)); err != nil {
		return nil, nil, err
	}
	salvage.Announce(r.plan())
	return ctx, r, nil
}

// plan returns what the supervising process needs in order to finish the run directory if slotdiff itself crashes.
func (r *opened) plan() salvage.Plan {
	p := salvage.Plan{
		Dir: r.dir.Dir(), Args: r.Args, Seal: r.Seal, Shard: r.Shard, Selection: r.id,
		Episodes: r.episodes.Swarm.Planned(), BusEpisodes: r.episodes.Bus.Planned(),
	}
	for _, mode := range r.suite.Modes() {
		for _, c := range r.Cases {
			p.Cases = append(p.Cases, salvage.Case{Name: c.Name(), Mode: mode, Steps: len(c.StepList())})
		}
	}
	return p
}

// close ends the servers. It also works on a run that is only partly open.
func (r *opened) close() (err error) {
	if r.suite != nil {
		err = r.suite.Close()
	}
	if r.search != nil {
		err = errors.Join(err, r.search.Close())
	}
	return err
}

// needsReference reports whether a live reference must be started: the user has named one, or some case is compared with one. A saved input of a bug
// does not count, because it opens its own servers.
func (r *opened) needsReference() bool {
	isAdopted := r.replay != nil && r.replay.adoptedOracle
	if r.Servers.Control || r.Rules.New || r.Servers.NamesReference() && !isAdopted {
		return true
	}
	onlySaved := len(r.Cases) == 0 && r.Tests.NeedNoReference()
	return !onlySaved && !needNoOracle(r.Cases)
}

// openServers reads the baselines, and starts and probes both sides. It returns the git commit that the reference was built from, or nil if that is
// unknown.
func (r *opened) openServers(ctx context.Context) (*linecov.Base, error) {
	rules, err := gate.New(r.gateOptions())
	if err != nil {
		return nil, err
	}
	base, err := r.Servers.BaseCommit(ctx)
	if err != nil {
		return nil, err
	}
	r.markSpentEntries(ctx, rules.Baseline, base)
	wanted := r.Untested
	wanted.ListsNames = r.everyProfile && !r.Servers.Control
	wanted.FailUnused = slices.Contains(r.filter.Profiles, profile.Node)
	if r.search, err = untested.Begin(ctx, wanted, r.breakpointBase(ctx, base)); err != nil {
		return nil, err
	}
	r.change = r.Servers.ChangeSince(ctx, cmp.Or(base, r.search.Base()), r.Output.Warn)
	sides := r.Servers.Sides(r.Output.Status())
	if r.Command == commandRun {
		sides.Oracle = r.Servers.Oracle // keep --oracle none, so that it is refused and not taken for the recording
	}
	sides.Failures = r.carrier.Main
	sides.Counters, sides.Breakpoints = r.search.Instruments()
	r.suite, err = rules.Open(ctx, sides)
	return base, err
}

// gateOptions returns the user's rules, with the options that depend on the selected cases, such as whether to probe for TLS.
func (r *opened) gateOptions() gate.Options {
	o := r.Rules
	o.ProbeTLS = slices.ContainsFunc(r.Cases, verb.NeedsTLS)
	if !r.everyProfile && !o.New {
		o.ProbeFor = append([]*scenario.Case{}, r.Cases...) // never nil, because nil would mean that any case may run
	}
	return o
}

// markSpentEntries marks the baseline entries with once= that no longer apply. Such an entry accepts one change. If a baseline file in the
// reference's commit already has the entry, the change is in the reference too. base is that commit, and may be nil.
func (r *opened) markSpentEntries(ctx context.Context, b *baseline.Baseline, base *linecov.Base) {
	if base == nil || !r.Rules.New {
		b.MadeAgainst("", nil)
		return
	}
	warn := func(err error) {
		if err != nil {
			r.Output.Warn("the baselines of the base commit could not be read: " + safetext.Line(err.Error()))
		}
	}
	b.MadeAgainst(base.Commit, func(file string) []byte {
		text, err := base.File(ctx, file)
		warn(err)
		return text
	})
	if len(r.Rules.Baselines) > 0 {
		texts, err := base.FilesMatching(ctx, `(ok|new)[^|]* once=[0-9a-f]+`)
		warn(err)
		for _, text := range texts {
			b.MadeAgainst(base.Commit, func(string) []byte { return text })
		}
	}
}

// breakpointBase returns the commit against which the target's changed lines get breakpoints even without --changed-since. It returns nil unless this
// is a run with --new or --base, and the target's work tree differs from base.
func (r *opened) breakpointBase(ctx context.Context, base *linecov.Base) *linecov.Base {
	if base == nil || r.Command != commandRun || !r.Rules.New && r.Servers.Base == "" {
		return nil
	}
	own, err := base.In(ctx, r.Servers.WorkTree(ctx))
	if err != nil || own.IsUnchanged(ctx) { // without a work tree, no line has changed
		return nil
	}
	return own
}

// completeCases adds the cases that depend on the servers, and repeats all cases for --times. It adds the sheets that are generated from the servers'
// own tables. A run of all cases also gains the Valkey cases if a server speaks Valkey's bus, and the TLS cases if two builds have TLS.
func (r *opened) completeCases(ctx context.Context) (err error) {
	var gained []*scenario.Case
	if r.everyProfile {
		if gained, err = selection.OfProfiles(r.suite.SpeaksValkey(), r.suite.TestsTLS(ctx)); err != nil {
			return err
		}
	}
	if r.Shard != "" { // shard the added cases here: the selection's id must not cover them, because --rest-of does not add them again
		gained = catalog.Shard(gained, r.shard().Index, r.shard().Count)
	}
	sheets, err := r.filter.Live(ctx, r.suite, r.shard())
	if ctx.Err() != nil { // the servers' tables may be incomplete, so --rest-of would never learn of some cases
		return errors.New("interrupted before all cases were known; nothing has run, so repeat the command")
	}
	r.Cases = slices.Repeat(slices.Concat(r.Cases, gained, sheets), max(1, r.Times))
	return err
}

func (r *opened) evidenceOptions(ctx context.Context) evidence.Options {
	target := gate.WithDigest(r.suite.Target.Identity())
	o := evidence.Options{
		Dir: r.Output.Dir, Start: r.start, Command: r.Command, Args: r.Args, Seal: r.Seal, Seed: r.Seed, BuiltIn: !fileutil.InCheckout(), Recorded: r.suite.Recorded(),
		Target: &target, TargetFlags: slices.Concat(r.Rules.FeatureWords(), transport.Flags(ctx), confine.Flags(ctx)),
		AllowNet: loopback.In(ctx).Nets(), Baseline: r.Rules.Baselines, Policy: r.Rules.Policy(),
		Render: report.HTML, Markdown: report.Markdown, Table: report.Compatibility,
	}
	if r.failed != nil {
		o.Args = slices.Concat(o.Args, r.failed.Adopted)
	}
	if r.Rules.New {
		o.TargetFlags = append(o.TargetFlags, "--new")
	}
	if r.Rules.AllowAdditions {
		o.TargetFlags = append(o.TargetFlags, "--allow-additions")
	}
	if r.suite.Oracle != nil {
		o.Oracle = new(r.suite.Oracle.Identity())
	}
	o.OracleFlag, o.TargetFlag = r.Servers.Named() // a control has no target
	return o
}

// needNoOracle reports whether every case runs on the target alone or against its own expected blocks.
func needNoOracle(cases []*scenario.Case) bool {
	return len(cases) > 0 && !slices.ContainsFunc(cases, func(c *scenario.Case) bool { return !c.Header.TargetOnly && !c.Header.OwnAnswers })
}

// skipHeld returns a function that says why a case that runs on the target alone must be skipped: a baseline's "hold" line forbids one of its
// packets. The function returns "" for any other case.
func skipHeld(set *baseline.Set) (func(*scenario.Case) string, error) {
	var holds []*quirks.List
	var reasons []string
	for file, h := range set.Holds() {
		list, err := new(quirks.List).With([]string{h.When})
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, h.Line, err)
		}
		holds, reasons = append(holds, list), append(reasons, fmt.Sprintf("held back: %s (%s:%d)", h.Reason, file, h.Line))
	}
	return func(c *scenario.Case) string {
		for i, list := range holds {
			if c.Header.TargetOnly && list.HeldBy(c) != "" {
				return reasons[i]
			}
		}
		return ""
	}, nil
}
