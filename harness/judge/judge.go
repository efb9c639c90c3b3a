// Package judge decides what an observation says about the target. Runs, replays, recordings and all fuzzers use it.
//
// [Try] is the only loop: it runs an [Input] and fills a [Table]. [Rule] reads the table and a [Policy], and returns a ruling or asks for more
// samples. A failure is weighed with the counts in the register (pool.go), and [Trial.Outcome] says what it counts as. [Public] says whether
// it may be published. [Case] turns the runs of a case into samples, and the rulings into its result. The package starts no server
// and reads no case file, and what a mask or a baseline excuses never reaches it.
//
// A trial is the reruns of one input with their ruling. A hit is a rerun that reproduces the observation. The accused side is the one that has
// failed or differed, and a control is a run of the other side alone. An authority is a reference that is right by definition, unlike the first of
// two builds.
//
// docs/dev/judge.md gives the thresholds of both policies.
//
// Between two builds, every input of a failure gets at least three reruns, so that an old crash does not excuse a higher rate. Only if those reruns
// decide nothing do the other inputs with the same signature count. The failure is then new if the reruns of all those inputs together pass the test.
// It is inherited if 24 reruns do not show it again and the reference has had it on another input. A new race with the signature of an old crash is
// therefore missed whenever the race stays away for 24 reruns.
//
// A fuzzer's input may corrupt memory, after which a server fails in changing places. So an irregular crash or hang is also inherited if
// the same input makes the reference crash, hang or send a malformed reply.
//
// A missed time limit counts as late, and passes, if it never repeats and the reference was slow too. A recording has no speed to compare with, so
// there the target only has to pass every retry. A command that never got its reply is not excused in this way.
//
// Invariant: a ruling depends only on its table and its policy, and a run that was cut short counts for neither side.
//
// Limits:
//   - A new crash at the very step of an old one counts as inherited, except in a swarm with --bugs. So may a rare new crash with the stack of an
//     old one.
//   - If a fuzzer's input makes the reference crash, hang or send a malformed reply, any irregular crash or hang of the target on that input counts
//     as inherited.
//   - Between two builds, a case is repeated at most eight times to get past the steps that end it, and not for an inherited failure that has
//     already ended 50 runs.
package judge

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/internal/runenv"
)

// Input has the functions that repeat a case, an episode of packets or a schedule on fresh servers.
type Input struct {
	// Rerun runs the input on both sides. If the reference is right by definition, Rerun may run only the side that has gone wrong, and leave the
	// other side to Control.
	Rerun func(ctx context.Context) Sample
	// Control, if not nil, runs the input alone on the side that has not gone wrong; n counts the calls. unstable is set if the side that went
	// wrong has not shown the problem in every rerun. Control may then disturb the timing, to see whether timing alone causes the problem.
	Control func(ctx context.Context, n int, unstable bool) Sample
	// Parallel is how many runs may go on at once.
	Parallel int
	// Slow is set if a run spends a long time waiting. After the first round, the reruns of two builds and the runs of Control then come in rounds
	// of at least Parallel runs.
	Slow bool
	// Settled, if not nil, reports whether another trial has made further runs needless.
	Settled func() bool
	// Register, if not zero, adds up the counts of all trials of one failure of the target. Name identifies the input in Register, so all trials of
	// one input must use the same Name. It is empty if the input is not known.
	Register register.Register
	Name     string
}

// Pools reports whether the trial of o adds its counts to the counts of other trials of the same failure, in Register. Only trials of the target's
// failures do.
func (in Input) Pools(o Observation) bool {
	return in.Register.Target != nil && !o.OfReference && o.Seen.Target.Failure != ""
}

// Try reruns an input until [Rule] can rule on the failure or difference o. If ctx ends first, the runs so far decide.
func Try(ctx context.Context, in Input, o Observation, p Policy) Trial {
	table := Table{Observation: o, HasControl: in.Control != nil}
	pools := in.Pools(o)
	for {
		if pools {
			table.Pooled = in.Register.Pooled(in.Name, o.Seen.Target.Failure)
		}
		table.Closed = ctx.Err() != nil || in.Settled != nil && in.Settled()
		tally, more := Rule(table, p)
		if more == (Request{}) {
			trial := Trial{Tally: tally, Policy: p, Table: table}
			if pools {
				trial.enter(in.Register, in.Name)
			}
			return trial
		}
		if in.Slow && isLaterRound(o, p, tally) {
			more.Reruns = max(more.Reruns, in.Parallel)
		}
		if in.Slow && more.Controls > 0 && tally.Controls >= roundSize {
			more.Controls = max(more.Controls, min(in.Parallel, maxControls-tally.Controls))
		}
		table.Reruns = append(table.Reruns, parallel.Repeat(ctx, more.Reruns, in.Parallel, func(i int) Sample {
			targetFirst := p.Sequential && (tally.Runs+i)%2 == 0
			return in.Rerun(runenv.With(ctx, func(env *runenv.Env) { env.TargetFirst = targetFirst }))
		})...)
		table.Controls = append(table.Controls, parallel.Repeat(ctx, more.Controls, in.Parallel, func(i int) Sample {
			return in.Control(ctx, tally.Controls+i, tally.Hits < tally.Runs)
		})...)
	}
}

// TargetFirst reports whether a run is to start the target's servers before the reference's. The timers of the first side are ahead, which
// can decide a race every time, so two builds take turns.
func TargetFirst(ctx context.Context) bool { return runenv.Of(ctx).TargetFirst }

// isLaterRound reports whether a trial of two builds is past its first round of reruns. Later rounds may have any size, so a slow input can fill all
// its parallel slots.
func isLaterRound(o Observation, p Policy, tally Tally) bool {
	return !o.Number && p.Sequential && tally.Runs > 0
}
