package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// Defaults of the flags.
const (
	DefaultOracle = "auto"
	DefaultTarget = "bundled"
	DefaultPace   = 10 // applies if the oracle is the recording
)

// Servers are the flags that name the sides.
type Servers struct {
	Oracle, Target string
	Control        bool // the target is a second instance of the oracle
	Pace           int  // how many times as fast as real time the target's clock runs; 0 picks a default
	// Failures records the failures of both sides. If it is zero, they get a register of their own.
	Failures register.Register
	// Extras apply to both sides, but only the target is measured.
	process.Extras
}

// Sides are the drivers of a run.
type Sides struct {
	Oracle oracle.Driver // nil if the recording is the oracle
	Target oracle.Driver
	// Reference identifies the oracle, live or recorded. Why explains how it was chosen.
	Reference oracle.Identity
	Why       []string
	Pace      int          // how many times as fast as real time the target's clock runs while a step waits
	Set       *witness.Set // the oracle's answers if it is not the server that the cases were recorded from; otherwise nil
	// Any has the answers of the other real servers, if the target may answer as any of them. Otherwise it is nil.
	Any witness.References
	// Substitute is set if the flag asked for Redis 8.6.3, and the oracle is another patch release because that one cannot be had.
	Substitute bool
	// Pair is set if the sides are two builds. Set then says only when a wait is over, and need not be of the oracle's version.
	Pair bool
}

// FlagError says why the server that a flag names cannot be used.
type FlagError struct {
	// Value is empty if Err says enough.
	Flag, Value string
	Err         error
}

func (e *FlagError) Error() string {
	return strings.TrimSpace(e.Flag+" "+e.Value) + ": " + e.Err.Error()
}

func (e *FlagError) Unwrap() error { return e.Err }

// OpenSides opens both sides, whose failures a register records. In a control run they share one driver, which starts separate nodes for each.
func OpenSides(ctx context.Context, o Servers) (*Sides, error) {
	failures, unmeasured := cmp.Or(o.Failures, register.New()), o.Extras
	unmeasured.Failed = func(err error) { failures.Reference.AddFailedStart(ctx, err) }
	unmeasured.Counters, unmeasured.Breakpoints = nil, o.Breakpoints.Inert()
	chosen, err := OpenSpec(ctx, "--oracle", o.Oracle, unmeasured)
	if err != nil {
		return nil, err
	}
	out := &Sides{Oracle: chosen.Driver, Reference: chosen.Identity, Why: chosen.Why}
	if out.Set, err = answersOf(chosen); err != nil {
		return nil, errors.Join(&FlagError{Flag: "--oracle", Err: err}, out.Close())
	}
	if chosen.Spec.Set == Any {
		if out.Any, err = witness.All(); err != nil {
			return nil, &FlagError{Flag: "--oracle", Err: err}
		}
	}
	if out.Oracle == nil && out.Set != nil {
		out.Reference = oracle.ParseShort(out.Set.Server)
		out.Reference.How, out.Reference.Source = oracle.Recorded, chosen.Spec.Set
	}
	switch {
	case o.Control && out.Oracle == nil:
		return nil, errors.New("control: needs a live reference. " + strings.Join(out.Why, "\n"))
	case o.Control:
		out.Target = out.Oracle
		return out, nil
	}
	out.Pace, out.Substitute = 1, chosen.Substitute()
	switch {
	case o.Pace == 0 && out.Oracle == nil && o.Target == DefaultTarget:
		out.Pace = DefaultPace
	case o.Pace > 1:
		if out.Oracle != nil || o.Target != DefaultTarget {
			err := fmt.Errorf("--pace %d needs --oracle recorded and --target %s: no other server's clock can run fast", o.Pace, DefaultTarget)
			return nil, errors.Join(err, out.Close())
		}
		out.Pace = o.Pace
	}
	o.Failed = func(err error) { failures.Target.AddFailedStart(ctx, err) }
	target, err := OpenSpec(ctx, "--target", o.Target, o.Extras)
	o.Failed(err)
	if err == nil && target.Recorded() {
		err = &FlagError{
			Flag: "--target", Value: "recorded",
			Err: errors.New("a recording cannot be tested, it can only be the --oracle; name a server, such as cmd:./my-server"),
		}
	}
	if err != nil {
		return nil, errors.Join(err, out.Close())
	}
	failures.Target.Breakpoints = o.Breakpoints
	out.Oracle, out.Target = failures.Reference.Watch(out.Oracle), failures.Target.Watch(target.Driver)
	return out, nil
}

// Close stops the servers of both sides.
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

// Headline names the two sides in one line, and says why if the recording replaces the oracle that was wanted.
func (s *Sides) Headline(wanted string) string {
	how := func(id oracle.Identity) string {
		if id.How == oracle.Bundled {
			return id.Short()
		}
		return fmt.Sprintf("%s (%s)", id.Short(), id.How)
	}
	if s.Oracle == s.Target {
		return "two instances of " + how(s.Reference)
	}
	reference := how(s.Reference)
	if s.Any != nil {
		reference = anyServer + " (recorded)"
	}
	line := fmt.Sprintf("oracle: %s, target: %s", reference, how(s.Target.Identity()))
	if s.Oracle == nil && s.Fallback(wanted) != "" {
		line += "\nthe recorded answers stand in, because no Redis can run here:\n  " + strings.Join(s.Why[1:], "\n  ")
	}
	return line
}

// Fallback returns a warning if the recording or another release stands in for the server that was wanted, and otherwise "".
func (s *Sides) Fallback(wanted string) string {
	if s.Substitute {
		return fmt.Sprintf("Redis %[1]s could not be had, so %[2]s was used; `slotdiff oracle get redis@%[1]s` says why, "+
			"and --oracle redis@%[1]s makes this an error", references.DefaultVersion, s.Reference.Version)
	}
	if s.Oracle != nil || wanted != DefaultOracle {
		return ""
	}
	return "no Redis could run here, so the recorded answers were used; " +
		"`slotdiff oracle get auto` says why, and --oracle process makes this an error"
}

// Details says how the servers were chosen and what exactly they are.
func (s *Sides) Details() string {
	text := fmt.Sprintf("oracle %s\ntarget %s", strings.Join(s.Why, "\n       "), s.Target.Identity())
	text = strings.ReplaceAll(text, ", command, command ", ", command ") // the source of a cmd: server repeats how it is run
	if s.Pace > 1 {
		text += fmt.Sprintf("\nclock  of the target up to %d times as fast as real time while a step waits", s.Pace)
	}
	return text
}

// OpenSpec opens the server that a flag names.
func OpenSpec(ctx context.Context, flag, spec string, extras process.Extras) (*choose.Choice, error) {
	parsed, err := oracle.ParseSpec(spec)
	if err != nil {
		return nil, &FlagError{Flag: flag, Err: err}
	}
	c, err := choose.Open(ctx, parsed, extras)
	if err != nil {
		return nil, &FlagError{Flag: flag, Err: err}
	}
	return c, nil
}
