package baseline

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/oracle"
)

// Against says which server's answers the target is held to, so that its bugs can be named. It is Redis 8.6.3 until this is called.
func (b *Baseline) Against(reference oracle.Identity) { b.reference = reference }

// nameBugs says which of a step's causes are known bugs: of the target, or of the reference if the target has the fix. It accepts a fix if
// a baseline says so.
func (b *Baseline) nameBugs(c *scenario.Case, step *verdict.Step, found []verdict.Cause) {
	if step.Verdict != verdict.Fail {
		return
	}
	for _, bug := range bugs.Met(c) {
		remark, advice, fixed := b.remarkOn(bug, c, step)
		if remark == "" {
			continue
		}
		for i := range found {
			v := &found[i]
			v.Title, v.Bug, v.Remark = v.Title+"; "+remark, bug.Name, remark+advice
			if fixed && v.Known == "" {
				v.Known, v.Outcome = verdict.Acceptance(b.AcceptFix(bug)), outcome.FixedAnswer
			}
			if key := causekey.Parse(v.Key); c.Header.OwnAnswers { // bugs whose symptoms look alike stay apart
				key.After = bug.Name
				v.Key, v.Exact = cause.Stable(key.String()), ""
			}
		}
		return
	}
}

// remarkOn returns what a failed step has to do with a bug, or "". fixed is set if the target fails because it does not have it.
func (b *Baseline) remarkOn(bug *bugs.Bug, c *scenario.Case, step *verdict.Step) (remark, advice string, fixed bool) {
	steps, shows := bug.Shows[c.Name()]
	number, release := stepNumber(c, step), bug.ReleaseOf(b.target)
	switch {
	case c.Header.OwnAnswers:
		return fmt.Sprintf("the case tests for bug %s of %s", bug.Name, bug.In[0].Title()), "", false
	case !shows:
		return "", "", false
	case step.Faulty() && len(steps) == 0 && release != "":
		return fmt.Sprintf("this is bug %s of %s", bug.Name, release.Title()),
			fmt.Sprintf("; the baseline line \"skip | bugs=%s | REASON\" puts it aside", release.Series()), false
	case step.Faulty() || len(steps) == 0: // a bug shows either as a failure or in the answers to its steps
		return "", "", false
	case number < steps[0] || step.Line == 0: // the step comes before the bug shows, or is the final state
		return "", "", false
	}
	all, err := witness.All()
	if err != nil {
		panic(err) // they are embedded
	}
	expected := c.StepList()[number-1].Original()
	has := bug.ReleaseOf(b.reference)
	if b.ReferenceKind == refkind.OtherBuild { // the answer says whether one of two builds has the bug, and only in a step that the table names
		has = ""
		for _, r := range all.WithRedis(c) {
			if lines, ok := r.Answer(number, expected); ok && slices.Contains(steps, number) && compare.SameDespiteDialect(lines, step.Want) {
				has = cmp.Or(has, bug.ReleaseOf(r.Server))
			}
		}
	}
	for _, r := range all.WithRedis(c) {
		lines, ok := r.Answer(number, expected)
		if !ok || !compare.SameDespiteDialect(lines, step.Target.Lines) {
			continue
		}
		wasFixed := !compare.SameDespiteDialect(lines, step.Want)
		if has != "" && bug.FixedIn(r.Server) && wasFixed {
			return fmt.Sprintf("%s has bug %s here", has.Title(), bug.Name), "; the baseline line \"ok | fixes=all | REASON\" accepts the fix", true
		}
		if has := bug.ReleaseOf(r.Server); has != "" && slices.Contains(steps, number) {
			return fmt.Sprintf("this is bug %s of %s", bug.Name, has.Title()), "", false
		}
	}
	return "", "", false
}
