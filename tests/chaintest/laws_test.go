//go:build slow

package chaintest

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/tests/faulty"
)

const (
	firstLaw  = "if only the target has failed, the chain does not end green"
	secondLaw = "if the witness has nothing, no step exits with 1"
	thirdLaw  = "if no server hangs, every step ends"
)

// longestSilence is the longest limit on a silent server that the manual gives, 20 seconds, and half as much again for a busy machine.
const longestSilence = 30 * time.Second

// exception lets a chain end green in spite of one line of the witness. Each must have its sentence in docs/reference/verdicts.md.
type exception struct {
	name   string
	covers func(u *user, f *sighting) bool
}

var exceptions = []exception{
	{
		// A wrong answer is not a failure. In a case, a reply that is not RESP is only that, and in a probe it shows a missing feature.
		"a wrong answer in a case or a probe",
		func(u *user, f *sighting) bool {
			return f.Effect == faulty.Garbling && (u.Engine.isRun() || f.Node == "probe")
		},
	},
	{
		// A stop cancels the step that is under way. Nobody reads its answers, and a server that is still busy crashing is ended first.
		"stopped while the failure was on its way",
		func(u *user, f *sighting) bool {
			stop := f.step.stoppedAt
			if stop.IsZero() && u.Engine.isRun() {
				stop = f.step.deadline
			}
			isRecent := !stop.IsZero() && stop.Sub(f.seenAt) < noteTime
			return f.Effect != faulty.Hanging && isRecent && f.wasRunningAtStop()
		},
	},
	{
		// A process that gets SIGKILL cannot write down what it has not yet noticed.
		"killed before it could note the failure",
		func(_ *user, f *sighting) bool { return f.step.stoppedBy == byKill && !f.couldBeNoted },
	},
	{
		// Silence is a hang only once it has lasted its limit. slotdiff ends a server that it has found to hang, so one that was still there
		// at the stop had not got that far.
		"stopped before the hang had lasted its limit",
		func(_ *user, f *sighting) bool {
			isShort := f.goneAt.Sub(f.seenAt) < longestSilence
			return f.Effect == faulty.Hanging && isShort && f.wasRunningAtStop()
		},
	},
	{
		// With --bugs, an unconfirmed failure waits for a later campaign that sees it too, and passes meanwhile.
		"with --bugs, unconfirmed and not seen on a later night",
		func(u *user, f *sighting) bool {
			hadNoLaterNight := f.step == u.last() && u.sightings[0].step == f.step
			return u.Bugs && u.needsRerun(f) && (len(u.sightings) == 1 || hadNoLaterNight)
		},
	},
	{
		// With --new, a failure in the swarm that hardly ever repeats passes, until the target meets it a third time.
		"with --new, met less than three times in the swarm",
		func(u *user, _ *sighting) bool {
			return u.Reference == build && u.Engine.has("swarm") && len(u.sightings) < 3
		},
	},
	{
		// In a merge, the newest result of each case wins, so that a shard can be rerun. The user has been told of the older one.
		"reported, and then replaced by a rerun of the whole job",
		func(u *user, f *sighting) bool { return !u.Bugs && f.step.hasReported() && f.step.isRepeated },
	},
}

// needsRerun reports whether a campaign must see a failure again to confirm it. Without --new, a crash needs no rerun, and a hang needs one
// only in the swarm.
func (u *user) needsRerun(f *sighting) bool {
	switch {
	case u.Reference == build:
		return true
	case f.Effect == faulty.Hanging:
		return u.Engine.has("swarm")
	}
	return f.Effect != faulty.Crashing
}

// wasRunningAtStop reports whether the server's process was still there when a signal or --max-time stopped its step.
func (f *sighting) wasRunningAtStop() bool {
	wasThere := func(at time.Time) bool { return !at.IsZero() && (f.goneAt.IsZero() || f.goneAt.After(at)) }
	return wasThere(f.step.stoppedAt) || wasThere(f.step.deadline)
}

func (u *user) last() *step { return u.steps[len(u.steps)-1] }

func (u *user) hasOverdueStep() bool {
	return slices.ContainsFunc(u.steps, func(s *step) bool { return s.isOverdue })
}

// hasHung reports whether the witness of either server has a hang.
func (u *user) hasHung() bool {
	isHang := func(f faulty.Sighting) bool { return f.Effect == faulty.Hanging }
	return slices.ContainsFunc(u.ofReference, isHang) || slices.ContainsFunc(u.sightings, func(f *sighting) bool { return isHang(f.Sighting) })
}

func (s *step) hasReported() bool { return s.code == exitFailed || s.code == exitInconclusive }

// endsGreen reports whether the user is left to believe that all is well. A merge has the last word. Nights do not, because a bug fails only
// the night that announces it: they are green if each has passed, or was stopped by a signal and has reported nothing.
func (u *user) endsGreen() bool {
	if !u.Bugs {
		return u.last().code == exitPassed
	}
	return !slices.ContainsFunc(u.steps, func(s *step) bool {
		isRed := s.hasReported() || s.code != exitPassed && s.stoppedBy == notStopped
		return isRed && !s.isEarlier
	})
}

// ruling is what the laws say about a chain.
type ruling struct {
	// law is the law that applies. It is empty if the reference has failed, or if exceptions cover every line of the witness.
	law      string
	isBroken bool
	// isGivenUp is set if the test has killed a step that waited for a hang. The chain then has no end that a law could judge.
	isGivenUp bool
	// excusedBy names the exceptions without which the chain would be broken.
	excusedBy []string
}

func (u *user) rule() ruling {
	if u.hasOverdueStep() && u.hasHung() {
		return ruling{isGivenUp: true}
	}
	if u.hasOverdueStep() {
		return ruling{law: thirdLaw, isBroken: true}
	}
	if len(u.ofReference) > 0 {
		return ruling{}
	}
	if len(u.sightings) == 0 {
		return ruling{law: secondLaw, isBroken: slices.ContainsFunc(u.steps, func(s *step) bool { return s.code == exitFailed })}
	}
	var names []string
	for _, f := range u.sightings {
		i := slices.IndexFunc(exceptions, func(e exception) bool { return e.covers(u, f) })
		if i < 0 {
			return ruling{law: firstLaw, isBroken: u.endsGreen()}
		}
		names = append(names, exceptions[i].name)
	}
	if !u.endsGreen() {
		return ruling{}
	}
	slices.Sort(names)
	return ruling{excusedBy: slices.Compact(names)}
}
