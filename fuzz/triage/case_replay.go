package triage

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// caseReplayer is the [tracker.Replayer] for cases.
type caseReplayer struct{ *Triage }

func (caseReplayer) Takes(b *tracker.Bug) bool { return b.Kind == tracker.Case }

func (caseReplayer) Read(ctx context.Context, file string, b *tracker.Bug) (*tracker.Bug, error) {
	c, err := caseOf(file, b)
	if err != nil {
		return nil, err
	}
	read := *b
	if read.Trigger == nil {
		read.Trigger = subject.CaseTrigger(c, 0, readsState(b.Cause))
	}
	return &read, runner.StaysLocal(c, loopback.In(ctx))
}

// caseOf returns the case of a bug. The case of a failure runs on the target alone, so that a failure of the reference cannot end the run.
func caseOf(file string, b *tracker.Bug) (*scenario.Case, error) {
	c, err := scenario.Parse(file, b.Text)
	if err != nil {
		return nil, err
	}
	c.Loose = true
	if err := verb.Check(c); err != nil {
		return nil, err
	}
	tracker.MarkUnanswered(c)
	c.Header.TargetOnly = c.Header.TargetOnly || b.Signature != "" && len(c.Header.Mixes) == 0
	return c, nil
}

func readsState(key string) bool {
	return causekey.Parse(key).Kind == causekey.Divergence && causekey.SeverityOf(key) == causekey.Data
}

func (t caseReplayer) Show(ctx context.Context, b *tracker.Bug, attempt int) (failures []*tracker.Bug, complete bool) {
	found, failures, complete := t.show(ctx, b, t.opts.Oracle == nil)
	if guard.IsNamedIn(b.Title) && guard.HasOccurred(b.Cause) { // the bug is in slotdiff's own code, so no side shows it
		return append(failures, new(*b)), false
	}
	isFiledAnswer := tracker.IsFiled(b) && b.IsAnswer()
	if complete && t.opts.Oracle != nil && isFiledAnswer { // the sides may agree only because the reference has the bug too
		_, saved, _ := t.show(ctx, b, true)
		if at := slices.IndexFunc(saved, b.IsShownBy); at >= 0 {
			saved[at].Inherited = tracker.Yes
			return saved, false
		}
	}
	at := slices.IndexFunc(failures, b.IsShownBy)
	asksReference := at >= 0 && t.mayHaveShipped(b, attempt) && CanAsk(t.opts.Oracle, t.opts.Target)
	if asksReference && shownIn(t.onReference(ctx, found[at], 0)).Failure == failures[at].Signature {
		failures[at].Inherited = tracker.Yes
	}
	return failures, complete
}

// show runs the case of a stored bug, and returns each failure or difference of the target twice: as a finding and as a bug. With asSaved, the target
// is compared with the answers that were saved with the case, not with the live reference.
func (t caseReplayer) show(ctx context.Context, b *tracker.Bug, asSaved bool) (found []*caseCause, failures []*tracker.Bug, complete bool) {
	c, err := caseOf(tracker.Case.File(), b)
	recorded := err == nil && asSaved && !c.Header.TargetOnly
	if err == nil && !recorded {
		c, err = prepare(Candidate{Case: c}, "")
	}
	if err != nil {
		return nil, nil, false
	}
	res, causes := t.run(ctx, c, runOptions{seed: b.Seed, end: true, recorded: recorded, sought: b.Cause})
	for _, n := range causes {
		if !n.Kind.OfOracle() {
			f := &caseCause{cause: n, candidate: Candidate{Case: c, Seed: b.Seed}, original: c, reduced: c, result: res, alwaysReduce: true}
			found, failures = append(found, f), append(failures, t.bugNamedLike(b, f))
		}
	}
	enterKnown(t.register, b, failures)
	isUncompared := b.IsAnswer() && res.LacksAnswers()
	return found, failures, res.PassesToEnd() && !isUncompared
}

// bugNamedLike converts a finding to a bug. If the finding's answer differs in the part that the stored bug is about, the bug gets the stored bug's
// cause. The baseline of the earlier campaign chose that part, and this campaign's baseline might choose another.
func (t caseReplayer) bugNamedLike(stored *tracker.Bug, f *caseCause) *tracker.Bug {
	b := t.bugOf(f)
	if b.IsAnswer() && slices.ContainsFunc(cause.Parts(f.reduced, f.result, deciding(f.result)), func(p verdict.Cause) bool {
		return isCause(p, stored.Cause)
	}) {
		b.Cause = stored.Cause
	}
	return b
}

func (t caseReplayer) Shrink(ctx context.Context, b *tracker.Bug) *tracker.Bug {
	defer pauseIfUnannounced(ctx, b)()
	found, failures, _ := t.show(ctx, b, t.opts.Oracle == nil)
	at := slices.IndexFunc(failures, b.IsShownBy)
	if at < 0 || t.opts.Oracle == nil && !found[at].reduced.Header.TargetOnly { // without a reference, a smaller case would get no answers
		return nil
	}
	small := t.reduce(ctx, found[at])
	if small.report.Tries == 0 {
		return nil
	}
	return t.bugOf(small)
}

// bugOf converts a finding to a bug for the campaign's collection of bugs. Even a case that is not reduced has a known trigger, because the case ends
// at the failing step.
func (t *Triage) bugOf(f *caseCause) *tracker.Bug {
	in, c := caseInput{t, f}, f.candidate
	cataloged := c.Small && c.Result != nil && c.Inherited() != ""
	reduced := cataloged || f.report.Tries > 0 && !f.report.OutOfTime
	b := t.bugOfFailure(in.failure(), subject.Proof{Hits: f.tally.Hits, Runs: f.tally.Runs, Reduced: reduced})
	b.Seed, b.Row, b.Trigger = c.runSeed(), c.Inherited(), in.Trigger()
	b.OfTable = c.isCaseOfItsRow()
	t.addCommand(b) // rebuild the replay command, now that the seed is set
	return b
}
