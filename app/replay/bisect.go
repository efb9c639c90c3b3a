package replay

import (
	"context"
	"errors"
	"slices"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
)

// ForBisect translates the result of a replay into an exit code for git bisect run, which would take slotdiff's usual codes 2 and 3 for "bad". target is
// the value of --target.
func (s *Seen) ForBisect(ctx context.Context, target string, err error) error {
	code, c := exit.BisectSkip, s.Confirmation
	switch {
	case ctx.Err() != nil:
		code = exit.BisectAbort
	case s.Bisected != nil:
		code = *s.Bisected
	case s.Replayed != nil:
		code = exit.BisectCode(s.Replayed)
	case s.Results == nil && !isUnusable(target, err): // this error would recur at every commit
		code = exit.BisectAbort
	case c != nil && (c.Shown || slices.ContainsFunc(s.Results, c.ShownBy)):
		code = exit.BisectBad
	case c != nil && c.Reached, c == nil && err == nil:
		code = exit.BisectGood
	case c == nil && slices.ContainsFunc(s.Results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail }):
		code = exit.BisectBad
	}
	return exit.ForBisect(code, err)
}

// isUnusable reports whether an error says that a target, which was named correctly, does not start or fails a probe.
func isUnusable(target string, err error) bool {
	if e, ok := errors.AsType[*gate.FlagError](err); ok {
		spec, err := oracle.ParseSpec(target)
		return e.Flag == "--target" && err == nil && spec.Kind != oracle.SpecRecorded
	}
	_, failsProbe := errors.AsType[gate.ProbeError](err)
	return failsProbe || errors.Is(err, clock.ErrOnlyTargetIsReal)
}

// AbortBisect makes git bisect stop at an error that came before a replay with --bisect could start, such as a wrong argument.
func AbortBisect(args []string, err error) error {
	bisects := slices.ContainsFunc(args, func(arg string) bool { return arg == "--bisect" || arg == "--bisect=true" })
	if bisects && err != nil && !exit.HasCode(err) {
		return exit.ForBisect(exit.BisectAbort, err)
	}
	return err
}
