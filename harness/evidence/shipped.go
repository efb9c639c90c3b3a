package evidence

import (
	"crypto/rand"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/ci"
)

// A crash, a hang or a broken invariant of the reference has shipped, and may be a vulnerability. What a CI job publishes only counts those,
// and the failures of the target that judge.Public does not clear.
//
// This file builds that public result. It names the fields that are allowed, so a field that it does not know stays private.

// ShippedVariable overrides that. With "show", nothing is withheld. With any other word, such as "omit", they are withheld from the run
// directory too.
const ShippedVariable = "SLOTDIFF_SHIPPED_CRASHES"

// Withheld stands for the cause of such a failure in stored results.
const Withheld = "a crash or hang that has shipped"

// HidesShipped reports whether they are withheld from an output. public is set for one that only a CI job has.
func HidesShipped(public bool) bool {
	return os.Getenv(ShippedVariable) != "show" && (public || ci.InJob() || OmitsShipped())
}

// OmitsShipped reports whether they are withheld from the run directory.
func OmitsShipped() bool { return !slices.Contains([]string{"", "show"}, os.Getenv(ShippedVariable)) }

// Shipped reports whether a cause with a ruling, which may be empty, is such a failure.
func Shipped(key string, ruling outcome.Outcome) bool {
	kind := causekey.Parse(key).Kind
	return key == Withheld || causekey.OfOracle(kind) || kind != causekey.Divergence && (ruling.IsInherited() || ruling == outcome.Fixed)
}

// withheldPrefix begins the name of a case that is only counted. The rest is random.
const withheldPrefix = "withheld/"

// referenceFailures returns the lines of a case at which the reference has failed in any of its runs.
func referenceFailures(res *verdict.Result) (lines []int) {
	for i := range res.Steps {
		if a := res.Steps[i].Oracle; a != nil && a.Fault != nil && a.Fault.Kind != verdict.FaultHarness {
			lines = append(lines, res.Steps[i].Line)
		}
	}
	for _, t := range res.Trials {
		lines = append(lines, t.FailedAt...)
	}
	if res.Flaky() != "" {
		first := *res.Again.First
		first.Again = nil
		lines = append(lines, referenceFailures(&first)...)
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// rulingOf returns that of a difference. Only two builds rule on each by itself.
func (c *CaseEntry) rulingOf(d verdict.Cause) outcome.Outcome {
	if d.Outcome == "" && !c.Outcomes.Has(outcome.Different) {
		return c.Ruling
	}
	return d.Outcome
}

// unproven reports whether a difference stands for a withheld failure that is not known to have shipped.
func unproven(d verdict.Cause) bool { return d.Key == Withheld && d.Title == outcome.MayHaveShipped }

func (c *CaseEntry) shipped(d verdict.Cause) bool {
	return Shipped(d.Key, c.rulingOf(d)) || slices.Contains(c.ReferenceFailures, d.Line)
}

// private reports whether a case has a failure to withhold. Its files and its log line are then not public either.
func (c *CaseEntry) private() bool {
	return len(c.ReferenceFailures)+len(c.Private) > 0 || slices.ContainsFunc(c.Differences, c.shipped)
}

// Withhold replaces a case with a failure to withhold by its public part, and reports whether it did. That is its counts. If it shows
// something new at another step, it is also its name and those steps, but not the steps that lead there.
func (c *CaseEntry) Withhold() bool {
	if !c.private() {
		return false
	}
	out := CaseEntry{
		Case: withheldPrefix + strings.ToLower(rand.Text()[:12]), Scenario: contract.NoScenario, Mode: c.Mode, Seed: c.Seed, Verdict: c.Verdict,
		Profile: c.Profile, Outcomes: c.Outcomes, Ruling: c.Ruling, NotRun: c.NotRun, FailsAsNotRun: c.FailsAsNotRun, Cause: outcome.Shipped,
		InputDigest: digest(nil), OutputDigest: digest(nil), Artifacts: []string{}, Phases: []Phase{},
		ReplayCmd: "# withheld: repeat the run outside CI, or with " + ShippedVariable + "=show",
	}
	if c.Reason != "" {
		out.Reason = contract.ReasonGeneral
	}
	var shown, marks []verdict.Cause
	for _, d := range c.Differences {
		switch {
		case c.shipped(d) && !unproven(d):
			marks = append(marks, verdict.Cause{Key: Withheld, Outcome: c.rulingOf(d)})
		case unproven(d) || slices.Contains(c.Private, d.Line):
			marks = append(marks, verdict.Cause{Key: Withheld, Title: outcome.MayHaveShipped})
		default:
			shown = append(shown, d)
		}
	}
	switch { // it may have failed in another run than the one that counts
	case marks == nil && c.ReferenceFailures != nil:
		marks = []verdict.Cause{{Key: Withheld}}
	case marks == nil:
		marks = []verdict.Cause{{Key: Withheld, Title: outcome.MayHaveShipped}}
	}
	if slices.ContainsFunc(marks, unproven) {
		out.Cause = outcome.MayHaveShipped
	}
	isNew := func(d verdict.Cause) bool {
		return d.New || d.Known == "" && (c.Outcomes.Has(outcome.Different) || c.FailsAsNotRun)
	}
	if at := slices.IndexFunc(shown, isNew); at >= 0 {
		out.Case, out.BuiltIn, out.ReplayCmd, out.Cause = c.Case, c.BuiltIn, c.ReplayCmd, shown[at].Title
		out.Differences, out.Phases = shown, c.stepsOf(shown)
		for _, key := range c.Causes {
			if slices.ContainsFunc(shown, func(d verdict.Cause) bool { return d.Key == key }) {
				out.Causes = append(out.Causes, key)
			}
		}
	}
	out.Differences = append(out.Differences, marks...)
	*c = out
	return true
}

// stepsOf returns the steps that show some differences, as one phase.
func (c *CaseEntry) stepsOf(shown []verdict.Cause) []Phase {
	out := Phase{Verdict: c.Verdict}
	for _, p := range c.Phases {
		for _, st := range p.Bad {
			if slices.ContainsFunc(shown, func(d verdict.Cause) bool { return d.Line == st.Line }) && (st.Oracle == nil || st.Oracle.Fault == "") {
				out.Bad = append(out.Bad, st)
			}
		}
		out.Steps += p.Steps
	}
	return []Phase{out}
}

// WithoutShipped returns the public summary. It is s itself if nothing is to be withheld.
func (s *Summary) WithoutShipped() *Summary {
	cases, private := slices.Clone(s.Cases), map[string]bool{}
	for i := range cases {
		if name := cases[i].Case; cases[i].Withhold() {
			private[name] = true
		}
	}
	if len(private) == 0 && s.Open == nil && s.Bugs.Others == nil && s.Bugs.Joined == nil && s.Campaign == nil {
		return s
	}
	ofOthers := func(byCase map[string]string) map[string]string {
		out := maps.Clone(byCase)
		maps.DeleteFunc(out, func(name, _ string) bool { return private[name] })
		return out
	}
	out := &Summary{
		SchemaVersion: s.SchemaVersion, PacketID: s.PacketID, SuiteID: s.SuiteID, RunID: s.RunID, Command: s.Command, Meaning: s.Meaning,
		StartedUTC: s.StartedUTC, DurationMS: s.DurationMS, Interrupted: s.Interrupted, Stopped: s.Stopped, NotRun: s.NotRun, Unselected: s.Unselected,
		Shard: s.Shard, Settings: s.Settings, Selection: s.Selection, CaseSet: s.CaseSet, Pipeline: s.Pipeline, Live: s.Live, Pace: s.Pace, Witness: s.Witness,
		Oracle: s.Oracle, Target: s.Target, Builds: s.Builds, Counts: s.Counts, ExitCode: s.ExitCode, Outcomes: s.Outcomes, Policy: s.Policy,
		NotRunSteps: s.NotRunSteps, Profiles: scores(cases), IdleMasks: s.IdleMasks, Closest: s.Closest,
		OtherServers: s.OtherServers, Untested: s.Untested, Offer: s.Offer, LeftOut: s.LeftOut, Pairs: s.Pairs,
		Episodes: s.Episodes, BusEpisodes: s.BusEpisodes, Open: s.publicOpen(private), TakenOver: s.TakenOver,
		Cases: cases, Hurried: ofOthers(s.Hurried), Changed: ofOthers(s.Changed), Unsteady: ofOthers(s.Unsteady),
		Bugs: bugpage.List{Headline: s.Bugs.Headline}, Campaign: s.Campaign.Public(),
	}
	out.sort() // the place of a case would give its name away
	for _, e := range s.Causes {
		if private[e.Case] {
			e = out.causeFromCases(e)
		}
		if e.Case != "" {
			out.Causes = append(out.Causes, e)
		}
	}
	return out
}

// causeFromCases returns a cause as the cases of the summary show it. It has no case if none does.
func (s *Summary) causeFromCases(e CauseEntry) CauseEntry {
	out := CauseEntry{Cause: e.Cause, Kind: e.Kind, Severity: e.Severity, Known: e.Known, WrittenTo: e.WrittenTo, Steps: e.Steps}
	for _, c := range slices.Backward(s.Cases) {
		if at := slices.IndexFunc(c.Differences, func(d verdict.Cause) bool { return d.Key == e.Cause }); at >= 0 && slices.Contains(c.Causes, e.Cause) {
			out.Title, out.Line = c.Differences[at].Title, c.Differences[at].Line
			out.Case, out.Reason, out.ReplayCmd, out.Count = c.Case, c.Reason, c.ReplayCmd, out.Count+1
		}
	}
	return out
}

// publish makes the run's summary the public one, and writes the log lines that were held back for it. The caller holds r.mu.
func (r *Run) publish() {
	r.summary = *r.summary.WithoutShipped()
	inputs := map[string]string{}
	for _, c := range r.summary.Cases {
		if sum := r.inputs[c.Case]; sum != "" {
			inputs[c.Case] = sum
		}
		if c.private() {
			r.writeLine(NewLine(&verdict.Result{
				Case: c.Case, Scenario: c.Scenario, Mode: c.Mode, Seed: c.Seed, Verdict: c.Verdict, Reason: c.Reason, Started: r.started,
				InputDigest: c.InputDigest, OutputDigest: c.OutputDigest,
			}, r.summary.Witness, c.ReplayCmd, []string{"summary.json"}))
		}
	}
	r.inputs = inputs
}

// caseSet returns [Summary].CaseSet for the cases with these names.
func caseSet(names []string) string {
	return digest(fmt.Append(nil, slices.Compact(slices.Sorted(slices.Values(names)))))[:16]
}

// repeats reports whether a run had the same cases as an older one, in the same modes and with the same seed. It then replaces the withheld
// results too, which have no name to go by.
func (s *Summary) repeats(older *Summary) bool {
	if s.beginsElsewhere(older) {
		return false
	}
	return s.CaseSet != "" && s.CaseSet == older.CaseSet && !slices.ContainsFunc(older.Cases, func(o CaseEntry) bool {
		return !slices.ContainsFunc(s.Cases, func(c CaseEntry) bool { return c.Mode == o.Mode && c.Seed == o.Seed })
	})
}
