package triage

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// named is a cause together with the name that its finding gets, and with how the server failed.
type named struct {
	cause.Cause
	// general is the cause of the step as a whole, named after the first line in which the answers differ. Cause may name only one part of the
	// answer.
	general cause.Cause
	// parts are the causes that a baseline must accept. There are none for a crash, a hang or a failure of the reference.
	parts []verdict.Cause
	// fault is how the server failed. It is nil for a difference.
	fault *verdict.Fault
	// signature is empty for a difference.
	signature failure.Signature
	// step is the line of the step that shows the cause, as in [judge.Shown].Step. It is zero if that is not known.
	step int
	// busy is set if the cause is a timeout and the other side was slow too, so that a busy machine may be to blame.
	busy bool
}

// name returns the named causes in a result. An answer can differ in several parts, such as the slot and the port of a redirect. With a baseline, the
// difference is named by the first part that the baseline does not accept. So accepting the slot does not hide a wrong port, and a wrong slot is one
// finding for all commands.
func name(b *baseline.Baseline, c *scenario.Case, res *verdict.Result) (out []named) {
	if Masked(c, res) {
		return nil
	}
	for _, ca := range cause.Of(c, res) {
		step := deciding(res)
		n := named{Cause: ca, general: ca, step: judge.StepOf(step), busy: slowOnBothSides(step)}
		switch {
		case ca.Kind.OfOracle():
			n.setFault(step.Oracle.Fault, res.Sides[verdict.Oracle])
		case ca.Kind != causekey.Divergence:
			n.setFault(step.Target.Fault, res.Sides[verdict.Target])
		}
		if b != nil && (ca.Kind == causekey.Divergence || ca.Kind == cause.Invariant) {
			n.parts = slices.DeleteFunc(cause.Parts(c, res, step), func(p verdict.Cause) bool { return p.Kind != string(ca.Kind) })
		}
		if ca.Kind == causekey.Divergence && n.parts != nil {
			p := n.parts[max(0, slices.IndexFunc(n.parts, func(p verdict.Cause) bool { return b.Listed(p) == "" }))]
			n.Cause = cause.Cause{Kind: causekey.Divergence, Core: causekey.Parse(p.Key).Name(), Title: p.Title}
			if i := strings.LastIndex(n.Core, afterWord); i >= 0 {
				n.Core, n.Trigger = n.Core[:i], n.Core[i+len(afterWord):]
			}
		}
		out = append(out, n)
	}
	return out
}

// setFault notes how a server has failed, and derives the signature from f and the server's log in side. side may be nil.
func (n *named) setFault(f *verdict.Fault, side *verdict.Side) {
	var log string
	if f != nil && side != nil {
		log = side.NodeLogs[f.Node]
	}
	n.fault, n.signature = f, failure.Of(f, log)
}

// deciding returns the first step in which a side failed or the sides differ. There must be one.
func deciding(res *verdict.Result) *verdict.Step {
	return &res.Steps[slices.IndexFunc(res.Steps, func(st verdict.Step) bool {
		return st.Verdict == verdict.Fail || st.Verdict == verdict.OracleFault
	})]
}

// afterWord separates the two halves of a cause's key: what went wrong, and the input that triggers it.
const afterWord = " after "

// Judge returns the key of the first cause that a result shows, and whether the baseline accepts everything that the result shows. The key is empty if
// the result has no cause. b may be nil.
func Judge(b *baseline.Baseline, c *scenario.Case, res *verdict.Result) (key string, accepted bool) {
	causes := name(b, c, res)
	if causes == nil {
		return "", false
	}
	return causes[0].Key(), len(causes) == 1 && reasonToAccept(b, causes[0].parts) != ""
}

// Masked reports whether the difference that ended a run of a case goes away under the masks that fuzzers apply.
func Masked(c *scenario.Case, res *verdict.Result) bool {
	if res.Verdict != verdict.Fail || cause.Of(c, res) == nil {
		return false
	}
	step := deciding(res)
	want, got := step.Oracle.Given(), step.Target.Given()
	return want != nil && got != nil && slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool {
		return st.Line == step.Line && mask.SameInFuzzing(verb.Describe(c, st), want, got)
	})
}
