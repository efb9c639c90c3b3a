package campaign

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// These pages are in a campaign's directory. Only an engine that charts its episodes has a timeline.
const (
	reportFile   = "report.html"
	timelineFile = "timeline.html"
)

// write writes summary.json, and the reports that a run has. It reads the findings' lines from log.jsonl.
func (s *Summary) write(shards ...*Summary) (*evidence.Summary, error) {
	err := writeJSON(filepath.Join(s.Dir, "summary.json"), s)
	lines, logErr := readLog(s.Dir)
	run := s.asRun(shards, lines)
	for name, page := range map[string]func(*evidence.Summary) ([]byte, error){reportFile: report.HTML, "summary.md": report.Markdown} {
		text, pageErr := page(run)
		err = cmp.Or(err, pageErr, os.WriteFile(filepath.Join(s.Dir, name), text, 0o644))
	}
	return run, cmp.Or(err, logErr)
}

// JobSummary returns the campaign for the page of a CI job, which anyone may be able to read.
func (s *Summary) JobSummary() (*evidence.Summary, error) {
	lines, err := readLog(s.Dir)
	if evidence.HidesShipped(true) {
		s = s.public()
	}
	return s.asRun([]*Summary{s}, lines), err
}

// WriteText prints the summary with all its details.
func (s *Summary) WriteText(w io.Writer) error { return s.print(w, true) }

// print prints the summary as a run prints its end.
func (s *Summary) print(w io.Writer, verbose bool) error {
	var opts report.Options
	if f, isFile := w.(*os.File); isFile {
		opts = report.Terminal(f)
	}
	opts.Verbose = verbose
	return report.New(report.Text, w, opts).End(s.printable().asRun(nil, nil), s.Dir)
}

// asRun shows a campaign as a run: a case that passes for each shard, and one for each finding.
func (s *Summary) asRun(shards []*Summary, lines map[string]evidence.Line) *evidence.Summary {
	t, sides := &s.Totals, s.Target+" against "+s.Oracle
	if s.Oracle == noOracle {
		sides = s.Target + " alone"
	}
	run := &evidence.Summary{
		SchemaVersion: evidence.SchemaVersion, PacketID: s.PacketID, SuiteID: contract.SuiteE2E, RunID: filepath.Base(s.Dir),
		Command:    "fuzz " + s.Engine,
		Meaning:    fmt.Sprintf("%s: %s, %d commands and %d packets of seed %d.", sides, plural.Of(t.Episodes, "episode"), t.Commands, t.Packets, s.Seed),
		DurationMS: s.TookMS, Interrupted: s.Interrupted || len(s.Missing) > 0, Live: true, Witness: s.Oracle,
		Counts: map[verdict.Verdict]int{}, ExitCode: s.ExitCode, Outcomes: s.Outcomes, Policy: s.Policy,
		Builds: s.builds(), Campaign: s.overview(), LeftOut: s.leftOut(),
	}
	if len(s.Missing) > 0 {
		run.Stopped = "missing shards: " + strings.Join(s.Missing, ", ")
	}
	timeline := []string{}
	if _, err := os.Stat(filepath.Join(s.Dir, timelineFile)); err == nil {
		timeline = append(timeline, timelineFile)
	}
	for _, p := range shards {
		v, counts := verdict.Pass, outcome.Counts{}
		if p.incomplete() != "" {
			v, counts.Steps = verdict.Unknown, outcome.Tally{outcome.Unfinished: 1}
		}
		run.Cases = append(run.Cases, evidence.CaseEntry{
			Case: fmt.Sprintf("fuzz %s, shard %s", s.Engine, p.Shard), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed,
			Verdict: v, Outcomes: counts, Cause: p.incomplete(), DurationMS: p.TookMS, ReplayCmd: p.again(), Artifacts: timeline,
			Masked: int(p.Totals.Masked), Accepted: total(p.Totals.Accepted), ReferenceBugs: total(p.Totals.Bugs), Phases: []evidence.Phase{},
		})
	}
	for _, g := range s.Findings {
		l := lines[filepath.Base(g.Dir)]
		c := evidence.CaseEntry{
			Case: cmp.Or(l.Case, filepath.Base(g.Dir)), About: proofOf(g), Scenario: l.TestOrScenarioID, Mode: cmp.Or(l.Mode, "strict"), Seed: l.Seed, Verdict: verdictOf(g, s.Policy),
			Reason: l.ReasonCode, Cause: g.Title, Bug: g.Page.OrNil(),
			DurationMS: l.DurationMS, InputDigest: l.InputDigest, OutputDigest: l.OutputDigest, ReplayCmd: g.Replay,
			Artifacts: l.ArtifactRefs, Phases: []evidence.Phase{},
		}
		if !s.isPublic(g) {
			c.Private = []int{0}
		}
		c.Outcomes.Steps.Add(g.Outcome(), max(1, g.Count))
		if g.Bug != "" {
			c.ReferenceBugs = g.Count
		} else if g.Known != "" {
			c.Accepted = g.Count
		}
		known := g.Known
		if known == "" && c.Verdict == verdict.Known {
			known = string(g.Outcome())
		}
		if o := g.Outcome(); o.IsInherited() || o.IsFixed() {
			c.Ruling, c.Differences = o, []verdict.Cause{{Key: g.Cause}}
		}
		// A finding has no cause if it is unconfirmed, or only listed as inherited, fixed or an open bug.
		onlyListed := c.Ruling != "" && c.Verdict == verdict.Known || g.Outcome() == outcome.Duplicate
		if g.Reproducible() && g.Noise == 0 && !onlyListed {
			c.Causes, c.Differences = []string{g.Cause}, []verdict.Cause{{Key: g.Cause, Title: g.Title, Known: verdict.Acceptance(known)}}
			run.Causes = append(run.Causes, evidence.CauseEntry{
				Cause: g.Cause, Kind: string(g.Kind), Title: g.Title, Count: g.Count, Case: c.Case, Reason: l.ReasonCode, Known: known,
				ReplayCmd: g.Replay,
			})
		}
		run.Cases = append(run.Cases, c)
	}
	for _, l := range s.Lacks {
		c := evidence.CaseEntry{
			Case: fmt.Sprintf("fuzz %s, %s", s.Engine, l.Cause), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed,
			Verdict: verdict.Fail,
			Cause:   l.Evidence, Causes: []string{l.Cause}, ReplayCmd: s.again(), Artifacts: []string{}, Phases: []evidence.Phase{},
		}
		if l.Known != "" {
			c.Verdict = verdict.Known
		}
		c.Differences = []verdict.Cause{{Key: l.Cause, Title: l.Evidence, Known: verdict.Acceptance(l.Known)}}
		run.Cases = append(run.Cases, c)
		run.Causes = append(run.Causes, evidence.CauseEntry{
			Cause: l.Cause, Kind: verdict.Lacks, Title: l.Evidence, Count: 1, Case: c.Case, Known: l.Known, ReplayCmd: s.again(),
		})
	}
	s.addBugs(run)
	run.Cases, run.Causes = append(run.Cases, s.withheldCases()...), evidence.MergeCauses(run.Causes)
	for i := range run.Cases {
		run.Counts[run.Cases[i].Verdict]++
	}
	return run
}

// builds names the sides by their versions, or by their commands if only those differ.
func (s *Summary) builds() (b evidence.Builds) {
	b.Target, _, _ = strings.Cut(s.Target, ", ")
	b.Reference, _, _ = strings.Cut(s.Oracle, ", ")
	_, target, _ := strings.Cut(s.Target, ", command ")
	_, reference, _ := strings.Cut(s.Oracle, ", command ")
	if b.Target == b.Reference && target != reference {
		b.Target, b.Reference = cmp.Or(target, b.Target), cmp.Or(reference, b.Reference)
	}
	return b
}

// proofOf says how often a finding was seen, and what its reruns have shown.
func proofOf(g *triage.Finding) string {
	parts := []string{"once"}
	if g.Count > 1 {
		parts[0] = fmt.Sprintf("%d times", g.Count)
	}
	reruns := cmp.Or(g.Rates, fmt.Sprintf("reproduced %d of %d", g.Confirmed, g.Times))
	switch {
	case g.Remembered:
		parts = append(parts, cmp.Or(g.Bug, g.Inherited), "remembered")
	case g.Ruling.IsInherited() || g.Ruling.IsFixed():
		parts = append(parts, cmp.Or(g.Bug, g.Inherited))
	case g.Outcome() == outcome.Unasked:
		parts = append(parts, reruns, "the time ran out before the reference got the same input")
	case g.OutOfTime:
		parts = append(parts, "not confirmed in time: replay it, or resume the campaign")
	case g.Verdict() == verdict.Unknown && !g.Kind.OfOracle():
		parts = append(parts, reruns)
	case g.Reference != "":
		parts = append(parts, reruns, "the reference alone: "+g.Reference)
	case g.Survival != "":
		parts = append(parts, reruns, "the target alone: "+g.Survival)
	default:
		parts = append(parts, reruns)
	}
	if g.Replay == "" && g.Path != "" {
		parts = append(parts, "its log is "+g.Path)
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}

func total(byName map[string]uint64) (sum int) {
	for _, n := range byName {
		sum += int(n)
	}
	return sum
}

// again returns the command line that repeats the campaign.
func (s *Summary) again() string { return evidence.Program() + " " + s.Command }
