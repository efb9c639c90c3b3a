package fuzzing

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// errNoReference ends a fuzzer that cannot run with --oracle none.
const errNoReference = campaign.UnsuitedError("it needs a reference")

// opened is a campaign whose servers are open, ready for [execute].
type opened struct {
	selected
	openSides
	// setup is nil for a campaign that runs several fuzzers in turns, because each turn has its own setup.
	setup *setup
}

// openSides is the open target and reference, which all fuzzers of a combined campaign share. It is zero for an engine
// without servers.
type openSides struct {
	suite *gate.Suite
	// change is the diff from the base commit to the target's source, and commit is the commit that the target was built
	// from. Each is empty if it is not known.
	change, commit string
}

// open is the second phase of a fuzz command, after the flags are checked: it opens the servers, and loads the seed
// cases. It returns the context in which to use the servers. The caller must call close on the result.
func open(ctx context.Context, c selected, f Fuzzer) (_ context.Context, _ *opened, err error) {
	hasNone := c.Servers.Oracle == servers.None
	if hasNone && c.needsReference(f) {
		return nil, nil, errNoReference
	}
	r := &opened{selected: c}
	if c.combined != nil {
		r.openSides = c.combined.openSides
	}
	if f.InProcess {
		r.setup, err = inProcess(ctx, c.Rules)
		return ctx, r, err
	}
	if c.combined == nil {
		if r.openSides, err = c.openServers(ctx, !hasNone && !f.TargetOnly && !f.ComparesNothing); err != nil {
			return nil, nil, err
		}
	}
	r.setup, err = onServers(r.suite, c.Parallel)
	if err == nil && (!f.NeedsNoSeeds || c.Corpus != "") { // a user's corpus also records inherited failures
		err = r.setup.loadSeeds(c.Corpus)
	}
	if err != nil {
		return nil, nil, errors.Join(err, r.close())
	}
	return r.suite.Context(ctx), r, nil
}

// close stops the servers, unless the other fuzzers of a combined campaign share them.
func (r *opened) close() error {
	if r.suite == nil || r.combined != nil {
		return nil
	}
	return r.suite.Close()
}

func (o Options) needsReference(f Fuzzer) bool {
	if o.Saved.IsReplayedFirst() && o.Saved.NeedsOnlyTarget() {
		return false
	}
	return !f.SelfChecking && !f.TargetOnly
}

// openServers opens the target and the reference. In text format, it prints a headline that names them.
func (c selected) openServers(ctx context.Context, needsReference bool) (s openSides, err error) {
	base, err := c.Servers.BaseCommit(ctx)
	if err != nil {
		return s, err
	}
	s.change = c.Servers.ChangeSince(ctx, base, c.Output.Warn)
	if s.suite, err = c.Servers.OpenForFuzzing(ctx, c.Rules, needsReference, c.start.Failures(), c.Output.Status()); err != nil {
		return s, err
	}
	if c.BugsDir != "" {
		s.commit = c.Servers.TargetCommit(s.suite.Context(ctx), s.suite.Target)
	}
	if c.Output.Format == "text" {
		fmt.Fprintln(c.Output.Stdout, safetext.Lines(c.headline(s.suite)))
	}
	return s, nil
}

func (o Options) headline(s *gate.Suite) string {
	switch {
	case s.Oracle == nil && s.Fallback(o.Servers.Oracle) == "":
		return "target " + strings.Replace(s.Target.Identity().String(), ", command, command ", ", command ", 1)
	case o.Output.Verbose:
		return s.Details()
	}
	return s.Headline(o.Servers.Oracle)
}
