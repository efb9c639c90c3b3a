package judge

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Class says how much proof a failure or a difference needs.
type Class string

// The values of [Class].
const (
	Difference Class = "difference" // an answer, a state or a timeout that timing could explain
	Broken     Class = "broken"     // a failure that timing cannot explain, such as a broken invariant
	Fatal      Class = "fatal"      // a crash, a hang or a sanitizer's report
)

// Shown is what one side showed in one run: an answer or a failure. It is zero if the side showed neither, for example because it did not get to the
// step.
type Shown struct {
	// Answer has the lines of the side's answer. Beside a Failure, they are the part that arrived before the failure, if that is known.
	Answer  []string          `json:"answer,omitzero"`
	Failure failure.Signature `json:"failure,omitempty"`
	// Step is where the failure occurred. Later steps have larger numbers.
	Step int `json:"step,omitempty"`
	// Unfinished is set if the side was not given the input, or if something else ended its run early. Such a run is no evidence that the side
	// survives the input.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Sample is one run of an input.
type Sample struct {
	Reference Shown `json:"reference"`
	Target    Shown `json:"target"`
	// Hit is set if the engine's own comparison, with its masks and its baseline, finds the observation in this run.
	Hit bool `json:"hit,omitempty"`
	// Shifted is set if the reference was delayed or set up in another way for this run. No mask is learned from such an answer: it excuses the target
	// only for exactly the same answer.
	Shifted bool `json:"shifted,omitempty"`
}

// Observation is what an engine has seen: a failure of one side, or else different answers.
type Observation struct {
	// Place names the step, the field or the check, for the reader of samples.jsonl.
	Place string `json:"place"`
	Class Class  `json:"class"`
	// Seen is the run that first showed the observation. If Seen has neither answers nor a failure, the judge only counts [Sample].Hit in the reruns.
	Seen Sample `json:"seen"`
	// OfReference is set if the reference, not the target, is the side that has gone wrong.
	OfReference bool `json:"of_reference,omitempty"`
	// Exact is set if a mask already says how far the answer may vary. The target is then excused only for an answer that the reference has given too.
	Exact bool `json:"exact,omitempty"`
	// Number is set if each answer is the value of a counter.
	Number bool `json:"number,omitempty"`
	// MustReturn is set if the problem has to reproduce before the other side's runs can excuse it. A timeout is an example: a busy machine causes
	// one on either side.
	MustReturn bool `json:"must_return,omitempty"`
	// Reduced is set if the input is minimal. Two crashes at the same step then count as one failure, even with different stacks.
	Reduced bool `json:"reduced,omitempty"`
	// ByStack is set if two crashes with different stacks never count as the same failure. A campaign with --bugs needs that, because it reports each
	// stack once.
	ByStack bool `json:"by_stack,omitempty"`
	// Fuzzed is set if the input may corrupt memory, which shows differently in each run and each build.
	Fuzzed bool `json:"fuzzed,omitempty"`
	// Racy is set if the input does not fix the timing, so that each side may hit the same race on another input.
	Racy bool `json:"racy,omitempty"`
	// Listed is set if the table of known bugs says that this very build of the reference has the failure.
	Listed bool `json:"listed,omitempty"`
	// Duty says what the failure counts as if the reference has it too.
	Duty Duty `json:"duty,omitempty"`
	// Waited counts the reruns of an input that an earlier campaign left unconfirmed, up to the rerun that showed the failure again.
	Waited register.Counts `json:"waited,omitzero"`
}

// Table is a failure or a difference with all the runs that were made to judge it.
type Table struct {
	Observation
	// Pooled has the counts that other trials of the same failure of the target have left in the register.
	register.Pooled
	// Reruns are runs of both sides. Controls are runs of only the side that has not gone wrong. HasControl says whether the input can run that
	// way.
	Reruns     []Sample `json:"reruns"`
	Controls   []Sample `json:"controls,omitempty"`
	HasControl bool     `json:"has_control,omitempty"`
	// Closed is set if no more samples can be taken.
	Closed bool `json:"closed,omitempty"`
}

func (t *Table) all() []Sample { return slices.Concat([]Sample{t.Seen}, t.Reruns, t.Controls) }

// sides returns what the accused side and the other side showed in a sample.
func (t *Table) sides(s Sample) (accused, other Shown) {
	if t.OfReference {
		return s.Reference, s.Target
	}
	return s.Target, s.Reference
}

// Trial is the runs that were made to judge one problem, with their ruling. It is a line of samples.jsonl.
type Trial struct {
	Tally
	Policy Policy `json:"policy"`
	Table  Table  `json:"table"`
}

// Unasked reports whether the time ran out before the other side, which has not gone wrong, got the input again.
func (t Trial) Unasked() bool {
	if t.Policy.Sequential || !t.Table.HasControl {
		return t.OutOfTime && t.Runs == 0
	}
	return t.OutOfTime && t.Controls == 0
}

// OfOtherSide returns the first failure, in any run of the trial, of the side that is not on trial, or "".
func (t Trial) OfOtherSide() (first failure.Signature) {
	for _, s := range t.Table.all() {
		_, other := t.Table.sides(s)
		first = cmp.Or(first, other.Failure)
	}
	return first
}

// maxSaved is the size in bytes of the largest trial that is saved in full. A larger one keeps only its place and counts.
const maxSaved = 1 << 20

// Saved returns the trial as a line for samples.jsonl. It returns nil if the trial had no runs after the first.
func (t Trial) Saved() outcome.Trials {
	if t.Runs+t.Controls == 0 {
		return nil
	}
	failed := slices.ContainsFunc(t.Table.all(), func(s Sample) bool { return s.Reference.Failure != "" })
	line, _ := json.Marshal(t) // it cannot fail: a trial has only strings, numbers and flags
	if len(line) > maxSaved {
		line, _ = json.Marshal(struct {
			Tally
			Place string `json:"table_too_large"`
		}{t.Tally, t.Table.Place})
	}
	var at []int
	for _, s := range t.Table.all() {
		if isServerFailure(s.Reference.Failure) {
			at = append(at, s.Reference.Step%afterLastLine)
		}
	}
	saved := outcome.Trials{{JSON: line, ReferenceFailed: failed, FailedAt: at}}
	if seen := t.Table.Seen.Target; isServerFailure(seen.Failure) && t.Ruling != Confirmed {
		saved[0].UnprovenAt = []int{seen.Step % afterLastLine}
	}
	return saved
}

// isServerFailure reports whether a failure is a crash, a hang or a broken invariant.
func isServerFailure(f failure.Signature) bool {
	return f != "" && f != failure.SetUp && f != notAsRecorded
}

// afterLastLine is [Shown].Step for the checks at the end of a case.
const afterLastLine = math.MaxInt32

// notAsRecorded is the failure of a side whose answer differs from the recording.
const notAsRecorded failure.Signature = "not as recorded"
