package outcome

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// The exit codes of a run, a campaign or a merge.
const (
	ExitOK           = 0
	ExitDifferent    = 1
	ExitInconclusive = 2
	ExitNothing      = 3 // the run is incomplete, or nothing was compared
)

// ExitMeanings says what each exit code means, for the help and the manual.
var ExitMeanings = [...]string{
	ExitOK:        "something was compared, and no difference is left that repeats and is not accepted",
	ExitDifferent: "the target differs, crashes, hangs or lacks a feature",
	ExitInconclusive: "inconclusive: a failure or a difference could be neither confirmed nor excused, " +
		"or the reference differs from its own recording, crashes or hangs",
	ExitNothing: "usage or internal error, an incomplete run, or nothing was compared",
}

// Ending is everything that a command's exit code depends on. The zero value gives exit code 0.
type Ending struct {
	// Cases counts the outcomes of all cases of a run or a merge, and Inputs counts the outcomes of a campaign's inputs. Either is nil if it does not
	// apply. The table in outcome.go says which code each outcome asks for, and Policy has the flags that override the table.
	Cases, Inputs *Counts
	Policy        Policy
	// EmptyShard is set if a shard has got no case and no episode. Such a shard passes although it has compared nothing, because it has done its
	// part.
	EmptyShard bool
	// Earlier has the codes that were given before: to the shards of a merge, or in the summary that a command has already written.
	Earlier []int

	// StaleBaseline is set if --fail-stale has found an unused or expired baseline entry.
	StaleBaseline bool
	// Unreached is set if --fail-unreached has found a new command or directive that no case has tested.
	Unreached bool
	// FailedCheck is set if a command's own check has failed. For example, replay has seen the bug in an extra run, although the run that it
	// reports has passed.
	FailedCheck bool
	// UndecidedCheck is set if a command's own check has had no result. For example, the target lacks a command that is needed to replay a bug.
	UndecidedCheck bool
	// Incomplete is set if --max-time or a signal has left planned work, such as a case, without an outcome. It is also set for an invalid case
	// file, and for any other error, such as a report that could not be written.
	Incomplete bool

	// Shortage is set if slotdiff has run out of files, memory or the like, which may have caused any difference.
	Shortage bool
	// SharedCodeFailed is set if code that slotdiff shares with the bundled node has panicked or looped, and no run directory reports it.
	SharedCodeFailed bool
}

// ExitCode returns the exit code of a run, a campaign or a merge. It is the only function that decides an exit code.
func ExitCode(e Ending) int {
	switch compared := e.ofComparisons(); {
	case e.SharedCodeFailed:
		return ExitDifferent
	case e.Shortage:
		return ExitNothing
	case compared == ExitInconclusive: // an entry may seem stale, or a command unused, only because its case has had no clear result
		return compared
	case e.StaleBaseline, e.Unreached:
		return ExitDifferent
	case compared != ExitOK:
		return compared
	case e.FailedCheck:
		return ExitDifferent
	case e.UndecidedCheck:
		return ExitInconclusive
	case e.Incomplete:
		return ExitNothing
	}
	return ExitOK
}

// ofComparisons returns the worst exit code that the outcomes of the cases and inputs, and the codes in Earlier, call for.
func (e Ending) ofComparisons() int {
	codes := slices.Clone(e.Earlier)
	if e.Cases != nil && !e.EmptyShard {
		codes = append(codes, e.Cases.RunExitCode(e.Policy))
	}
	if e.Inputs != nil {
		codes = append(codes, e.Inputs.ExitCode(e.Policy))
	}
	return worst(codes)
}

// worst returns the most serious of some exit codes. The order is 1 (different), 2 (inconclusive), 3 (incomplete), 0 (pass).
func worst(codes []int) int {
	for _, code := range []int{ExitDifferent, ExitInconclusive, ExitNothing} {
		if slices.Contains(codes, code) {
			return code
		}
	}
	return ExitOK
}

// RunExitCode returns the code that the outcomes of all cases of a run ask for. Too many excused problems make the run inconclusive, even though
// each alone would pass; [Counts.Doubt] in doubt.go has the limits, such as five [Rare] outcomes.
func (c Counts) RunExitCode(p Policy) int {
	code := c.ExitCode(p)
	if code != ExitDifferent && c.Doubt(p) != "" {
		return ExitInconclusive
	}
	return code
}

// ExitCode returns the worst code that any of the outcomes asks for. A run in which every case was skipped, and a campaign that compared
// no input, prove nothing, and ask for [ExitNothing].
func (c Counts) ExitCode(p Policy) int {
	proves := len(c.Ends) == 0 && c.Steps.Total() > c.Steps.Of(KindNotCompared)
	for o := range c.Ends {
		proves = proves || !o.Rule().Skips
	}
	var asked []int
	if !proves {
		asked = append(asked, ExitNothing)
	}
	ask := func(t Tally, keepsUnclear bool) {
		for o := range t {
			asked = append(asked, Policy{p.ReferenceKind, p.FailFlaky, keepsUnclear}.Exit(o))
		}
	}
	ask(c.Steps, p.KeepsUnclear && proves) // if nothing was compared, an unclear failure must count
	ask(c.Ends, false)
	ask(c.Facts, false) // a fact of a snapshot has no input that a later campaign could rerun
	return worst(asked)
}

// Policy holds the user's choices that affect the exit code.
type Policy struct {
	// ReferenceKind is another build (--new), which lets inherited and fixed failures pass, or zero for any other kind.
	ReferenceKind refkind.Kind `json:"new,omitempty"`
	// FailFlaky fails a case or an input that passed only when it was retried.
	FailFlaky bool `json:"fail_flaky,omitempty"`
	// KeepsUnclear lets an unclear failure pass if it can wait for a later campaign to confirm it (see [Outcome.Waits]). It is set for a campaign
	// with a directory of bugs.
	KeepsUnclear bool `json:"keeps_unclear,omitempty"`
}

// PolicyFor returns the policy for a kind of reference, without further choices.
func PolicyFor(k refkind.Kind) (p Policy) {
	if k == refkind.OtherBuild {
		p.ReferenceKind = k
	}
	return p
}

// Exit returns the exit code that one outcome asks for.
func (p Policy) Exit(o Outcome) int {
	switch r := o.Rule(); {
	case p.FailFlaky && r.FlakyExit != 0:
		return r.FlakyExit
	case p.ReferenceKind == refkind.OtherBuild && r.NotNew, p.KeepsUnclear && o.Waits():
		return ExitOK
	default:
		return r.Exit
	}
}

// Advice returns a hint for the user if --new would make a failing run pass, and "" otherwise.
func (c Counts) Advice(p Policy) string {
	withNew := p
	withNew.ReferenceKind = refkind.OtherBuild
	if c.ExitCode(p) == ExitOK || c.ExitCode(withNew) != ExitOK {
		return ""
	}
	return "nothing is new in the target: with --new, the exit code is 0"
}
