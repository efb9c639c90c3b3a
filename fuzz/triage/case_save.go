package triage

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// save adds a cause that has had its trial to the [Finding] that collects its hits, and creates that finding if necessary.
func (t *Triage) save(ctx context.Context, f *caseCause) (*Finding, error) {
	if t.reference == refkind.OtherBuild && f.ruled.IsInherited() && f.cause.signature.Crashed() { // save it once, whatever input led to it
		f.cause.Trigger = ""
	}
	f.dropStepsAfterCrash()
	full, bug := t.describe(f), t.bugOf(f)
	if f.open != nil {
		bug.ID, bug.Status = f.open.ID, f.open.Status
	}
	bugFiles := t.track(&full, bug)
	full.Steps, full.Previewed = len(f.reduced.StepList()), f.previewed
	g, _, err := t.publish(full, full.named(f.cause.Cause), f.result, func(g *Finding) ([]evidence.File, error) {
		files, err := t.filesOf(g, f)
		return slices.Concat(files, caseInput{t, f}.Files(ctx, subject.Proof{}), bugFiles), err
	})
	return g, err
}

// dropStepsAfterCrash ends the case at the step at which its result noticed the target's crash. A rerun may notice it sooner than the run that the case
// was cut by. The later steps would then be saved without answers, and fail a replay on a server that has been fixed.
func (f *caseCause) dropStepsAfterCrash() {
	if f.cause.Kind != causekey.TargetCrash || f.result == nil {
		return
	}
	if steps := f.result.Steps; len(steps) > 0 && steps[len(steps)-1].Faulty() {
		f.reduced, _ = cut(f.reduced, f.result)
	}
}

// describe builds the [Finding] that reports a cause, still without its count of hits and its files.
func (t *Triage) describe(f *caseCause) Finding {
	if t.provenByEngine(f) {
		f.tally = f.candidate.Asked.Tally
	}
	g := Ruled(f.tally, f.class())
	if g.Rule(f.ruled); !f.cause.Kind.OfOracle() || f.ruled.IsInherited() {
		g.Signature = f.cause.signature
	}
	g.Rates = cmp.Or(f.rates, g.Rates, cmp.Or(f.candidate.Asked, new(Answer)).Rates)
	unprovenCrash := f.class() == judge.Fatal && (f.tally.Hits == 0 || f.tally.OutOfTime)
	needsProof := !f.once && !f.cause.Kind.OfOracle()
	if f.ambiguous || unprovenCrash && needsProof {
		t.withoutReplay(&g, f.tally.OutOfTime || f.ambiguous)
	}
	seenSteadily := f.candidate.Stable && !f.candidate.seenOnce
	repeatedByEngine := f.candidate.Late || f.candidate.Small || seenSteadily
	if t.reference == refkind.OtherBuild && f.mayBeChance() && !repeatedByEngine {
		g.Doubt(f.tally)
	}
	switch asked := f.candidate.Asked; {
	case f.cause.Kind.OfOracle():
		g.Survival = f.survival
	case asked != nil && f.ruled == "" && f.survival == "":
		g.Reference = asked.Reference.String()
	default:
		g.Reference = f.survival
	}
	g.identify(f.cause.Cause, f.candidate, f.result)
	g.Note, g.Pipeline = f.candidate.Note, f.candidate.Pipeline
	g.Inherited, g.Remembered = f.candidate.Inherited(), f.remembered
	if f.report.Tries > 0 {
		g.Reduction = f.report.String()
	}
	if general := f.cause.general; general.Kind != "" && general.Key() != f.cause.Key() {
		g.General = general.Key()
	}
	t.applyBaseline(&g, f.cause.parts)
	if g.Known == "" && t.opts.Known != nil {
		g.Known, _ = t.opts.Known(f.cause.general, t.opts.Target.Identity())
	}
	failsInControl := t.opts.Oracle == t.opts.Target && f.cause.fault != nil
	if g.Known == "" && (g.Kind.OfOracle() || failsInControl) {
		id := t.opts.Oracle.Identity()
		g.Bug = bugs.Detect(id).Shown(g.Cause)
		c := f.reduced
		if answered, err := record(c, f.result, t.opts.Oracle); err == nil { // the answers show which commands were refused
			c = answered
		}
		if q := t.opts.Quirks.MatchCase(id.Version, c); q != nil {
			g.Bug = q.Name
		}
	}
	t.excuseBug(&g)
	return g
}

// mayBeChance reports whether a correct server may show the finding now and then. No timing makes one fail, or send a reply that is not RESP.
func (f *caseCause) mayBeChance() bool {
	return f.cause.fault == nil && !strings.Contains(f.cause.Title, ": malformed reply")
}

// provenByEngine reports whether the engine's trial of two builds has confirmed a failure that the few runs of its case have missed.
func (t *Triage) provenByEngine(f *caseCause) bool {
	asked := f.candidate.Asked
	if asked == nil || t.reference != refkind.OtherBuild || t.asksReference(f) {
		return false
	}
	return f.cause.Kind == f.candidate.Kind && asked.Ruling == judge.Confirmed && f.tally.Hits == 0
}

// withoutReplay marks a failure of one of two builds as unconfirmed, because it did not reproduce or its trial was cut short. Nothing then proves that
// the reference is free of that bug: a corrupt heap gives another signature each time.
func (t *Triage) withoutReplay(g *Finding, outOfTime bool) {
	if t.reference == refkind.OtherBuild && !g.Ruling.IsInherited() {
		g.Confirmed, g.OutOfTime = 0, outOfTime
	}
}

var faultKinds = map[cause.Kind]verdict.FaultKind{
	causekey.OracleCrash: verdict.FaultCrash, causekey.OracleHang: verdict.FaultHang, causekey.OracleCorrupt: verdict.FaultInvariant,
	causekey.TargetCrash: verdict.FaultCrash, causekey.TargetHang: verdict.FaultHang, cause.Invariant: verdict.FaultInvariant,
}

// saveOnce files a failure or difference that an engine saw but no run of its case reproduced.
func (t *Triage) saveOnce(ctx context.Context, f *caseCause) (*Finding, error) {
	c := f.candidate
	if f.result == nil {
		h := f.original.Header
		f.result = &verdict.Result{Scenario: h.Scenario, Contract: h.Contract, Mode: mode, Seed: c.Seed, Started: time.Now()}
		judge.Conclude(f.result, outcome.Policy{})
	}
	f.cause = t.causeSeen(c)
	switch failed, ok := cause.HarnessFailed(f.result); {
	case f.tally.OutOfTime || c.settled() || c.onBoth():
	case ok:
		f.cause.Title += " (the case cannot be run: " + failed + ")"
	case f.result.Verdict == verdict.Skip:
		f.cause.Title += " (the case cannot be run: " + f.result.Cause + ")"
	default:
		f.cause.Title += notReproduced
	}
	if err := t.askOnce(ctx, f); err != nil {
		return nil, err
	}
	if t.provenByEngine(f) {
		f.cause.Title = strings.TrimSuffix(f.cause.Title, notReproduced)
	}
	return t.save(ctx, f)
}

// causeSeen names what an engine has seen, without a run of its case.
func (t *Triage) causeSeen(c Candidate) (n named) {
	note, _, _ := strings.Cut(c.Note, "\n")
	core := strings.TrimPrefix(cmp.Or(c.Key, safetext.Fold(note)), string(c.Kind)+" ")
	if t.opts.Oracle == t.opts.Target { // in a control run, every failure is the reference's
		c.Kind = cmp.Or(map[cause.Kind]cause.Kind{causekey.TargetCrash: causekey.OracleCrash, causekey.TargetHang: causekey.OracleHang}[c.Kind], c.Kind)
	}
	n.Cause = cause.Cause{Kind: c.Kind, Core: core, Title: note}
	if c.Kind == causekey.TargetCrash || c.Kind == causekey.OracleCrash {
		n.Core = cmp.Or(cause.Crash(c.Log), n.Core)
	}
	if c.Report != "" {
		n.Core = logged + c.Report
		n.parts = t.partsOf(n.Cause)
	}
	if c.Kind != causekey.Divergence {
		_, detail, _ := strings.Cut(note, " ") // a note begins with the side
		n.fault = &verdict.Fault{Kind: faultKinds[c.Kind], Detail: detail, Timing: c.Late, Report: c.Report}
		n.signature = failure.Of(n.fault, c.Log)
	}
	return n
}

const notReproduced = " (it did not reproduce)"

// partsOf returns a cause as the baseline lists it, or nil if there is no baseline.
func (t *Triage) partsOf(c cause.Cause) []verdict.Cause {
	if t.opts.Baseline == nil {
		return nil
	}
	return []verdict.Cause{{Key: cause.Stable(c.Key()), Kind: string(c.Kind), Title: c.Title}}
}

// comments returns the header comment of a finding's case, so that the case can join the suite unchanged.
func comments(g *Finding, f *caseCause) []string {
	out := []string{g.Cause + "."}
	if g.Confirmed == 0 {
		out[0] = tracker.NotConfirmed + f.candidate.Note
	}
	return append(out, "", fmt.Sprintf("%s, seed %d, episode %d; reproduced %d of %d times.", tracker.FoundBy, g.Seed, g.Episode,
		g.Confirmed, g.Times))
}

// filesOf returns the files of a cause's case, and notes in its finding how to replay it.
func (t *Triage) filesOf(g *Finding, f *caseCause) ([]evidence.File, error) {
	small, err := record(f.reduced, f.result, t.opts.Oracle)
	if err != nil {
		return nil, err
	}
	g.Path = filepath.Join(g.Dir, "repro"+scenario.Ext)
	g.Replay, g.Seal = t.replay(g.Path, f), t.opts.Seal
	small.Path, small.Loose, small.Comments = filepath.ToSlash(g.Path), true, comments(g, f)
	res := *f.result
	res.Case, res.CaseText = small.Path, scenario.Format(small)
	res.Trials = slices.Concat(cmp.Or(f.candidate.Asked, new(Answer)).Trials, res.Trials, f.trials)
	entry := evidence.Entry(&res, g.Replay, nil)
	g.ReferenceFailed = g.ReferenceFailed || entry.ReferenceFailures != nil
	files, err := evidence.CaseFiles(&res, &entry)
	if err != nil {
		return nil, fmt.Errorf("triage: %s: %w", g.Dir, err)
	}
	return files, nil
}

// replay returns the command that replays a cause's case, which is saved at path.
func (t *Triage) replay(path string, f *caseCause) string {
	r := t.replayOf(path, f.candidate.runSeed())
	if f.reduced.Header.TargetOnly && t.opts.Command == "" && t.reference != refkind.OtherBuild { // the replay needs no Redis
		r.Oracle = string(oracle.SpecRecorded)
	}
	return evidence.ReplayCommand(r)
}
