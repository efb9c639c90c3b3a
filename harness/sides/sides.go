// Package sides opens the two servers of a run as its flags name them.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package sides

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
)

// Defaults of the flags.
const (
	DefaultOracle = "auto"
	DefaultTarget = "bundled"
	DefaultPace   = 10 // where the recording is the oracle
)

// Options are the flags that name the sides.
type Options struct {
	Oracle, Target string
	Control        bool // the target is a second instance of the oracle
	Pace           int  // of the target's clock; 0: what suits
	Progress       func(string)
}

// Sides are the drivers of a run.
type Sides struct {
	Oracle oracle.Driver // nil: the recording stands in
	Target oracle.Driver
	// Reference is who gives the right answers, live or recorded; Why says how it was chosen.
	Reference oracle.Identity
	Why       []string
	Pace      int          // of the target's clock while a step waits
	Set       *witness.Set // what the oracle answers where it is another server than the cases were recorded from; nil: as they say
}

// Open starts what the flags name. In a control run the target is the oracle's
// driver once more: its nodes are other instances of the same server.
func Open(ctx context.Context, o Options) (*Sides, error) {
	chosen, err := OpenSpec(ctx, "--oracle", o.Oracle, o.Progress)
	if err != nil {
		return nil, err
	}
	out := &Sides{Oracle: chosen.Driver, Reference: chosen.Identity, Why: chosen.Why}
	if out.Set, err = answersOf(chosen); err != nil {
		return nil, errors.Join(fmt.Errorf("--oracle: %w", err), out.Close())
	}
	if out.Oracle == nil && out.Set != nil {
		out.Reference = oracle.ParseShort(out.Set.Server)
		out.Reference.How, out.Reference.Source = oracle.Recorded, chosen.Spec.Set
	}
	switch {
	case o.Control && out.Oracle == nil:
		return nil, errors.New("control: needs a live oracle. " + strings.Join(out.Why, "\n"))
	case o.Control:
		out.Target = out.Oracle
		return out, nil
	}
	out.Pace = 1
	switch {
	case o.Pace == 0 && out.Oracle == nil && o.Target == DefaultTarget:
		out.Pace = DefaultPace
	case o.Pace > 1:
		if out.Oracle != nil || o.Target != DefaultTarget {
			return nil, errors.Join(fmt.Errorf("--pace %d: only the bundled node's clock can be another than the wall's, and real Redis beside it would fall behind: want --oracle recorded and --target %s", o.Pace, DefaultTarget), out.Close())
		}
		out.Pace = o.Pace
	}
	target, err := OpenSpec(ctx, "--target", o.Target, o.Progress)
	if err == nil && target.Recorded() {
		err = errors.New("--target recorded: a recording cannot be tested; name a server")
	}
	if err != nil {
		return nil, errors.Join(err, out.Close())
	}
	out.Target = target.Driver
	return out, nil
}

// Close ends what was opened.
func (s *Sides) Close() error {
	var errs []error
	if s.Oracle != nil {
		errs = append(errs, s.Oracle.Close())
	}
	if s.Target != nil && s.Target != s.Oracle {
		errs = append(errs, s.Target.Close())
	}
	return errors.Join(errs...)
}

// Headline says in one line who is compared. Where a recording stands in for a server that was wanted, it says why.
func (s *Sides) Headline(wanted string) string {
	how := func(id oracle.Identity) string {
		if id.How == oracle.Bundled {
			return id.Short()
		}
		return fmt.Sprintf("%s (%s)", id.Short(), id.How)
	}
	switch {
	case s.Oracle == nil && wanted == DefaultOracle:
		return fmt.Sprintf("the recorded answers of %s and %s, because no Redis can run here:\n  %s",
			s.Reference.Short(), how(s.Target.Identity()), strings.Join(s.Why[1:], "\n  "))
	case s.Oracle == s.Target:
		return "two instances of " + how(s.Reference)
	}
	return fmt.Sprintf("%s and %s", how(s.Reference), how(s.Target.Identity()))
}

// Fallback returns a warning if the recording stands in although a server was wanted, and otherwise "".
func (s *Sides) Fallback(wanted string) string {
	if s.Oracle != nil || wanted != DefaultOracle {
		return ""
	}
	return "no Redis could run here, so the recorded answers were used; `slotdiff oracle get auto` says why, and --oracle process makes this an error"
}

// Details says how the servers were chosen and what exactly they are.
func (s *Sides) Details() string {
	text := fmt.Sprintf("oracle %s\ntarget %s", strings.Join(s.Why, "\n       "), s.Target.Identity())
	if s.Pace > 1 {
		text += fmt.Sprintf("\nclock  of the target up to %d times as fast as the wall's while a step waits", s.Pace)
	}
	return text
}

// OpenSpec opens the server that a flag names.
func OpenSpec(ctx context.Context, flag, spec string, progress func(string)) (*choose.Choice, error) {
	parsed, err := oracle.ParseSpec(spec)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	c, err := choose.Open(ctx, parsed, progress)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	return c, nil
}
