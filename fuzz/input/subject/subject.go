// Package subject is the contract between triage and the inputs of the fuzzers. An engine runs, shrinks and describes an input. Triage decides
// how often, who is to blame, and which bug it is.
//
// Cases, traces and schedules are an [Input]. A stream of commands or packets has no format of its own: triage first reruns it on the engine's
// servers, as a [Repeatable], and it then goes on as a case.
//
// Invariant: an input never changes, and an engine never decides whether a failure counts.
package subject

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// FewSteps is the length up to which an input is short enough to identify its bug's trigger, even if its reduction was cut short.
const FewSteps = 12

// These begin the comment that records the signature in a saved input.
const (
	ReducedMark = "# reduced for: "
	FoundMark   = "# not reduced; found for: "
)

// RealTimeMark begins the comment with [Proof].RealTime.
const RealTimeMark = "# in real time: "

// Engine is implemented by an engine that reports its findings as a [Failure].
type Engine interface{ Format() Format }

// Format describes the inputs of an engine, and how it runs them.
type Format struct {
	// Takes reports whether a saved input with an extension is for this engine, and Parse reads it. file is for the error.
	Takes func(ext string, text []byte) bool
	Parse func(ctx context.Context, file string, text []byte) (Input, error)
	// Replay returns the command that runs a saved input.
	Replay func(path string) string
	// Register gets the failures of all runs.
	Register register.Register
	// Avoid learns which triggers the search should avoid. It may be nil.
	Avoid *avoid.List
	// Reference is the kind of reference that inputs can run on.
	Reference refkind.Kind
	// LooseTiming is set if an input does not fix its timing. A reference must then run together with the target, under the same load.
	LooseTiming bool
	// Simulated is set if runs are deterministic, so that a single run proves a failure.
	Simulated bool
	// Given is set if the user has supplied the only input, which is then not reduced.
	Given bool
	// Reruns limits the concurrent reruns across all trials. If it is zero, each failure occupies an episode slot until it is filed.
	Reruns int
	// Waits is set if runs mostly leave the CPU idle, so that many concurrent reruns save time.
	Waits bool
	// ShrinksStrictly is set if its reductions obey [Proof].Strict.
	ShrinksStrictly bool
}

// Repeatable is an input that triage can run again.
type Repeatable interface {
	// Run runs the input on the requested sides. An error means that the harness failed.
	Run(context.Context, Request) (target, reference Run, _ error)
}

// Input is a case, a trace or a schedule. It is safe for concurrent use, and runs its sides concurrently.
type Input interface {
	Repeatable
	// Name identifies it in the register, and Text is its file without comments.
	Name() string
	Text() []byte
	Steps() int
	// Trigger lists the features of a small input.
	Trigger() []string
	// Avoidable returns the features of a small input that its failure needs. A search avoids the failure by omitting any one of them.
	Avoidable(failure.Signature) []string
	// Virtual reports whether the input runs in virtual time: a run then repeats exactly, and another seed exercises different races.
	Virtual() bool
}

// Separable is an input with so many features that unrelated bugs share their symptoms. Triage tells them apart by leaving features out.
type Separable interface {
	Input
	Has(features []string) bool
	// Removable returns the subset of features that Without can actually remove.
	Removable(features []string) []string
	Without(features ...string) Separable
	// Needs is called on the small reproducer of a known failure. It returns the features that the found failure must depend on to be the same bug.
	// ok is false if the symptoms are unrelated.
	Needs(known, found failure.Signature) (features []string, ok bool)
	// Fits reports whether the servers allow its set-up.
	Fits() bool
}

// Request says how to run an input.
type Request struct {
	Target, Reference bool
	// Sought is the failure that the run tries to reproduce. It is empty if that is not known.
	Sought failure.Signature
	// Quick allows servers that have run other inputs.
	Quick bool
	// Reseed asks for a variant of the run. An input in virtual time adds it to its seed, and a case chooses its pauses by it.
	Reseed int
	// Unstable is set if the accused side has changed its answer. A run of the other side may then disturb the timing, to see whether that
	// explains it.
	Unstable bool
	// RealTime runs a virtual-time input in real time instead.
	RealTime bool
}

// Run is the result of running an input on one side. It is zero for a side that has not run.
type Run struct {
	Failures []*Failure
	// Reached is set if the run got to the point where the sought failure occurs, and Complete if it also skipped no part of the input.
	Reached, Complete bool
	// Altered is set if the side cannot run the input as it is, and has run the closest one.
	Altered bool
	// Answer is the side's answer at the place of the sought difference. It is nil if the run did not get there.
	Answer []string
	// Hit is set in the target's run if the input's own comparison finds what is sought. Without it, only the failures' signatures count.
	Hit bool
	// Sought is such a hit of a case, with the evidence of this run.
	Sought *Failure
	// Shifted is set if the side was delayed or set up in another way. Its answer then excuses only the very same answer.
	Shifted bool
}

// NoReply is the failure of a server that is alive and leaves a command unanswered.
const NoReply failure.Signature = "no reply"

// Failed returns a run that has one failure, of which only the signature is known. An empty signature gives a run without a failure.
func Failed(s failure.Signature) Run {
	if s == "" {
		return Run{}
	}
	return Run{Failures: []*Failure{{Signature: s}}}
}

// Find returns the failure with a signature, or nil.
func (r Run) Find(s failure.Signature) *Failure {
	if at := slices.IndexFunc(r.Failures, func(f *Failure) bool { return f.Signature == s }); at >= 0 {
		return r.Failures[at]
	}
	return nil
}

// Kind says what a failure violates, and what else could explain it.
type Kind int

// The kinds.
const (
	Fatal       Kind = iota // a crash, a hang or a sanitizer's report
	Stall                   // a hang that a busy machine could cause
	DataLoss                // an acknowledged write is gone
	Broken                  // a check that no timing excuses
	Racy                    // a check that healthy servers fail now and then
	Measurement             // a figure that is much worse than the other side's
	VirtualOnly             // a [failure.Stall]
)

// IsFatal reports whether a server has crashed, hangs, or has logged a sanitizer's report.
func (k Kind) IsFatal() bool { return k == Fatal || k == Stall }

// Failure is one failure in one run.
type Failure struct {
	Evidence
	Engine Engine
	// Input leads to the failure.
	Input     Input
	Kind      Kind
	Signature failure.Signature
	// Cause has no trigger. Located is set if it needs none, because it names a place in the server's code.
	Cause   cause.Cause
	Located bool
	// Step is how far the input had got, or zero if that is not known.
	Step int
	// OtherSide is the other side's run in the same episode.
	OtherSide Run
	// Shared is the failure that the other of two builds has at the same step of the same run in virtual time, if it has one.
	Shared failure.Signature
	// Mixed is set if a node of the reference has failed in a cluster with the target, and Control if both sides are the same server.
	Mixed, Control bool
	// Waived, if not nil, reports whether the check is a policy that the reference has been seen to violate.
	Waived func() bool
	// Row is the bug of the reference that the failure looks like, if the table of bugs has one.
	Row string
	// Done, if not nil, is called once triage has finished with a failure that the engine has reported.
	Done func()
}

// Evidence is what an engine can do with the run behind a failure.
type Evidence interface {
	// Shrink returns the failure on successively smaller inputs, beginning with its own, and how many runs that took. It stops when ctx ends. It
	// passes any other crash that it meets to stray, possibly concurrently.
	Shrink(ctx context.Context, p Proof, stray func(*Failure)) (stages []*Failure, tries int, _ error)
	// Describe describes the failure without running anything.
	Describe(Proof) Description
	// Files returns the folder of a finding. The first file is the one to replay, except for a case: that names its folder, so triage adds it.
	Files(context.Context, Proof) []evidence.File
}

// Hints is optionally implemented by [Evidence], to help with a failure that does not reproduce or is not reduced.
type Hints interface {
	// Alternatives returns variants of the failure whose inputs are more likely to reproduce it.
	Alternatives() []*Failure
	// Plainest returns the failure on an input in which a plain write takes the place of the commands, or nil if it needs those.
	Plainest(context.Context) *Failure
	// Suspects returns the features of the requests that were in flight when the failure ended its run.
	Suspects() []string
}

// Proof is what triage has found out about a failure.
type Proof struct {
	// OnlyTarget asks a reduction to keep an input on which the reference does not have the failure.
	OnlyTarget bool
	// Strict asks it to keep only an input that fails in each of several runs.
	Strict bool
	// The failure occurred in Hits out of Runs runs, and Rate says so in words. Attempts is how many runs are worth making to reproduce it.
	Hits, Runs, Attempts int
	Rate                 string
	// RealTime is how often a small virtual-time input fails in real time. It is empty for other inputs.
	RealTime string
	// Reduced is set if the reduction ran to completion, and Small also if the input has at most [FewSteps].
	Reduced, Small bool
	// Counts is set if it fails the campaign.
	Counts bool
	// Original is the failure before its reduction.
	Original *Failure
}

// Description is the human-readable form of a failure.
type Description struct {
	// Symptom is a short phrase for the title, and Text the reproducer's file.
	Symptom string
	Text    []byte
	Page    *bugpage.Page
	// Trigger, if not nil, replaces that of the input in the title.
	Trigger []string
	// Script shows the failure without slotdiff. It may be nil.
	Script []byte
	// Timeline returns a chart of the run, as HTML. It may be nil.
	Timeline func() []byte
}
