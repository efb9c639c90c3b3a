package campaign

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file builds what a CI job may publish of a campaign, as [evidence.Summary.WithoutShipped] does of a run. It names the findings, the
// fields and the files that are allowed.

// isPublic reports whether a finding is a different answer, or a failure that [judge.Public] allows. Without a reference, failures are withheld
// only in CI, or if the user has asked for that.
func (s *Summary) isPublic(g *triage.Finding) bool {
	onReference := g.ReferenceFailed || g.Kind.OfOracle() || g.Ruling.IsInherited() || g.Ruling == outcome.Fixed
	switch {
	case s.Oracle == noOracle && !evidence.HidesShipped(false):
		return true
	case g.Kind == causekey.Divergence:
		return !onReference
	}
	failsOtherwise := g.Reference != "" && g.Reference != failure.Signature("").String()
	return judge.Public(g.Outcome(), s.referenceKind(), onReference || failsOtherwise || g.Noise > 0)
}

// referenceKind returns the kind of reference that a stored campaign has had.
func (s *Summary) referenceKind() refkind.Kind {
	if s.Oracle == noOracle {
		return refkind.None
	}
	return s.Policy.ReferenceKind.ForFuzzer(true)
}

// public returns the summary in which findings that are not public are only counted. It is s itself if nothing has to be withheld.
func (s *Summary) public() *Summary {
	t := &s.Totals
	out := &Summary{
		SchemaVersion: s.SchemaVersion, PacketID: s.PacketID, Command: s.Command, Dir: s.Dir, Engine: s.Engine, Seed: s.Seed, Shard: s.Shard,
		Merged: s.Merged, Missing: s.Missing, Corpus: s.Corpus, Oracle: s.Oracle, Target: s.Target, Control: s.Control,
		Build: s.Build, Pipeline: s.Pipeline, Error: s.Error, TookMS: s.TookMS, Lives: s.Lives, Interrupted: s.Interrupted, Partial: s.Partial,
		Unsuited: s.Unsuited, Untested: s.Untested, StartedUTC: s.StartedUTC, Settings: s.Settings, Open: register.PublicFailures(s.Open),
		Stream: s.Stream, Coverage: s.Coverage, Kept: s.Kept, Lacks: s.Lacks, Shares: s.Shares, Outcomes: s.Outcomes, Policy: s.Policy,
		ExitCode: s.ExitCode, Withheld: maps.Clone(s.Withheld), Findings: []*triage.Finding{}, ByKind: map[cause.Kind]int{},
		Totals: Totals{
			Episodes: t.Episodes, Cases: t.Cases, Commands: t.Commands, Packets: t.Packets, Windows: t.Windows, Restarts: t.Restarts,
			Masked: t.Masked, Abandoned: t.Abandoned, Flaky: t.Flaky, Unconfirmed: t.Unconfirmed, Undecided: t.Undecided,
			LinkClosed: t.LinkClosed, Stopped: t.Stopped, Facts: t.Facts, Ruled: t.Ruled, Cut: t.Cut, Accepted: t.Accepted, Tokens: t.Tokens,
			SearchMS: t.SearchMS, Measures: t.Measures, Held: unnamed(t.Held), Bugs: unnamed(t.Bugs), Remarks: unnamed(t.Remarks),
		},
	}
	for _, g := range s.Findings {
		if s.isPublic(g) {
			out.Findings = append(out.Findings, g)
			out.ByKind[g.Kind]++
		} else {
			out.Withheld.Add(g.Outcome(), max(1, g.Count))
		}
	}
	out.Bugs = s.Bugs.Public(func(id string) bool { return out.groupOf(id) != nil })
	for _, p := range s.replayedFailures() {
		out.Withheld.Add(s.outcomeOf(p), 1)
	}
	withholdsNothing := len(out.Findings) == len(s.Findings) && s.Open == nil
	if withholdsNothing && s.showsBugs() && s.showsRemarks() {
		return s
	}
	return out
}

// unnamed returns the sum of some counts under one name.
func unnamed(counts map[string]uint64) map[string]uint64 {
	out := map[string]uint64{}
	for _, n := range counts {
		out["withheld"] += n
	}
	return out
}

// printable returns the summary for this process's output.
func (s *Summary) printable() *Summary {
	if evidence.HidesShipped(false) {
		return s.public()
	}
	return s
}

// publicFile matches the files of a finding that come from its reduced input. The others have all that its episode sent.
var publicFile = lazyre.New(`^(repro\.\w+|finding\.json|README\.md|(diff|history)\.txt|samples\.jsonl|bus\.pcapng|timeline\.html|(oracle|target)[-.].*)$`)

// OmitShipped leaves only the public result in the directory of a finished campaign, if [evidence.OmitsShipped]. The outcomes and the exit
// code stay as they are. If anything is withheld, the campaign cannot be resumed.
func (s *Summary) OmitShipped() error {
	public := s.public()
	if public == s || !evidence.OmitsShipped() {
		return nil
	}
	*s = *public
	lines, err := readLog(s.Dir)
	var log []byte
	slugs := map[string]bool{}
	for _, g := range s.Findings {
		slug := filepath.Base(g.Dir)
		line := lines[slug]
		line.ArtifactRefs = slices.DeleteFunc(line.ArtifactRefs, func(ref string) bool { return !publicFile.MatchString(path.Base(ref)) })
		slugs[slug], log = true, line.Append(log)
		err = errors.Join(err, keepOnly(filepath.Join(s.Dir, "findings", slug), publicFile.MatchString))
	}
	err = errors.Join(err,
		keepOnly(s.Dir, func(name string) bool { return name == "findings" || name == "corpus" }),
		keepOnly(filepath.Join(s.Dir, "findings"), func(name string) bool { return slugs[name] }),
		os.WriteFile(filepath.Join(s.Dir, "log.jsonl"), log, 0o644))
	_, writeErr := s.write(s)
	return errors.Join(err, writeErr)
}

// keepOnly removes what is not allowed from a directory, which need not exist.
func keepOnly(dir string, allowed func(name string) bool) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if !allowed(e.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// withheldCases shows the withheld findings that do not pass, or are only sighted, as one case of a run for each outcome.
func (s *Summary) withheldCases() (out []evidence.CaseEntry) {
	verdicts := map[int]verdict.Verdict{outcome.ExitDifferent: verdict.Fail, outcome.ExitInconclusive: verdict.Unknown}
	for _, o := range slices.Sorted(maps.Keys(s.Withheld)) {
		if v := cmp.Or(verdicts[s.Policy.Exit(o)], verdict.Known); v != verdict.Known || o == outcome.Sighted {
			out = append(out, evidence.CaseEntry{
				Case: "withheld/" + string(o), Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed, Verdict: v, Cause: outcome.MayHaveShipped,
				ReplayCmd: evidence.ShippedVariable + "=show " + s.again(), Artifacts: []string{}, Phases: []evidence.Phase{},
				Outcomes: outcome.Counts{Steps: outcome.Tally{o: s.Withheld[o]}},
			})
		}
	}
	return out
}

// showsRemarks reports whether no remark can name a failure of the reference.
func (s *Summary) showsRemarks() bool {
	return len(s.Totals.Remarks) == 0 || s.Oracle == noOracle
}
