package report

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file writes the result, with which a run and a campaign end alike.

// noReference is the value of [evidence.Summary].Witness in a campaign that tests the target alone.
const noReference = "none"

// endings has a word for each exit code.
var endings = map[int]string{
	outcome.ExitOK: "passed", outcome.ExitDifferent: "failed", outcome.ExitInconclusive: "inconclusive", outcome.ExitNothing: "incomplete",
}

// maxLeftOut is how many reasons the result names without -v, so that it fits a screen.
const maxLeftOut = 4

// resultText says how a run has ended, what it has tested and left out, and what to do next. The path of the report comes last.
func resultText(s *evidence.Summary, list []finding, dir string, opts Options) string {
	lines := []string{
		style[worst(s)].Bold(true).Render(fmt.Sprintf("result: %s (exit code %d)%s", safetext.EscapeAll(ending(s, list)), s.ExitCode, clockWarning(s))),
		"tested: " + safetext.EscapeAll(tested(s)) + ", in " + took(s.DurationMS),
	}
	for _, f := range fuzzers(s) {
		lines = append(lines, fmt.Sprintf("  %-9s %s", f.Name, f.Value))
	}
	if opts.Verbose {
		lines = append(lines, faint.Render(fmt.Sprintf("outcomes: steps or inputs %s; final states %s; values in cluster states %s", s.Outcomes.Steps, s.Outcomes.Ends, s.Outcomes.Facts)))
	}
	for _, line := range s.Bugs.Joined {
		lines = append(lines, safetext.EscapeAll(line))
	}
	reasons := leftOut(s)
	if more := len(reasons) - maxLeftOut; more > 1 && !opts.Verbose {
		reasons = append(reasons[:maxLeftOut], fmt.Sprintf("%d more things, which the report lists", more))
	}
	for _, reason := range reasons {
		lines = append(lines, "left out: "+safetext.EscapeAll(reason))
	}
	for _, step := range nextSteps(s, list, dir) {
		lines = append(lines, "next: "+step)
	}
	lines = append(lines, s.Bugs.Headline)
	if len(list) > 0 {
		lines = append(lines, conclusion(s, list))
	} else if s.Campaign != nil && s.Campaign.Incomplete == "" && s.ExitCode == outcome.ExitOK {
		lines = append(lines, nothingFound(s))
	}
	if s.Campaign != nil && s.Campaign.Index != "" {
		lines = append(lines, faint.Render("bugs: "+safetext.EscapeAll(s.Campaign.Index)))
	}
	if dir != "" {
		lines = append(lines, faint.Render("report: "+path.Join(dir, "report.html")))
	}
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n") + "\n"
}

// clockWarning returns a warning for the end of a headline if the target could not run in virtual time. The swarm then ran in real time, where it
// finds less. Otherwise it returns "".
func clockWarning(s *evidence.Summary) string {
	if slices.ContainsFunc(s.LeftOut, func(line string) bool { return strings.Contains(line, clock.OnlyTargetIsReal) }) {
		return "; " + clock.OnlyTargetIsReal
	}
	return ""
}

// nothingFound returns the last line of a campaign that has passed. It says "nothing else" if the result has listed something that does not fail the
// campaign.
func nothingFound(s *evidence.Summary) string {
	listed := len(s.Bugs.Others) > 0 || s.Campaign.Withheld != "" || len(asides(s)) > 0
	if listed || s.Outcomes.Has(outcome.Accepted) || s.Outcomes.Steps.Waiting() > 0 {
		return "nothing else was found"
	}
	return "nothing was found"
}

// ending returns the word for the exit code, such as "failed". It adds the reason, unless the findings above the result make that obvious.
func ending(s *evidence.Summary, list []finding) string {
	word := endings[s.ExitCode]
	switch {
	case doubt(s) != "":
		return doubt(s)
	case s.ExitCode == outcome.ExitOK:
		return word
	case whyUnfinished(s) != "" && s.ExitCode != outcome.ExitNothing:
		return word + ", and incomplete: " + whyUnfinished(s)
	case whyUnfinished(s) != "":
		return word + ": " + whyUnfinished(s)
	case s.ExitCode == outcome.ExitNothing && comparedNothing(s):
		return word + ": nothing was compared"
	case s.ExitCode == outcome.ExitInconclusive && len(list) > 0:
		return strings.TrimSuffix(word+": "+list[0].meaning(), ": ")
	case s.ExitCode != outcome.ExitNothing && len(list) == 0 && len(s.Unsteady) > 0:
		return word + ": a failure did not repeat"
	case hasTooManyRare(s, list):
		return word + ": too many differences did not repeat"
	case s.ExitCode == outcome.ExitDifferent && allInherited(list):
		return word + ": the target has a bug that the reference has too"
	}
	return word
}

// allInherited reports whether there are findings, and both servers show each of them.
func allInherited(list []finding) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(f finding) bool { return f.word() != outcome.WordInherited })
}

// hasTooManyRare reports whether a campaign is inconclusive because too many differences did not repeat, although each of them alone would pass.
func hasTooManyRare(s *evidence.Summary, list []finding) bool {
	unexplained := s.ExitCode == outcome.ExitInconclusive && len(list) == 0
	return unexplained && s.Campaign != nil && s.Outcomes.Has(outcome.Unconfirmed)
}

// whyUnfinished says why a run or a campaign has ended early, such as "stopped by --max-time 1m0s". It is empty if all the work was done.
func whyUnfinished(s *evidence.Summary) string {
	switch {
	case s.Campaign != nil:
		return s.Campaign.Incomplete
	case !s.Interrupted:
		return ""
	case strings.HasPrefix(s.Stopped, "--"):
		return "stopped by " + s.Stopped
	}
	return cmp.Or(s.Stopped, "interrupted")
}

func comparedNothing(s *evidence.Summary) bool { return s.Counts[verdict.Skip] == len(s.Cases) }

// onlyUnsafe reports whether the run has only cases that the target must survive, which need no reference.
func onlyUnsafe(s *evidence.Summary) bool {
	return len(s.Cases) > 0 && !slices.ContainsFunc(s.Cases, func(c evidence.CaseEntry) bool { return c.Profile != profile.Unsafe })
}

// tested returns the text of the line "tested:", such as "slotnode 8.6.3 against redis 8.6.3; 12 cases: 11 same, 1 changed".
func tested(s *evidence.Summary) string {
	who, against := sides(s)
	who = strings.TrimSuffix(who, asTarget)
	switch {
	case against == noReference || !s.Live && onlyUnsafe(s):
		who += " alone"
	case s.Live:
		who += " against " + against
	default:
		who += " against the recording of " + against
	}
	return who + "; " + amount(s)
}

// amount counts the cases of a run, or the inputs of a campaign, by their words: "12 cases: 11 same, 1 changed".
func amount(s *evidence.Summary) string {
	all, counts := plural.Of(len(s.Cases)+len(s.NotRun), "case"), casesByWord(s)
	if s.Campaign != nil {
		all, counts = plural.Of(s.Outcomes.Steps.Total(), "input"), s.Outcomes.Steps.ByWord()
	}
	return strings.TrimSuffix(all+": "+counts.String(), ": ")
}

// leftOut has a line for each reason why the run has tested less than it could have. The reasons that cost the most cases come first.
func leftOut(s *evidence.Summary) []string {
	lines, cases := slices.Clone(s.LeftOut), map[string]int{}
	if s.Campaign != nil {
		return lines
	}
	if len(s.NotRun) > 0 {
		cases[outcome.Stopped.Rule().Reason] = len(s.NotRun)
	}
	for i := range s.Cases {
		if c := &s.Cases[i]; wordOf(c) == outcome.WordNotCompared {
			cases[cmp.Or(reasonOf(c, outcome.WordNotCompared), firstLine(c.Cause))]++
		}
	}
	for _, reason := range mostFirst(cases) {
		lines = append(lines, plural.Of(cases[reason], "case")+": "+reason)
	}
	return lines
}

func mostFirst(counts map[string]int) []string {
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
}

// isLocalSuite reports whether several cases have run outside CI, where the user can repeat those that failed.
func isLocalSuite(s *evidence.Summary) bool {
	return s.Command == "run" && len(s.Cases) > 1 && evidence.Pipeline() == ""
}

// nextSteps says what the user can do about a result.
func nextSteps(s *evidence.Summary, list []finding, dir string) (steps []string) {
	add := func(applies bool, step string) {
		if applies && step != "" {
			steps = append(steps, step)
		}
	}
	add(true, obstacle(s))
	if s.ExitCode == outcome.ExitOK {
		return steps
	}
	some := func(is func(f *finding) bool) bool {
		return slices.ContainsFunc(list, func(f finding) bool { return !f.isRuled() && is(&f) })
	}
	isRun, isCampaign := s.Command == "run", s.Campaign != nil
	takesBaseline := (isRun || isCampaign) && !isControl(s) && s.Witness != noReference
	fatal := some(func(f *finding) bool { return f.fatal })
	differs := some(func(f *finding) bool { return f.class == verdict.Fail && !f.fatal && f.evidence == "" })
	isBug := fatal || differs && s.Witness == noReference
	onlyFlaky := len(list) == 0 && len(s.Unsteady) > 0
	isVirtualOnly := func(f *finding) bool { return f.first.Outcomes.Has(outcome.VirtualOnly) }
	unclear := onlyFlaky || some(func(f *finding) bool { return f.class != verdict.Fail && !isVirtualOnly(f) })
	add(fatal && isRun, "replay the failure and fix it. A baseline cannot accept a crash or a hang; --update-baseline proposes a line that skips the case")
	add(isBug && isCampaign && s.Bugs.Headline == "", "replay the failure and fix it. With --bugs DIR, a bug fails only the campaign that finds it")
	add(s.Bugs.Headline != "" && failingBugs(s) != nil, "fix or report each new bug; its folder has a page for that. Later campaigns count it as open, and pass")
	add(some(func(f *finding) bool { return f.fatal && f.answeredLater() }),
		"the server answered after it seemed to hang. If it is only slow, raise the timeouts, for example with --slowdown 5")
	add(some((*finding).isIntermittent) && !unclear, "a failure showed in only some of its retries, so replay it with --times 20")
	add(differs && takesBaseline, "fix what has changed. If it is intended, repeat this command with --baseline FILE --update-baseline, and review FILE")
	add(some(func(f *finding) bool { return f.evidence != "" }),
		"slotdiff doctor shows what needs each missing feature. To accept that it is missing, add --baseline FILE --update-baseline")
	add(some(isVirtualOnly), "replay what fails in virtual time only. If your server is not to blame, accept it with --baseline FILE --update-baseline")
	add(unclear || hasTooManyRare(s, list), "replay what is unclear with --times 20, to see which server goes wrong and how often")
	add((differs || fatal) && isLocalSuite(s), rerunAdvice(dir))
	add(true, switchAdvice(s))
	add(true, howToFinish(s, dir))
	return steps
}

// rerunAdvice says how to repeat the failed cases of the run in a directory. It is empty if there is none.
func rerunAdvice(dir string) string {
	if dir == "" {
		return ""
	}
	words := []string{"run", "--failed"}
	if out := path.Dir(dir); out != evidence.DefaultDir {
		words = append(words, "--out", out)
	}
	return "after a fix, repeat only what has failed: " + evidence.CommandLine(words...)
}

// howToFinish says how to complete a run or a campaign, or is empty.
func howToFinish(s *evidence.Summary, dir string) string {
	switch {
	case strings.Contains(s.Stopped, "missing shard"):
		return "run the missing shards, and merge again"
	case s.Campaign != nil && s.Campaign.Incomplete != "" && s.Campaign.Resume != "":
		return "to continue, repeat the command with --resume " + s.Campaign.Resume
	case len(s.NotRun)+len(s.Open) > 0 && s.Command == "run" && dir != "":
		return "to run only the rest, repeat the command with --rest-of " + dir
	case s.Campaign != nil || s.Interrupted:
	case s.ExitCode == outcome.ExitNothing && comparedNothing(s):
		return "select other cases, or provide what these need; -v says why each was left out"
	}
	return ""
}
