package triage

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Pair judges sheets (generated cases with many inputs) for two builds, as `run --new` does. It learns what varies in a sheet, and repeats the sheet
// without any step that has ended it early. It is safe for concurrent use.
type Pair struct {
	cfg       runner.Config
	baseline  *baseline.Baseline
	confirmed sync.Map // the confirmed differences, by the key of their cause

	mu      sync.Mutex
	longest time.Duration // the longest time that a sheet has taken so far
}

// NewPair takes the sides and their features from cfg. b may be nil, and unrecorded is [Options].Unrecorded.
func NewPair(cfg runner.Config, b *baseline.Baseline, unrecorded bool) *Pair {
	cfg.ReferenceKind, cfg.Mode, cfg.Proven = refkind.OtherBuild, mode, new(runner.Proven)
	if unrecorded {
		cfg.Unrecorded = new(runner.ShownBugs)
	}
	cfg.Causes = func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
		parts := cause.Parts(c, res, step)
		for i, p := range parts {
			if b != nil && (cause.Kind(p.Kind) == causekey.Divergence || cause.Kind(p.Kind) == cause.Invariant) {
				parts[i].Known = verdict.Acceptance(b.AcceptFinding(p))
			}
		}
		return parts
	}
	return &Pair{cfg: cfg, baseline: b}
}

// judged is the ruling of a [Pair] on the last step of a candidate's result.
type judged struct {
	*Pair
	cause   named
	outcome outcome.Outcome
}

// Judge runs a sheet and rules on it. It returns a candidate for each step that would fail the campaign, or that has an inherited or fixed failure.
// counts has the outcomes of the other steps.
func (p *Pair) Judge(ctx context.Context, c *scenario.Case, seed uint64) (counts outcome.Counts, found []Candidate) {
	began := time.Now()
	res := runner.Decide(ctx, c, p.seeded(seed), func(key string) bool {
		_, ok := p.confirmed.Load(key)
		return ok
	})
	p.mu.Lock()
	p.longest = max(p.longest, time.Since(began))
	p.mu.Unlock()
	counts = res.Counts()
	for i := range res.Steps {
		st := &res.Steps[i]
		o := res.OutcomeOf(st)
		excusedFailure := st.Faulty() && (o.IsInherited() || o.IsFixed())
		if !fails(o) && !excusedFailure {
			continue
		}
		own, n := p.narrow(c, res, i)
		candidate := Candidate{Case: c, Result: own, Kind: n.Kind, Key: n.Key(), Note: n.Key(), Again: true, judged: &judged{p, n, o}}
		if at := slices.IndexFunc(res.Singles, func(s verdict.Single) bool { return s.Line == st.Line }); at >= 0 {
			candidate.Part, _ = scenario.Parse(c.Path, res.Singles[at].Text) // without it, the reduction begins with the sheet
		}
		for _, v := range own.Causes {
			if o == outcome.Different {
				p.confirmed.Store(v.Key, true)
			}
		}
		found = append(found, candidate)
		if st.Line > 0 {
			counts.Steps.Add(o, -1)
		}
	}
	if fails(res.End) { // a run other than res has shown this outcome
		counts.Steps.Add(res.End, 1)
	}
	return counts, found
}

// Needs returns how much time must be left for a sheet to begin. A sheet that is cut short would report differences that further runs would have shown
// to be noise.
func (p *Pair) Needs() time.Duration {
	const least, most = 12 * time.Second, 30 * time.Second
	p.mu.Lock()
	defer p.mu.Unlock()
	return min(max(least, p.longest), most)
}

func fails(o outcome.Outcome) bool {
	return o != "" && outcome.PolicyFor(refkind.OtherBuild).Exit(o) != outcome.ExitOK
}

func (p *Pair) seeded(seed uint64) runner.Config {
	cfg := p.cfg
	cfg.Seed = seed
	return cfg
}

// narrow returns a copy of res that ends with the step at the given index and fails only there, and the cause of that step.
func (p *Pair) narrow(c *scenario.Case, res *verdict.Result, at int) (*verdict.Result, named) {
	out := judge.Isolate(res, at)
	if causes := name(p.baseline, c, out); causes != nil {
		return out, causes[len(causes)-1]
	}
	st := &out.Steps[at]
	text, _, _ := strings.Cut(st.Text, "\n")
	return out, named{Kind: causekey.Divergence, Core: "at " + safetext.Fold(text), Title: string(res.OutcomeOf(st)) + " at " + text}
}

// shownIn narrows the result of a case to the step that has the judged difference. It returns nil if none has.
func (j *judged) shownIn(c *scenario.Case, res *verdict.Result) *verdict.Result {
	for i := range res.Steps {
		if res.OutcomeOf(&res.Steps[i]) == outcome.Different {
			if own, n := j.narrow(c, res, i); n.Same(j.cause.Cause) {
				return own
			}
		}
	}
	return nil
}

// sheetRules implements [rules] for the candidates that a [Pair] has found in a sheet. They have had their trial already.
type sheetRules struct{ caseRules }

func (j sheetRules) differs() bool {
	return j.origin.judged.outcome == outcome.Different && !j.onlyLists(j.origin.judged.cause.Kind)
}

func (j sheetRules) prove(ctx context.Context, seen *subject.Failure) proof {
	f, ruled := caseCauseOf(seen), j.origin.judged.outcome
	f.once = ruled == outcome.Different || !fails(ruled)
	f.reduced, _ = cut(f.original, f.result)
	for _, v := range f.result.Causes {
		f.rates = cmp.Or(f.rates, v.Rates)
	}
	if !j.differs() {
		f.tally = f.tally.Until(ctx)
		if f.once {
			f.ruled = ruled
		}
	}
	return j.proofOf(f)
}

func (j sheetRules) reduceIfWorthIt(ctx context.Context, p proof) proof {
	if !j.differs() {
		return p
	}
	return j.reduceCase(ctx, p)
}

func (j sheetRules) confirmSmaller(ctx context.Context, _ *proof, smaller *subject.Failure, _ bool) (_ proof, ok bool) {
	small, sheet := caseCauseOf(smaller), j.origin.judged
	small.result = sheet.shownIn(small.reduced, runner.Decide(ctx, small.reduced, sheet.seeded(j.origin.runSeed()), nil))
	return j.proofOf(small), small.result != nil && ctx.Err() == nil
}
