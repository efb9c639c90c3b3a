package evidence

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file has the record that a run's summary keeps of one case.

// CaseEntry is the result of one case in one mode, strict or hardened, as a run's summary has it.
type CaseEntry struct {
	Case     string          `json:"case"`
	About    string          `json:"about,omitempty"`    // what it tests, from the comment at the top of its file
	BuiltIn  bool            `json:"built_in,omitempty"` // the case is embedded in the tool
	Scenario string          `json:"scenario"`
	Contract string          `json:"contract,omitempty"`
	Mode     string          `json:"mode"`
	Seed     uint64          `json:"seed"`
	Verdict  verdict.Verdict `json:"verdict"`
	Profile  string          `json:"profile,omitempty"`
	// Bug is the bug report for a fuzzer's finding. It is nil for any other case.
	Bug *bugpage.Page `json:"bug,omitempty"`
	// Outcomes counts what became of each step, of the final state and of its facts.
	Outcomes outcome.Counts `json:"outcomes,omitzero"`
	// Ruling is the outcome by which the case counts as inherited or fixed, and is empty for any other case. Under --new, such a case has the verdict
	// known.
	Ruling outcome.Outcome `json:"ruling,omitempty"`
	// ReferenceFailures has the lines at which the reference has crashed, hung or broken an invariant in any run. Line zero stands for the checks
	// after the last step.
	ReferenceFailures []int `json:"reference_failures,omitempty"`
	// Private has the lines of further failures that may be in a released build, such as a failure of the target that was not confirmed.
	Private []int `json:"private_failures,omitempty"`
	// NotRun marks a skip caused by the target: it lacks a feature that the case needs, or the set-up failed. FailsAsNotRun is set if
	// no baseline accepts that.
	NotRun        bool   `json:"not_run,omitempty"`
	FailsAsNotRun bool   `json:"blocked,omitempty"`
	Reason        string `json:"reason_code,omitempty"`
	Cause         string `json:"cause,omitempty"`
	// Causes are the keys of the entries of [Summary.Causes] that the case shows, in the order of its steps.
	Causes []string `json:"causes,omitempty"`
	// Differences has every occurrence of those causes, with what a baseline needs to match it.
	Differences []verdict.Cause `json:"differences,omitempty"`
	// Agreeing names the real servers that answer the case as the target does, under --oracle recorded:any.
	Agreeing []string `json:"agreeing,omitempty"`
	// Masked, Accepted and ReferenceBugs count the answers that a mask, a baseline and a known bug of the reference have excused. A case
	// that is skipped for such a bug counts as one.
	Masked        int `json:"masked,omitempty"`
	Accepted      int `json:"accepted,omitempty"`
	ReferenceBugs int `json:"reference_bugs,omitempty"`
	// EndedEarly says why the case ended before its last step although all its differences are accepted.
	EndedEarly   string `json:"ended_early,omitempty"`
	DurationMS   int64  `json:"duration_ms"`
	InputDigest  string `json:"input_digest"`
	OutputDigest string `json:"output_digest"`
	// Again is how many retries also failed, such as "1 of 2". It is omitted if there were no retries.
	Again     string   `json:"again,omitempty"`
	ReplayCmd string   `json:"replay_cmd"`
	Artifacts []string `json:"artifacts"` // relative to the run directory
	// Makes maps each node of the target side to the server that it ran. It is omitted unless the cluster was mixed.
	Makes  map[string]string `json:"makes,omitempty"`
	Phases []Phase           `json:"phases"`
	// Grids has the outcome of each cell (a single call), if the case is a sheet.
	Grids []verdict.Grid `json:"grids,omitempty"`
	// Answers is what the case adds to the compatibility table.
	Answers outcome.Answers `json:"answers,omitempty"`
	// LastLine is the line of the last step that was compared. A stored summary may lack it.
	LastLine int `json:"last_line,omitempty"`
}

// differences returns the causes of a case as a summary keeps them, each once.
func differences(causes []verdict.Cause) (out []verdict.Cause) {
	seen := map[verdict.Cause]bool{}
	for _, c := range causes {
		c.Kind, c.Input, c.Ends, c.AddedInput, c.Varies = "", "", false, false, c.New && c.Varies
		if c.Known != "" {
			c.Known, c.Intended = verdict.ReasonNotStored, !c.New && !strings.Contains(string(c.Known), outcome.NotReviewed)
		}
		if !isRuledFailure(c) {
			c.Outcome = ""
		}
		if c.General == c.Key {
			c.General = ""
		}
		if !seen[c] {
			seen[c] = true
			out = append(out, c)
		}
	}
	return out
}

// Phase is a section of a case. The steps that passed are only counted.
type Phase struct {
	Title      string          `json:"title"`
	Verdict    verdict.Verdict `json:"verdict"` // the most severe of its steps
	Steps      int             `json:"steps"`
	DurationMS int64           `json:"duration_ms"`
	Bad        []StepEntry     `json:"bad,omitempty"`
	// Passed are the steps that passed before the case's last bad step.
	Passed []Brief `json:"passed,omitempty"`
}

// StepEntry is a step that did not pass, with the recorded, the reference's and the target's answer.
type StepEntry struct {
	Line    int             `json:"line"` // in the case file; 0 for the check after the last step
	Text    string          `json:"text"`
	Verdict verdict.Verdict `json:"verdict"`
	Want    []string        `json:"want"` // the recording
	Oracle  *AnswerEntry    `json:"oracle,omitempty"`
	Target  *AnswerEntry    `json:"target,omitempty"`
	// References is what each real server answers, under --oracle recorded:any.
	References []verdict.Opinion `json:"references,omitempty"`
}

// AnswerEntry is one side's answer.
type AnswerEntry struct {
	Lines []string `json:"lines"`
	Masks []string `json:"masks,omitempty"`
	Fault string   `json:"fault,omitempty"` // "crash of a: ..."
	// AnsweredLater is set if the failure is a hang that was over when the server was asked once more.
	AnsweredLater bool `json:"answered_later,omitempty"`
}

// Sides returns the expected and actual texts that decide the step, with their names. If the reference disagrees with its recording, the texts are
// the recording's and the reference's. Otherwise they come from the reference, or the recording if there is none, and the target.
func (s *StepEntry) Sides() (wantName, gotName string, want, got []string) {
	if s.Oracle == nil && s.Target != nil {
		return "recorded", "target", s.Want, s.Target.text()
	}
	if (s.Verdict == verdict.Unknown || s.Verdict == verdict.OracleFault || s.Target == nil) && !s.isAboutTarget() {
		return "recorded", "oracle", s.Want, s.Oracle.text()
	}
	return "oracle", "target", s.Oracle.text(), s.Target.text()
}

// isAboutTarget reports whether only the target has failed in the step, or only the target departs from the recording.
func (s *StepEntry) isAboutTarget() bool {
	if s.Oracle == nil || s.Oracle.Fault != "" || s.Target == nil {
		return false
	}
	return s.Target.Fault != "" || slices.Equal(s.Oracle.Lines, s.Want) && !slices.Equal(s.Target.Lines, s.Want)
}

// text returns the lines of an answer, followed by the failure, if the server has failed.
func (a *AnswerEntry) text() []string {
	if a == nil {
		return []string{"(no answer)"}
	}
	if a.Fault == "" {
		return a.Lines
	}
	return append(slices.Clone(a.Lines), strings.Split("("+a.Fault+")", "\n")...)
}

// FirstBad returns the phase and the step that decided the case, or nil: the
// first step with the verdict of the case (an unknown may come before a fail), else
// the first that did not pass.
func (c *CaseEntry) FirstBad() (*Phase, *StepEntry) {
	decides := c.Verdict
	if decides == verdict.Known || c.NotRun {
		decides = verdict.Fail
	}
	var phase *Phase
	var step *StepEntry
	for i := range c.Phases {
		p := &c.Phases[i]
		for j := range p.Bad {
			if p.Bad[j].Verdict == decides {
				return p, &p.Bad[j]
			}
			if step == nil {
				phase, step = p, &p.Bad[j]
			}
		}
	}
	return phase, step
}

// Bad reports whether the case needs someone's attention.
func (c *CaseEntry) Bad() bool {
	return c.Verdict == verdict.Fail || c.Verdict == verdict.Unknown || c.Verdict == verdict.OracleFault || c.FailsAsNotRun
}

// Entry makes the summary's entry of a result.
func Entry(res *verdict.Result, replay string, artifacts []string) CaseEntry {
	var makes map[string]string
	if side := res.Sides[verdict.Target]; side != nil {
		makes = side.Makes
	}
	again := ""
	if res.Again != nil {
		again = res.Again.String()
	}
	var masked, accepted int
	for i := range res.Steps {
		st := &res.Steps[i]
		if st.Target != nil && len(st.Target.Masks) > 0 {
			masked++
		}
		if st.Verdict == verdict.Known {
			accepted++
		}
	}
	entry := CaseEntry{
		Case: res.Case, About: about(res.CaseText), Scenario: res.Scenario, Contract: res.Contract, Mode: res.Mode, Seed: res.Seed,
		Verdict: res.Verdict, Reason: res.Reason, Cause: safetext.Cut(res.Cause, 2*maxLineBytes), EndedEarly: res.EndedEarly,
		Agreeing: res.Agreeing, Masked: masked, Accepted: accepted, Outcomes: res.Counts(), Ruling: res.Ruling(),
		Again: again, DurationMS: millis(res.Duration), Profile: res.Profile, NotRun: res.NotRun,
		FailsAsNotRun: res.FailsAsNotRun(), InputDigest: res.InputDigest, OutputDigest: res.OutputDigest,
		ReplayCmd: replay, Artifacts: nonNil(artifacts), Makes: makes, Differences: differences(res.Causes), Phases: phases(res.Steps),
		Grids: res.Grids, ReferenceFailures: referenceFailures(res), Private: res.Private, Answers: answersOf(res), LastLine: lastLine(res),
	}
	if entry.Outcomes.Has(outcome.ReferenceBug) {
		entry.ReferenceBugs = 1
	}
	return entry
}

// phases groups consecutive steps with the same title.
func phases(steps []verdict.Step) []Phase {
	out := []Phase{}
	lastBad := len(steps) - 1
	for lastBad >= 0 && good(&steps[lastBad]) {
		lastBad--
	}
	for i := range steps {
		s := &steps[i]
		if n := len(out); n == 0 || out[n-1].Title != s.Phase {
			out = append(out, Phase{Title: s.Phase, Verdict: verdict.Pass})
		}
		p := &out[len(out)-1]
		p.Steps++
		p.DurationMS += millis(stepDuration(s))
		if severity(s.Verdict) > severity(p.Verdict) {
			p.Verdict = s.Verdict
		}
		if good(s) {
			if i < lastBad {
				p.Passed = append(p.Passed, brief(s))
			}
		} else {
			at := focusOf(s)
			p.Bad = append(p.Bad, StepEntry{
				Line: s.Line, Text: s.Text, Verdict: s.Verdict, Want: at.excerpt(s.Want, "repro.case"),
				Oracle: answer(s.Oracle, at, "oracle.txt"), Target: answer(s.Target, at, "target.txt"), References: opinions(s.References, at),
			})
		}
	}
	return out
}

func good(s *verdict.Step) bool { return s.Verdict == verdict.Pass || s.Verdict == "" }

func answer(a *verdict.Answer, at focus, file string) *AnswerEntry {
	if a == nil {
		return nil
	}
	e := &AnswerEntry{Lines: at.excerpt(a.Lines, file), Masks: a.Masks}
	if f := a.Fault; f != nil {
		e.Fault = fmt.Sprintf("%s: %s", f.Subject(), safetext.Cut(f.Detail, maxDetailBytes))
		e.AnsweredLater = f.AnsweredLater
	}
	return e
}

func opinions(all []verdict.Opinion, at focus) (out []verdict.Opinion) {
	for _, o := range all {
		out = append(out, verdict.Opinion{Servers: o.Servers, Lines: at.excerpt(o.Lines, "repro.case")})
	}
	return out
}
