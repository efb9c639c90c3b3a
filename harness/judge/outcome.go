package judge

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Duty is the requirement that a failure violates. It decides what the failure counts as if the reference has it too.
type Duty string

// The values of [Duty].
const (
	Conform Duty = ""        // to behave as the reference does
	Survive Duty = "survive" // to survive the input and keep the data, whatever the reference does
	Hold    Duty = "hold"    // to pass each check of a cluster that the reference passes
	KeepUp  Duty = "keep-up" // to perform not much worse than the reference
	// TakeTurns is the duty to run in virtual time, as the reference does. Virtual time needs slotdiff's preloaded library, so that library may be to
	// blame for a failure.
	TakeTurns Duty = "take-turns"
	// TakeTurnsAlone is TakeTurns without another build to compare with. The library may be to blame, which excuses the target unless a trusted
	// reference has got through the same input.
	TakeTurnsAlone Duty = "take-turns-alone"
	// BearBreakpoints marks a failure that shows only with the breakpoints that slotdiff has put on the target. No server is blamed for it.
	BearBreakpoints Duty = "bear-breakpoints"
	// Released is a requirement that is waived, because the reference has been seen to violate it.
	Released Duty = "released"
)

// DutyOfStall returns the requirement that a server violates if it stops making progress in virtual time ([failure.Stall]).
func DutyOfStall(reference refkind.Kind) Duty {
	if reference == refkind.OtherBuild {
		return TakeTurns
	}
	return TakeTurnsAlone
}

// Outcome returns the outcome that excuses the failure of a trial or leaves it open, such as inherited or fixed. It is empty if nothing excuses the
// target. The caller then counts the failure as different if it is confirmed, and as unconfirmed otherwise.
func (t Trial) Outcome() outcome.Outcome {
	switch o := t.Table.Observation; {
	case o.Duty == TakeTurnsAlone && t.Ruling == Confirmed && t.Controls > 0:
		return outcome.VirtualOnly
	case o.Duty == TakeTurnsAlone && (t.Ruling == Confirmed || t.Ruling == Inherited):
		return outcome.Undecided
	case t.Ruling == Inherited:
		return o.Duty.shared()
	case o.OfReference && (t.Ruling == Fixed || !t.Table.HasControl):
		return outcome.Fixed
	case o.OfReference:
		return outcome.ReferenceFails
	case o.Duty == TakeTurns && t.Ruling == Confirmed:
		return outcome.VirtualOnly
	case t.Unasked() && (t.Table.HasControl || o.Seen.Reference.Unfinished):
		return outcome.Unasked
	case o.Duty == KeepUp && t.Runs > 0 && t.Hits == 0:
		return outcome.Outlier
	case t.Ruling == Rare && t.Policy.Sights:
		return outcome.Sighted
	}
	return ""
}

// shared returns the outcome of a failure that the reference has too.
func (d Duty) shared() outcome.Outcome {
	switch d {
	case Conform, TakeTurns:
		return outcome.Inherited
	case Survive:
		return outcome.InheritedUnsafe
	case BearBreakpoints:
		return outcome.Breakpoints
	}
	return outcome.Waived
}

// AsSeen rules on an observation from the one run that showed it, without reruns. It is for an input that cannot be repeated, or need not be.
func AsSeen(o Observation) Trial { return Try(context.Background(), Input{}, o, Retrying(0)) }

// Unchecked returns the count of outcomes for n checks that were left out because the reference itself fails them; see [Released].
func Unchecked(n int) (t outcome.Tally) {
	t.Add(Released.shared(), n)
	return t
}

// Standing returns the ruling for a finding that was stored with the outcome o. noise is set if the reference varies in the same way, and
// reproduces is set if the finding has shown again.
func Standing(o outcome.Outcome, noise, reproduces bool) Ruling {
	switch {
	case noise:
		return Noise
	case o.IsInherited():
		return Inherited
	case reproduces:
		return Confirmed
	}
	return Unconfirmed
}

// Until returns a copy of t in which OutOfTime says whether ctx has ended.
func (t Tally) Until(ctx context.Context) Tally {
	t.OutOfTime = ctx.Err() != nil
	return t
}
