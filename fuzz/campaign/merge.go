package campaign

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/corpus"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// part is a campaign that is merged with others.
type part struct {
	*Summary
	dir  string
	log  map[string]evidence.Line // by the directory of the finding
	name string                   // of its directory, which starts with the time
}

// IsCampaign reports whether a directory holds a campaign, and not a run of cases.
func IsCampaign(dir string) bool {
	var s struct {
		Engine string `json:"engine"`
	}
	b, err := os.ReadFile(filepath.Join(dir, "summary.json"))
	return err == nil && json.Unmarshal(b, &s) == nil && s.Engine != ""
}

// Merge combines the shards of a campaign in a new directory below root. It adds up totals and coverage, joins findings with the same
// cause, and joins the corpora. If a shard ran twice, the newest counts. It also returns the campaign as a run, for reports. Only the
// shards can be resumed, not the result.
func Merge(dirs []string, root string, now time.Time) (*Summary, *evidence.Summary, error) {
	parts, err := readParts(dirs)
	if err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	first := parts[0]
	s := &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Command: first.Command, Engine: first.Engine, Seed: first.Seed,
		Corpus: first.Corpus, Oracle: first.Oracle, Target: first.Target, Pipeline: first.Pipeline, Lacks: first.Lacks,
		Merged: len(parts), Shard: Shard{Count: 1},
		Totals: Totals{Held: map[string]uint64{}, Tokens: map[string]uint64{}}, Findings: []*triage.Group{}, ByKind: map[cause.Kind]int{},
	}
	if s.Dir, err = newDir(root, first.Engine, now); err != nil {
		return nil, nil, err
	}
	var names []string
	for _, p := range parts {
		names = append(names, p.Shard.String())
		s.TookMS = max(s.TookMS, p.TookMS) // shards run at once
		s.Lives += p.Lives
		s.Interrupted = s.Interrupted || p.Interrupted
		s.Partial.Commands += p.Partial.Commands
		s.Partial.Packets += p.Partial.Packets
		s.Totals.join(&p.Totals)
	}
	s.Missing = evidence.MissingShards(names)
	s.Coverage = joinCoverage(parts, s.Totals.Tokens)
	if s.Kept, err = joinCorpora(s.Dir, parts); err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	lines, err := s.joinFindings(parts)
	if err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	s.ExitCode = exitCode(s)
	if err := errors.Join(writeJSON(filepath.Join(s.Dir, "summary.json"), s), s.writeReport()); err != nil {
		return nil, nil, err
	}
	return s, s.asRun(parts, lines), nil
}

// readParts reads the shards, newest first, and rejects those that do not belong to one campaign.
func readParts(dirs []string) ([]*part, error) {
	var parts []*part
	for _, dir := range dirs {
		p := &part{Summary: &Summary{}, dir: dir, log: map[string]evidence.Line{}}
		if err := readJSON(filepath.Join(dir, "summary.json"), p.Summary, &p.SchemaVersion); err != nil {
			return nil, err
		}
		if err := p.readLog(); err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		p.name = filepath.Base(filepath.ToSlash(p.Dir))
		parts = append(parts, p)
	}
	if len(parts) == 0 {
		return nil, errors.New("no campaign directory was given")
	}
	slices.SortStableFunc(parts, func(a, b *part) int { return strings.Compare(b.name, a.name) })
	parts, err := evidence.OfPipeline(parts, func(p *part) string { return p.Pipeline })
	if err != nil {
		return nil, err
	}
	first, seen := parts[0], map[Shard]bool{}
	var out []*part
	for _, p := range parts {
		if p.Error != "" && seen[p.Shard] {
			continue
		} else if p.Error != "" {
			return nil, fmt.Errorf("shard %s failed (%s): %s", p.Shard, p.dir, p.Error)
		}
		for _, same := range []struct{ what, a, b string }{
			{"engine", first.Engine, p.Engine},
			{"oracle", first.Oracle, p.Oracle},
			{"target", first.Target, p.Target},
			{"seed", fmt.Sprint(first.Seed), fmt.Sprint(p.Seed)},
			{"corpus", first.Corpus, p.Corpus},
		} {
			if same.a != same.b {
				return nil, fmt.Errorf("the %s of %s is %s, that of %s is %s: merge them separately", same.what, first.dir, same.a, p.dir,
					same.b)
			}
		}
		if !seen[p.Shard] {
			if p.Pipeline != first.Pipeline {
				return nil, fmt.Errorf("%s is from pipeline %q and %s from %q: remove the stale results", first.dir, first.Pipeline, p.dir,
					p.Pipeline)
			}
			seen[p.Shard] = true
			out = append(out, p)
		}
	}
	return out, nil
}

func (p *part) readLog() error {
	text, err := os.ReadFile(filepath.Join(p.dir, "log.jsonl"))
	if err != nil {
		return err
	}
	for i, line := range slices.Collect(bytes.Lines(text)) {
		var l evidence.Line
		if err := json.Unmarshal(line, &l); err != nil {
			return fmt.Errorf("log.jsonl:%d: %w", i+1, err)
		}
		p.log[filepath.Base(filepath.Dir(filepath.FromSlash(l.Case)))] = l
	}
	return nil
}

// joinCoverage adds up the coverage. A token is missing only if no part reached it.
func joinCoverage(parts []*part, reached map[string]uint64) []Coverage {
	var missing []string
	totals := map[string]int{}
	for _, p := range parts {
		for _, c := range p.Coverage {
			missing, totals[c.Class] = append(missing, c.Missing...), max(totals[c.Class], c.Total)
		}
	}
	return coverage(reached, missing, totals)
}

func joinCorpora(dir string, parts []*part) (kept int, err error) {
	var folders []string
	for _, p := range parts {
		folder := filepath.Join(p.dir, "corpus")
		if _, err := os.Stat(folder); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		folders = append(folders, folder)
	}
	if len(folders) == 0 {
		return 0, nil
	}
	return corpus.Merge(filepath.Join(dir, "corpus"), folders...)
}

// joinFindings joins the findings of each cause, prefers a reproducible case, and returns their log lines in order.
func (s *Summary) joinFindings(parts []*part) ([]evidence.Line, error) {
	best := map[string]*triage.Group{}
	from := map[string]*part{}
	for _, p := range parts {
		for _, g := range p.Findings {
			old := best[g.Cause]
			if old == nil {
				own := *g
				best[g.Cause], from[g.Cause] = &own, p
				s.Findings = append(s.Findings, &own)
				continue
			}
			count := old.Count + g.Count
			if !old.Reproducible() && g.Reproducible() {
				*old, from[g.Cause] = *g, p
			}
			old.Count = count
		}
	}
	slices.SortStableFunc(s.Findings, bySeverity)
	var lines []evidence.Line
	var log []byte
	for _, g := range s.Findings {
		s.ByKind[g.Kind]++
		line, err := s.adopt(g, from[g.Cause])
		if err != nil {
			return nil, err
		}
		lines = append(lines, line)
		log = line.Append(log)
	}
	return lines, os.WriteFile(filepath.Join(s.Dir, "log.jsonl"), log, 0o644)
}

// adopt copies a finding's directory and updates the paths that refer to it.
func (s *Summary) adopt(g *triage.Group, p *part) (evidence.Line, error) {
	slug := filepath.Base(filepath.FromSlash(g.Dir))
	line := p.log[slug]
	here, there := filepath.Join(s.Dir, "findings", slug), filepath.Join(p.dir, "findings", slug)
	if err := os.CopyFS(here, os.DirFS(there)); err != nil {
		return line, fmt.Errorf("finding %s: %w", there, err)
	}
	is := filepath.ToSlash(filepath.Join(here, filepath.Base(filepath.FromSlash(g.Path))))
	g.Dir, g.Path, g.Replay = here, filepath.FromSlash(is), evidence.WithCase(g.Replay, evidence.Absolute(is))
	line.Case, line.ReplayCmd = is, g.Replay
	return line, writeJSON(filepath.Join(here, "finding.json"), g)
}

// asRun shows a merged campaign as a run: a case that passes for each shard, and one for each finding.
func (s *Summary) asRun(parts []*part, lines []evidence.Line) *evidence.Summary {
	t := &s.Totals
	run := &evidence.Summary{
		SchemaVersion: evidence.SchemaVersion, PacketID: s.PacketID, SuiteID: contract.SuiteE2E, RunID: filepath.Base(s.Dir),
		Command: "fuzz " + s.Engine,
		Meaning: fmt.Sprintf("%s against %s: %d episodes, %d commands and %d packets of seed %d.", s.Target, s.Oracle, t.Episodes,
			t.Commands, t.Packets, s.Seed),
		DurationMS: s.TookMS, Interrupted: s.Interrupted || len(s.Missing) > 0, Live: true, Witness: s.Oracle,
		Counts: map[verdict.Verdict]int{}, ExitCode: s.ExitCode,
	}
	if len(s.Missing) > 0 {
		run.Stopped = "missing shards: " + strings.Join(s.Missing, ", ")
	}
	for _, p := range parts {
		outcome := verdict.Pass
		if p.Totals.inconclusive() != "" {
			outcome = verdict.Unknown
		}
		run.Cases = append(run.Cases, evidence.CaseEntry{
			Case: fmt.Sprintf("fuzz %s, shard %s", s.Engine, p.Shard), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed,
			Verdict: outcome, Cause: p.Totals.inconclusive(), DurationMS: p.TookMS, ReplayCmd: p.Command, Artifacts: []string{},
			Phases: []evidence.Phase{},
		})
	}
	for i, g := range s.Findings {
		l := lines[i]
		c := evidence.CaseEntry{
			Case: l.Case, Scenario: l.TestOrScenarioID, Mode: cmp.Or(l.Mode, "strict"), Seed: l.Seed, Verdict: l.Outcome,
			Reason: l.ReasonCode, Cause: g.Title,
			DurationMS: l.DurationMS, InputDigest: l.InputDigest, OutputDigest: l.OutputDigest, ReplayCmd: g.Replay,
			Artifacts: l.ArtifactRefs, Phases: []evidence.Phase{},
		}
		if l.Outcome != verdict.Unknown { // an unconfirmed finding has no cause
			c.Causes = []string{g.Cause}
			run.Causes = append(run.Causes, evidence.CauseEntry{
				Cause: g.Cause, Kind: string(g.Kind), Title: g.Title, Count: g.Count, Case: l.Case, Reason: l.ReasonCode, Known: g.Known,
				ReplayCmd: g.Replay,
			})
		}
		run.Cases = append(run.Cases, c)
	}
	for _, l := range s.Lacks {
		c := evidence.CaseEntry{
			Case: fmt.Sprintf("fuzz %s, %s", s.Engine, l.Cause), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed,
			Verdict: verdict.Fail,
			Cause:   l.Evidence, Causes: []string{l.Cause}, ReplayCmd: s.Command, Artifacts: []string{}, Phases: []evidence.Phase{},
		}
		if l.Known != "" {
			c.Verdict = verdict.Known
		}
		run.Cases = append(run.Cases, c)
		run.Causes = append(run.Causes, evidence.CauseEntry{
			Cause: l.Cause, Kind: verdict.Lacks, Title: l.Evidence, Count: 1, Case: c.Case, Known: l.Known, ReplayCmd: s.Command,
		})
	}
	run.Causes = evidence.MergeCauses(run.Causes)
	for i := range run.Cases {
		run.Counts[run.Cases[i].Verdict]++
	}
	return run
}
