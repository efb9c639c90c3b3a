// Package exit shapes the error with which a command ends, and carries its exit code to main. It decides no code: [outcome.ExitCode] does.
package exit

import (
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// coded is an error that carries an exit code. A command returns one after it has printed its result.
type coded struct {
	code  int
	err   error // may be nil
	rerun bool  // the code comes from a second process; see [OfRerun]
}

func (e *coded) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *coded) Unwrap() error { return e.err }

// With returns an error that carries the exit code of e, or nil if that code is 0. err may be nil. A non-nil err means that the command did not
// complete its work.
func With(e outcome.Ending, err error) error {
	e.Incomplete = e.Incomplete || err != nil
	if code := outcome.ExitCode(e); code != outcome.ExitOK {
		return &coded{code: code, err: err}
	}
	return nil
}

// After is [With] for a command whose summary has an exit code already. It combines that code with err.
func After(code int, err error) error { return With(outcome.Ending{Earlier: []int{code}}, err) }

// Failed returns the error, with its exit code, for a command whose own check has failed. why may be nil if the command has printed the reason.
func Failed(why error) error { return With(outcome.Ending{FailedCheck: true}, why) }

// Undecided returns the error, with its exit code, for a command whose own check has neither passed nor failed.
func Undecided(why error) error { return With(outcome.Ending{UndecidedCheck: true}, why) }

// OfRerun passes on the exit code of a command that has run again in a second process, even if that code is 0. The second process has
// done all the work and printed the result, so callers return this error as it is.
func OfRerun(code int, err error) error { return &coded{code: code, err: err, rerun: true} }

// IsOfRerun reports whether an error comes from [OfRerun].
func IsOfRerun(err error) bool {
	e, ok := errors.AsType[*coded](err)
	return ok && e.rerun
}

// HasCode reports whether an error comes from this package. Any other error has ended its command before there was a result.
func HasCode(err error) bool {
	_, ok := errors.AsType[*coded](err)
	return ok
}

// Code returns the exit code for the error of a command, which may be nil.
func Code(err error) int {
	if e, ok := errors.AsType[*coded](err); ok {
		return e.code
	}
	return outcome.ExitCode(outcome.Ending{Incomplete: err != nil})
}

// WithoutCode strips the exit code from err, and returns the error that is left to print. The result is nil if the command has printed everything.
func WithoutCode(err error) error {
	if e, ok := errors.AsType[*coded](err); ok {
		return e.err
	}
	return err
}

// Prefixed puts the name of a command or a flag before err, as in "--shard: ...". It returns nil for nil, and keeps any exit code that err carries.
func Prefixed(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}
