package replay

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Finding is what a fuzzer saw when it saved a case.
type Finding struct {
	Kind  string `json:"kind"`
	Cause string `json:"cause"`
	Title string `json:"title"`
	// Signature identifies a failure, such as a crash. It is empty for a wrong answer, and in the findings of early releases.
	Signature failure.Signature `json:"signature"`

	// unconfirmed is set if the campaign could not confirm the finding. Cause may then be in the engine's own words, which no run of the case uses.
	unconfirmed bool
}

// FindingOf returns the finding whose case is in a file. It returns nil if no finding.json with a cause is next to it.
func FindingOf(file string) *Finding {
	if filepath.Base(file) != reproFile {
		return nil
	}
	var f Finding
	text, err := readText(filepath.Join(filepath.Dir(file), findingFile))
	if err != nil || json.Unmarshal(text, &f) != nil || f.Cause == "" {
		return nil
	}
	f.unconfirmed = strings.HasPrefix(f.Cause, f.Kind+" unconfirmed ")
	f.Cause = strings.Replace(f.Cause, f.Kind+" unconfirmed ", f.Kind+" ", 1) // "unconfirmed" is the campaign's verdict, which a run's causes lack
	return &f
}

// copyDiffers matches the cause that the swarm gives to wrong data on a replica or after a restart, and captures the aspect of the data that differs. The
// finding's case shows the same bug under another cause, in a step "dataset same".
var copyDiffers = lazyre.New(`^invariant swarm (?:replicas: .*? master in|restarts: .*? changes) (.*?)(?: after .*)?$`)

// is reports whether c is the finding's cause. A crash must have the same stack as the finding. If the finding has no stack, any failure of the same kind
// matches.
func (f *Finding) is(c verdict.Cause) bool {
	if c.Key == cause.Stable(f.Cause) || c.General == f.Cause {
		return true
	}
	if m := copyDiffers.FindStringSubmatch(f.Cause); m != nil {
		return c.Kind == string(cause.Invariant) && strings.Contains(c.Title, " differs in "+m[1])
	}
	own, got := causekey.Parse(cause.Stable(f.Cause)), causekey.Parse(c.Key)
	own.After, got.After = "", ""
	return causekey.Fatal(f.Kind) && c.Kind == f.Kind && (own == got || !f.Signature.HasStack())
}

// endsIn reports whether c is a difference at the last step of an unconfirmed finding, whose case ends where its engine saw a difference.
func (f *Finding) endsIn(c verdict.Cause, lastLine int) bool {
	return f.unconfirmed && f.Kind == causekey.Divergence && c.Kind == f.Kind && c.Line == lastLine && c.Known == ""
}

// ShownBy reports whether a result has the finding's cause, accepted or not.
func (f *Finding) ShownBy(r *verdict.Result) bool { return slices.ContainsFunc(r.Causes, f.is) }

// Confirmation is the result of looking for a finding.
type Confirmation struct {
	*Finding
	// Shown is set if the finding reproduced. If it did not, Reached says whether the case ran to its end each time; only then is the finding known to be
	// gone.
	Shown, Reached bool
	// Uncompared is set if the finding is a wrong answer, and neither its case nor a live reference has said what is right.
	Uncompared bool
	// Line is the line of the step that shows the finding, and Earlier is the number of other differences before that step.
	Line, Earlier int
}

// Confirm runs the case of a finding until the finding shows: at least once, and at most times times. A run does not stop at any other difference, because
// the campaign's baseline may have accepted that difference, or the target may be another server than the one that was fuzzed.
func (f *Finding) Confirm(ctx context.Context, s *gate.Suite, c *scenario.Case, seed uint64, times int) Confirmation {
	lastLine := 0
	for _, st := range c.Steps() {
		lastLine = st.Line
	}
	shows := func(c verdict.Cause) bool { return f.is(c) || f.endsIn(c, lastLine) }
	cfg := runner.Config{
		Oracle: s.Oracle, Target: s.Target, Pace: s.Pace, Probed: s.Probed, Seed: seed, Mode: s.Modes()[0], Omit: s.Baseline.Omit(),
		ReferenceKind: refkind.OfLive(s.Pair),
		Causes: func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
			causes := cause.Parts(c, res, step)
			for i := range causes {
				isAtEnd := f.endsIn(causes[i], lastLine) && !s.Baseline.ListsAll(c, res, step)
				if !f.is(causes[i]) && !isAtEnd && causes[i].Kind == causekey.Divergence {
					causes[i].Known = "not the finding"
				}
			}
			return causes
		},
	}
	twin.Judge(c) // a bug in slotdiff's own model of Redis shows only if the model runs the case too
	out := Confirmation{Finding: f, Reached: true}
	for range max(1, times) {
		res := runner.Run(ctx, s.Lay([]*scenario.Case{c})[0], cfg)
		if i := slices.IndexFunc(res.Causes, shows); i >= 0 {
			return Confirmation{Finding: f, Shown: true, Line: res.Causes[i].Line, Earlier: i}
		}
		if guard.HasOccurred(f.Cause) { // the finding is a bug in slotdiff's own code, which the target need not have
			return Confirmation{Finding: f, Shown: true}
		}
		out.Uncompared = f.Kind == causekey.Divergence && res.LacksAnswers()
		out.Reached = out.Reached && res.PassesToEnd() && !out.Uncompared
	}
	return out
}

func (c Confirmation) String() string {
	switch {
	case c.Shown && c.Earlier > 0:
		return fmt.Sprintf("the finding reproduces at line %d, after other differences that the run below may stop at: %s", c.Line, c.Cause)
	case c.Shown:
		return "the finding reproduces: " + c.Cause
	case c.Reached:
		return "the finding does not reproduce: " + c.Cause
	case c.Uncompared:
		return "the finding could not be tested, because its case lacks the reference's answers: " + c.Cause
	}
	return "the finding could not be tested, because its case ends early: " + c.Cause
}
