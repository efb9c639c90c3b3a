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

	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// part is a campaign that is merged with others.
type part struct {
	*Summary
	dir string
	log map[string]evidence.Line // by the directory of the finding
}

// IsCampaign reports whether a directory holds a campaign, and not a run of cases.
func IsCampaign(dir string) bool {
	var s struct {
		Engine string `json:"engine"`
	}
	b, err := fileutil.ReadIn(dir, "summary.json")
	return err == nil && json.Unmarshal(b, &s) == nil && s.Engine != ""
}

// Merge combines the shards of a campaign in a new directory below root. It adds up totals and coverage, joins findings with the same
// cause, and joins the corpora. If a shard ran twice with the same settings, the newest counts. It also returns the campaign as a run, for reports. Only the
// shards can be resumed, not the result. The reference is another build if policy or every shard says so.
func Merge(found evidence.Found, root string, now time.Time, policy outcome.Policy) (*Summary, *evidence.Summary, error) {
	parts, err := readParts(found)
	if err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	dir, err := newDir(root, parts[0].Engine, now)
	if err != nil {
		return nil, nil, err
	}
	s, err := join(dir, parts)
	if err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	s.Settings = evidence.JoinedSettings(parts)
	s.addUpSightings(parts)
	var names []string
	for _, p := range parts {
		names = append(names, p.Shard.String())
		s.Outcomes.Merge(p.count())
	}
	s.Merged, s.Missing = len(parts), evidence.MissingShards(names)
	s.Outcomes.Steps.Add(outcome.Unfinished, len(s.Missing))
	s.Policy.ReferenceKind = max(s.Policy.ReferenceKind, policy.ReferenceKind)
	s.ExitCode = outcome.ExitCode(s.ending())
	if evidence.OmitsShipped() && len(s.public().Findings) < len(s.Findings) { // a shard's corpus may hold the inputs of the withheld findings
		s.Kept, err = 0, os.RemoveAll(filepath.Join(dir, "corpus"))
	}
	if err := errors.Join(err, s.OmitShipped()); err != nil {
		return nil, nil, fmt.Errorf("merge: %w", err)
	}
	run, err := s.write(summariesOf(parts)...)
	return s.printable(), run, err
}

// join adds up campaigns, and copies their findings, noise and corpora to dir. It leaves the outcomes to the caller.
func join(dir string, parts []*part) (s *Summary, err error) {
	first := parts[0]
	s = &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Command: first.Command, Engine: first.Engine, Seed: first.Seed,
		Corpus: first.Corpus, Oracle: first.Oracle, Target: first.Target, Build: first.Build, Pipeline: first.Pipeline, Control: first.Control,
		Dir: dir, Shard: Shard{Count: 1},
		Totals: Totals{Held: map[string]uint64{}, Tokens: map[string]uint64{}}, Findings: []*triage.Finding{}, ByKind: map[cause.Kind]int{},
	}
	for _, p := range parts {
		for _, l := range p.Lacks {
			if !slices.ContainsFunc(s.Lacks, func(old Lack) bool { return old.Cause == l.Cause && (old.Known == "" || l.Known != "") }) {
				s.Lacks = append(s.Lacks, l)
			}
		}
		for _, line := range p.Untested {
			if !slices.Contains(s.Untested, line) {
				s.Untested = append(s.Untested, line)
			}
		}
		for _, share := range p.Shares {
			s.addShare(share)
		}
		s.TookMS = max(s.TookMS, p.TookMS) // shards run at once
		s.Lives += p.Lives
		s.Interrupted = s.Interrupted || p.Interrupted
		s.Partial.Commands += p.Partial.Commands
		s.Partial.Packets += p.Partial.Packets
		s.Totals.join(&p.Totals)
		s.Withheld.Merge(p.Withheld)
		s.Unexamined += p.Unexamined
		s.Avoided = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Avoided, p.Avoided))))
		s.Bugs = s.Bugs.With(p.Bugs)
		noise, err := answers.ReadDropped(p.dir)
		if err = errors.Join(err, noise.AddTo(dir)); err != nil {
			return nil, err
		}
	}
	s.Policy.ReferenceKind = slices.MinFunc(parts, func(a, b *part) int { return int(a.Policy.ReferenceKind - b.Policy.ReferenceKind) }).Policy.ReferenceKind
	s.Policy.FailFlaky = slices.ContainsFunc(parts, func(p *part) bool { return p.Policy.FailFlaky })
	s.Policy.KeepsUnclear = !slices.ContainsFunc(parts, func(p *part) bool { return !p.Policy.KeepsUnclear })
	s.Coverage = joinCoverage(parts, s.Totals.Tokens)
	if s.Kept, err = joinCorpora(dir, parts); err != nil {
		return nil, err
	}
	return s, s.joinFindings(parts)
}

// addUpSightings makes the findings of the shards unconfirmed that each has let pass because it hardly ever came, if together they have met it too
// often. s has the joined findings. Withheld findings cannot be told apart, so they count as one.
func (s *Summary) addUpSightings(parts []*part) {
	tooFrequent := map[string]bool{}
	for _, g := range s.Findings {
		tooFrequent[joinKey(g)] = g.Outcome() == outcome.Unconfirmed
	}
	var withheld []*outcome.Counts
	for _, p := range parts {
		withheld = append(withheld, &outcome.Counts{Steps: p.Withheld})
	}
	judge.PoolSightings(withheld)
	s.Withheld = nil
	for i, p := range parts {
		p.Withheld = withheld[i].Steps
		s.Withheld.Merge(p.Withheld)
		for _, g := range p.Findings {
			if tooFrequent[joinKey(g)] && g.Outcome().Waits() {
				g.Ruling = outcome.Unconfirmed
			}
		}
	}
}

// joinKey is equal for the findings of several shards that are one. A new failure may have the cause of an inherited one.
func joinKey(g *triage.Finding) string {
	return fmt.Sprint(g.Ruling.IsInherited(), cmp.Or(g.BugID, g.Cause))
}

// addShare adds what an engine has done in one shard.
func (s *Summary) addShare(share Share) {
	at := slices.IndexFunc(s.Shares, func(old Share) bool { return old.Engine == share.Engine })
	if at < 0 {
		s.Shares = append(s.Shares, share)
		return
	}
	old := &s.Shares[at]
	old.TookMS, old.Episodes = max(old.TookMS, share.TookMS), old.Episodes+share.Episodes
	old.LeftOut, old.Incomplete = cmp.Or(old.LeftOut, share.LeftOut), cmp.Or(old.Incomplete, share.Incomplete)
}

func summariesOf(parts []*part) (all []*Summary) {
	for _, p := range parts {
		all = append(all, p.Summary)
	}
	return all
}

func readPart(dir string) (p *part, err error) {
	p = &part{Summary: &Summary{}, dir: dir}
	if err := readJSON(filepath.Join(dir, "summary.json"), p.Summary, &p.SchemaVersion); err != nil {
		return nil, err
	}
	p.Command = evidence.CurrentCommand(p.Command, p.Engine)
	updateReplays(p.Findings, p.Engine)
	if p.log, err = readLog(dir); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return p, nil
}

// readParts reads the shards, newest first, and rejects those that do not belong to one campaign.
func readParts(found evidence.Found) (parts []*part, err error) {
	for _, dir := range found.Finished {
		p, err := readPart(dir)
		if err != nil {
			return nil, err
		}
		parts = append(parts, p)
	}
	slices.SortStableFunc(parts, func(a, b *part) int { // the name of a campaign's directory starts with the time too
		return cmp.Or(strings.Compare(b.StartedUTC, a.StartedUTC), strings.Compare(filepath.Base(b.Dir), filepath.Base(a.Dir)))
	})
	if err := evidence.CheckUnfinished(found.Unfinished, parts); err != nil {
		return nil, err
	}
	if parts, err = evidence.Current(parts); err != nil {
		return nil, err
	}
	stopped := evidence.WithOpenFailures(parts)
	for _, p := range parts {
		if err := evidence.SameWork(parts[0].Origin(), p.Origin()); err != nil {
			return nil, err
		}
	}
	var kept []*part
	for _, p := range parts {
		if !slices.ContainsFunc(kept, func(newer *part) bool { return newer.Origin().IsSameJob(p.Origin()) }) {
			kept = append(kept, p)
		}
	}
	parts = kept
	for _, p := range stopped {
		if !slices.Contains(parts, p) {
			return nil, fmt.Errorf("%s was stopped after it had seen the target fail: repeat its command with --resume %[1]s", p.dir)
		}
	}
	return parts, evidence.SameBuild(parts)
}

// Origin implements [evidence.Shard].
func (p *part) Origin() evidence.Origin {
	return evidence.Origin{
		Dir: p.dir, Shard: p.Shard.String(), Settings: p.Settings, Pipeline: p.Pipeline, Error: p.Error, Build: p.Build,
		Work: [][2]string{{"engine", p.Engine}, {"oracle", p.Oracle}, {"target", p.Target}, {"seed", fmt.Sprint(p.Seed)}, {"corpus", p.Corpus}},

		StartedUTC: p.StartedUTC, HasOpenFailures: p.Interrupted && p.Open != nil,
	}
}

// readLog returns the lines of a campaign's log.jsonl, by the name of each finding's directory.
func readLog(dir string) (map[string]evidence.Line, error) {
	text, err := fileutil.ReadIn(dir, "log.jsonl")
	if err != nil {
		return nil, err
	}
	lines := map[string]evidence.Line{}
	for i, line := range slices.Collect(bytes.Lines(text)) {
		var l evidence.Line
		if err := json.Unmarshal(line, &l); err != nil {
			return nil, fmt.Errorf("log.jsonl:%d: %w", i+1, err)
		}
		lines[filepath.Base(filepath.Dir(filepath.FromSlash(l.Case)))] = l
	}
	return lines, nil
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
	joined := coverage(reached, missing, totals)
	for i, c := range joined {
		// Two fuzzers may have different tokens in one class.
		if c.Total > 0 && slices.ContainsFunc(parts, func(p *part) bool { return p.Engine != parts[0].Engine }) {
			joined[i].Total = max(c.Total, c.Reached+len(c.Missing))
		}
	}
	return joined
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

// joinFindings joins the findings of each cause, keeps the worst of them, and writes log.jsonl.
func (s *Summary) joinFindings(parts []*part) error {
	best := map[string]*triage.Finding{}
	from := map[*triage.Finding]*part{}
	for _, p := range parts {
		for _, g := range p.Findings {
			key := joinKey(g)
			old := best[key]
			if old == nil {
				own := *g
				best[key], from[&own] = &own, p
				s.Findings = append(s.Findings, &own)
				continue
			}
			count := old.Count + g.Count
			if rank(g) < rank(old) {
				*old, from[old] = *g, p
			}
			old.Count = count
		}
	}
	slices.SortStableFunc(s.Findings, bySeverity)
	var log []byte
	for _, g := range s.Findings {
		s.ByKind[g.Kind]++
		line, err := s.adopt(g, from[g])
		if err != nil {
			return err
		}
		log = line.Append(log)
	}
	return os.WriteFile(filepath.Join(s.Dir, "log.jsonl"), log, 0o644)
}

// adopt copies a finding's directory and updates the paths that refer to it.
func (s *Summary) adopt(g *triage.Finding, p *part) (evidence.Line, error) {
	slug := filepath.Base(filepath.FromSlash(g.Dir))
	line := p.log[slug]
	folder := filepath.Join("findings", slug)
	here := filepath.Join(s.Dir, folder)
	if err := fileutil.CopyIn(here, p.dir, folder); err != nil {
		return line, fmt.Errorf("finding %s: %w", filepath.Join(p.dir, folder), err)
	}
	is := filepath.ToSlash(filepath.Join(here, filepath.Base(filepath.FromSlash(g.Path))))
	g.Dir, g.Path, g.Replay = here, filepath.FromSlash(is), evidence.WithCase(g.Replay, evidence.Absolute(is))
	line.Case, line.ReplayCmd = is, g.Replay
	return line, writeJSON(filepath.Join(here, "finding.json"), g)
}
