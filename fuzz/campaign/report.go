package campaign

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// These pages are in a campaign's directory. Only an engine that draws its episodes has a timeline.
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

// asRun shows a campaign as a run: a case that passes for each shard, and one for each finding.
func (s *Summary) asRun(shards []*Summary, lines map[string]evidence.Line) *evidence.Summary {
	t := &s.Totals
	run := &evidence.Summary{
		SchemaVersion: evidence.SchemaVersion, PacketID: s.PacketID, SuiteID: contract.SuiteE2E, RunID: filepath.Base(s.Dir),
		Command: "fuzz " + s.Engine,
		Meaning: fmt.Sprintf("%s against %s: %d episodes, %d commands and %d packets of seed %d.", s.Target, s.Oracle, t.Episodes,
			t.Commands, t.Packets, s.Seed),
		DurationMS: s.TookMS, Interrupted: s.Interrupted || len(s.Missing) > 0, Live: true, Witness: s.Oracle,
		Counts: map[verdict.Verdict]int{}, ExitCode: s.ExitCode, Outcomes: s.Outcomes, Policy: s.Policy,
	}
	if len(s.Missing) > 0 {
		run.Stopped = "missing shards: " + strings.Join(s.Missing, ", ")
	}
	timeline := []string{}
	if _, err := os.Stat(filepath.Join(s.Dir, timelineFile)); err == nil {
		timeline = append(timeline, timelineFile)
	}
	for _, p := range shards {
		outcome := verdict.Pass
		if p.incomplete() != "" {
			outcome = verdict.Unknown
		}
		run.Cases = append(run.Cases, evidence.CaseEntry{
			Case: fmt.Sprintf("fuzz %s, shard %s", s.Engine, p.Shard), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed,
			Verdict: outcome, Cause: p.incomplete(), DurationMS: p.TookMS, ReplayCmd: p.again(), Artifacts: timeline,
			Masked: int(p.Totals.Masked), Accepted: total(p.Totals.Accepted), ReferenceBugs: total(p.Totals.Bugs), Phases: []evidence.Phase{},
		})
	}
	for _, g := range s.Findings {
		l := lines[filepath.Base(g.Dir)]
		c := evidence.CaseEntry{
			Case: l.Case, Scenario: l.TestOrScenarioID, Mode: cmp.Or(l.Mode, "strict"), Seed: l.Seed, Verdict: verdictOf(g, s.Policy),
			Reason: l.ReasonCode, Cause: g.Title,
			DurationMS: l.DurationMS, InputDigest: l.InputDigest, OutputDigest: l.OutputDigest, ReplayCmd: g.Replay,
			Artifacts: l.ArtifactRefs, Phases: []evidence.Phase{},
		}
		if !s.isPublic(g) {
			c.Private = []int{0}
		}
		if o := g.Outcome(); o == outcome.Sighted {
			c.Outcomes.Steps.Add(o, g.Count)
		}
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
			c.Ruling, c.Differences = o, []evidence.Difference{{Cause: g.Cause}}
		}
		// A finding has no cause if it is unconfirmed, or only listed as inherited or fixed.
		if g.Reproducible() && g.Noise == 0 && (c.Ruling == "" || c.Verdict != verdict.Known) {
			c.Causes = []string{g.Cause}
			run.Causes = append(run.Causes, evidence.CauseEntry{
				Cause: g.Cause, Kind: string(g.Kind), Title: g.Title, Count: g.Count, Case: l.Case, Reason: l.ReasonCode, Known: known,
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
		run.Cases = append(run.Cases, c)
		run.Causes = append(run.Causes, evidence.CauseEntry{
			Cause: l.Cause, Kind: verdict.Lacks, Title: l.Evidence, Count: 1, Case: c.Case, Known: l.Known, ReplayCmd: s.again(),
		})
	}
	run.Cases, run.Causes = append(run.Cases, s.withheldCases()...), evidence.MergeCauses(run.Causes)
	for i := range run.Cases {
		run.Counts[run.Cases[i].Verdict]++
	}
	return run
}

func total(byName map[string]uint64) (sum int) {
	for _, n := range byName {
		sum += int(n)
	}
	return sum
}

// again returns the command line that repeats the campaign.
func (s *Summary) again() string { return evidence.Program() + " " + s.Command }
