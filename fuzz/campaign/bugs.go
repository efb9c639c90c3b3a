package campaign

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file has what a campaign does with its collection of bugs.

// The replays of the known bugs may take 1/reviewShare of the time, and at least minReview. Long reproducers are then reduced during the search,
// for 1/reduceShare of the time.
const (
	reviewShare = 2
	minReview   = 15 * time.Second
	reduceShare = 2
)

// connect adds the engine and the build to the options of triage.
func (r *runner) connect(t *triage.Options) {
	t.Fuzzer, t.Build = r.eng.Name(), tracker.Sighting(r.target, r.opts.Commit, r.start)
	t.Engine, _ = r.eng.(subject.Engine)
	if t.Bugs != nil {
		t.Bugs.Tests(t.Build)
	}
}

// review tries the unconfirmed failures of earlier campaigns, replays the stored bugs, and then reduces their long reproducers. It returns when the search may begin.
func (r *runner) review(p phases) {
	bugs, replayer := r.opts.Triage.Bugs, r.tri.Bench()
	if _, own := r.eng.(subject.Engine); !bugs.IsStored() || !own && r.opts.Triage.Target == nil {
		return
	}
	budget := cmp.Or(r.opts.Triage.ReduceBudget, reduce.DefaultBudget)
	replayed, retried := make(chan struct{}), make(chan struct{})
	r.triaging.Go(func() {
		defer close(retried)
		r.retryUnclear(p)
	})
	r.triaging.Go(func() {
		replaying, cancel := context.WithTimeout(p.search, max(minReview, cmp.Or(r.opts.Duration/reviewShare, never)))
		defer cancel()
		bugs.Review(replaying, replayer)
		<-retried
		close(replayed)
		reducing, cancel := context.WithTimeout(p.allSearches, cmp.Or(r.opts.Duration/reduceShare, budget))
		defer cancel()
		bugs.Reduce(reducing, replayer, budget)
	})
	switch {
	case r.opts.Serial: // the driver has no servers to spare
		r.triaging.Wait()
	case r.opts.Duration == 0:
		<-replayed
	default: // a replay that takes longer is a race or a fixed bug, which needs dozens of runs
		closesWithin(replayed, min(minReview, r.opts.Duration/reviewShare))
	}
}

// retryUnclear runs the failures that earlier campaigns have left unconfirmed, and queues those that show again.
func (r *runner) retryUnclear(p phases) {
	count := func(ruled outcome.Tally) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.state.Totals.Ruled.Merge(ruled)
	}
	others, err := triage.RetryUnclear(p.allSearches, r.tri, &r.entries, func(c triage.Candidate, filed func(stopped bool)) {
		r.source.Submit(p.confirming, p.allSearches, c, func(known bool, err error) {
			if err != nil {
				r.fail(err)
				return
			}
			if known {
				count(outcome.Tally{outcome.Duplicate: 1})
			}
			filed(p.confirming.Err() != nil)
		})
	})
	count(others)
	if err != nil {
		r.fail(err)
	}
}

// stillOpen says which waiting failures the campaign has left without an outcome, or is empty. The name of a folder says where a server has failed,
// so a public result only counts them.
func (r *runner) stillOpen() string {
	const text = "the time ran out before a waiting failure was run again: "
	var names []string
	for _, e := range r.entries.StillOpen() {
		names = append(names, e.Input)
	}
	switch {
	case names == nil:
		return ""
	case evidence.HidesShipped(false):
		names = []string{fmt.Sprint(len(names), " in all")}
	}
	return text + strings.Join(names, ", ") + "; use a longer --max-time"
}

// reproduced returns the page of the bug that the target has shown just before the campaign replayed its input, and its outcome, unless a
// finding already fails the campaign. The episodes need not report that bug, because the reference may have it too, or it may be too rare to
// confirm. Only the user can excuse it, with --new or a baseline.
func (r *runner) reproduced(findings []*triage.Finding) (*bugpage.Page, outcome.Outcome) {
	b, policy := r.opts.Triage.Bugs.Reproduced(), r.policy()
	showsBug := func(g *triage.Finding) bool { return g.Signature == b.Signature || g.Signature.Matches(b.Signature) }
	decides := func(g *triage.Finding) bool {
		o := g.Outcome()
		isAccepted := o == outcome.Accepted && showsBug(g)
		return policy.Exit(o) == outcome.ExitDifferent || isAccepted || r.referenceKind() == refkind.OtherBuild && o.IsInherited()
	}
	if b == nil || slices.ContainsFunc(findings, decides) {
		return nil, ""
	}
	p := b.Described()
	p.ID, p.Status = "replayed", string(tracker.New)
	if slices.ContainsFunc(findings, func(g *triage.Finding) bool { return g.Outcome().IsInherited() && showsBug(g) }) {
		shown := judge.Shown{Failure: b.Signature}
		return p, judge.AsSeen(judge.Observation{Duty: judge.Survive, Seen: judge.Sample{Target: shown, Reference: shown}}).Outcome()
	}
	return p, outcome.Different
}

// outcomeOf returns the outcome of one of the [Summary.replayedFailures].
func (s *Summary) outcomeOf(p *bugpage.Page) outcome.Outcome {
	if p == s.reproduced {
		return s.reproducedAs
	}
	return outcome.Different
}

// groupOf returns the finding by which a bug fails the campaign, or nil.
func (s *Summary) groupOf(id string) *triage.Finding {
	if at := slices.IndexFunc(s.Findings, func(g *triage.Finding) bool { return g.BugID == id }); at >= 0 {
		return s.Findings[at]
	}
	return nil
}

// listedBugs returns the bug that a replay has reproduced, and the bugs of the collection that are not withheld.
func (s *Summary) listedBugs() (pages []*bugpage.Page) {
	if s.reproduced != nil {
		pages = append(pages, s.reproduced)
	}
	if s.Bugs != nil {
		pages = append(pages, s.Bugs.Bugs...)
	}
	return slices.DeleteFunc(pages, func(p *bugpage.Page) bool { return tracker.IsWithheld(p.ID) })
}

// replayedFailures returns the bugs that fail the campaign without a finding: they have regressed, a replay has reproduced them, an earlier
// campaign has left them unannounced, or they are the checklist of known bad packets.
func (s *Summary) replayedFailures() []*bugpage.Page {
	return slices.DeleteFunc(s.listedBugs(), func(p *bugpage.Page) bool {
		g := s.groupOf(p.ID)
		return !tracker.Status(p.Status).Fails() || g != nil && g.Outcome() != outcome.Duplicate
	})
}

// showsBugs reports whether no bug of the collection has to be withheld. Any bug that an earlier campaign has found may have shipped since.
func (s *Summary) showsBugs() bool {
	if s.Oracle == noOracle && !evidence.HidesShipped(false) {
		return true
	}
	return !s.Bugs.HasUnlisted() && !slices.ContainsFunc(s.listedBugs(), func(p *bugpage.Page) bool {
		g := s.groupOf(p.ID)
		return g == nil || !s.isPublic(g)
	})
}

// addBugs adds the listed bugs to run, which presents the campaign as a run of cases.
func (s *Summary) addBugs(run *evidence.Summary) {
	if s.Bugs != nil {
		run.Bugs.Headline, run.Bugs.Joined = s.Bugs.Headline(), s.Bugs.Joined
		run.Bugs.Others = slices.DeleteFunc(s.listedBugs(), func(p *bugpage.Page) bool { return tracker.Status(p.Status).Fails() })
	}
	for _, p := range s.replayedFailures() {
		c := evidence.CaseEntry{
			Case: "bugs/" + p.ID, Scenario: contract.SuiteE2E, Mode: "strict", Seed: s.Seed, Verdict: verdict.Fail, Cause: p.Title, Bug: p,
			ReplayCmd: p.Replay, Artifacts: []string{}, Phases: []evidence.Phase{},
		}
		if o := s.outcomeOf(p); o.IsInherited() {
			c.Ruling = o
		}
		if !s.showsBugs() {
			c.Private = []int{0}
		}
		run.Cases = append(run.Cases, c)
	}
}
