package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
)

// openFuzzing opens and probes the sides of a campaign or a reduction. The caller must close them.
func (s *session) openFuzzing(ctx context.Context, needsReference bool) (*gate.Suite, error) {
	o := s.gate.Options
	o.Fuzzing = true
	rules, err := gate.New(o)
	if err != nil {
		return nil, err
	}
	suite, err := rules.Open(ctx, s.sides())
	if err == nil && needsReference && suite.Oracle == nil {
		return nil, errors.Join(errors.New("needs a live reference. "+strings.Join(suite.Why, "\n")), suite.Close())
	}
	return suite, err
}

// open opens the sides of a campaign, and prints what they are.
func (f *campaignFlags) open(cmd *cobra.Command, needsReference bool) (err error) {
	s := newSession(cmd, f.suiteOptions)
	s.control = f.control
	base, err := s.baseCommit(cmd.Context())
	if err != nil {
		return err
	}
	f.change = s.changeSince(cmd.Context(), base)
	if f.opened, err = s.openFuzzing(cmd.Context(), needsReference); err != nil {
		return err
	}
	if f.bugsDir != "" {
		f.commit = commitOf(f.opened.Context(cmd.Context()), f.opened.Target, f.target)
	}
	if f.format != "text" {
		return nil
	}
	header := f.opened.Headline(f.oracle)
	if f.verbose {
		header = f.opened.Details()
	}
	if f.opened.Oracle == nil && f.opened.Fallback(f.oracle) == "" {
		header = "target " + strings.Replace(f.opened.Target.Identity().String(), ", command, command ", ", command ", 1)
	}
	fmt.Fprintln(s.stdout, safetext.Lines(header))
	return nil
}

// newEngine makes a fuzzer's engine, which may probe the servers for as long as its turn lasts.
func (f *campaignFlags) newEngine(ctx context.Context, use campaignUse, env campaign.Env) (campaign.Engine, error) {
	if f.inTurn && use.unsuited != nil {
		if why := use.unsuited(env); why != nil {
			return nil, campaign.UnsuitedError(why.Error())
		}
	}
	return campaign.SetUp(ctx, func(ctx context.Context) (campaign.Engine, error) { return use.engine(ctx, env) })
}
