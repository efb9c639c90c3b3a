package triage

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// caseInput adapts a finding to package subject: its case is the [subject.Input], and the finding itself is the [subject.Evidence].
type caseInput struct {
	triage  *Triage
	finding *caseCause
}

func (in caseInput) failure() *subject.Failure {
	return &subject.Failure{Evidence: in, Input: in, Cause: in.finding.cause.Cause, Signature: in.finding.cause.signature}
}

// caseCauseOf is the inverse of [caseInput.failure].
func caseCauseOf(f *subject.Failure) *caseCause { return f.Input.(caseInput).finding }

func (in caseInput) Name() string {
	return digestOfSteps(in.finding.reduced, in.finding.candidate.runSeed(), in.finding.end)
}

// Text returns the case as a file, with the reference's answers as its expected blocks.
func (in caseInput) Text() []byte {
	answered, _ := record(in.finding.reduced, in.finding.result, in.triage.opts.Oracle) // filesOf calls record too, and reports its error
	return scenario.Format(cmp.Or(answered, in.finding.reduced))
}

func (in caseInput) Steps() int { return len(in.finding.reduced.StepList()) }

func (in caseInput) Trigger() []string {
	f := in.finding
	return subject.CaseTrigger(f.reduced, f.cause.step, readsState(f.cause.Key()))
}

func (in caseInput) Avoidable(failure.Signature) []string { return subject.Avoidable(in.Trigger()) }

func (caseInput) Virtual() bool { return false }

func (in caseInput) Describe(subject.Proof) subject.Description {
	symptom := symptomOf(in.finding.cause)
	trigger := slices.DeleteFunc(in.Trigger(), func(name string) bool { return strings.HasPrefix(symptom, name) })
	return subject.Description{Symptom: symptom, Text: in.Text(), Page: pageOf(in.finding), Trigger: trigger}
}

// Files returns the evidence from before the reduction: the original case, and the transcript and the log that the engine saw.
func (in caseInput) Files(context.Context, subject.Proof) []evidence.File {
	f := in.finding
	files := []evidence.File{{Name: "original" + scenario.Ext, Data: scenario.Format(f.original)}}
	for name, text := range map[string]string{"seen.txt": f.candidate.Transcript, "seen.log": f.candidate.Log} {
		if text != "" {
			files = append(files, evidence.File{Name: name, Data: []byte(text)})
		}
	}
	return files
}

// Run implements [subject.Repeatable]. If the target is requested, the case's header decides whether the reference runs with it.
func (in caseInput) Run(ctx context.Context, r subject.Request) (target, reference subject.Run, _ error) {
	switch {
	case r.Target:
		target, reference = in.rerun(ctx)
	case in.compares():
		reference = in.control(ctx, r.Reseed, r.Unstable)
	default:
		reference = in.triage.onReference(ctx, in.finding, r.Reseed)
	}
	return target, reference, nil
}

// compares reports whether the finding is an answer that differs from the reference's.
func (in caseInput) compares() bool {
	return in.finding.cause.Kind == causekey.Divergence && !in.finding.reduced.Header.TargetOnly
}

func (in caseInput) rerun(ctx context.Context) (target, reference subject.Run) {
	t, f := in.triage, in.finding
	res, causes := t.run(ctx, f.reduced, f.runOptions(f.end))
	target, reference = in.answers(res)
	target.Failures = failureAmong(causes, false).asRun(f.reduced, f.reduced).Failures
	reference.Failures = failureAmong(causes, true).asRun(f.reduced, f.reduced).Failures
	// The same cause at an earlier step does not count as a hit, because that is what a race looks like.
	if i := f.shownBy(causes); i >= 0 && (f.cause.Kind != causekey.Divergence || deciding(res).Line == lastStep(f.reduced).Line) {
		hit := *f
		hit.result, hit.cause = res, causes[i]
		target.Hit, target.Sought = true, caseInput{t, &hit}.failure()
	}
	return target, reference
}

// answers returns what the sides have answered to the last step.
func (in caseInput) answers(res *verdict.Result) (target, reference subject.Run) {
	ours, theirs := answersAt(res, lastStep(in.finding.reduced))
	return subject.Run{Answer: in.relevant(ours)}, subject.Run{Answer: in.relevant(theirs)}
}

// relevant narrows a full snapshot to the one difference that the finding is about, whatever else varies. It returns other answers as they are.
func (in caseInput) relevant(answer []string) []string {
	if key := causekey.Parse(in.finding.cause.Key()); key.Subject == causekey.Snapshot && key.Got != "" {
		step := deciding(in.finding.result)
		all := state.Differences(step.Want, step.Target.Lines)
		if at := slices.IndexFunc(all, func(d state.Difference) bool { return d.Want.Kind == key.Got }); at >= 0 {
			return state.Select(answer, all[at:at+1])
		}
	}
	return answer
}

func lastStep(c *scenario.Case) *scenario.Step {
	steps := c.StepList()
	return steps[len(steps)-1]
}

// answersAt returns the answers to a step.
func answersAt(res *verdict.Result, step *scenario.Step) (target, reference []string) {
	if at := slices.IndexFunc(res.Steps, func(st verdict.Step) bool { return st.Line == step.Line }); at >= 0 {
		return res.Steps[at].Target.Given(), res.Steps[at].Oracle.Given()
	}
	return nil, nil
}
