// Package campaign runs an engine for a given time or number of episodes. It collects statistics and coverage, passes
// candidates to package triage, shows progress, saves a state from which it can resume, and writes a summary. It knows nothing about what an
// engine sends.
//
// The seed of an episode depends only on the campaign's seed and the episode's index. So shards split one sequence, and a resumed campaign
// continues it.
//
// Invariant: the saved state counts an episode only when it and all earlier ones are complete, and their candidates are filed.
package campaign

import (
	"context"
	"crypto/sha256"
	"maps"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	caserunner "github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Engine runs episodes, one at a time.
type Engine interface {
	// Name is the word after "slotdiff fuzz".
	Name() string
	// Episode generates, sends and compares everything for one seed. What it sends may depend only on the seed, the engine's configuration
	// and the servers' answers. It may depend on earlier episodes only if the engine saves the input of each finding itself.
	//
	// The campaign fills in the Seed and Episode of candidates. When ctx ends, Episode returns within a second with its partial results and
	// ctx's error, and they include what it has seen so far. Any other error is a harness failure and ends the campaign.
	Episode(ctx context.Context, seed uint64) (Stats, []triage.Candidate, error)
}

// Overlapping is implemented by an engine whose episodes mostly wait, so that the next one should begin before the last has ended. Such an
// engine also builds on the corpus that the campaign keeps.
type Overlapping interface {
	// Begin starts an episode, and returns when the engine has room for another. wait returns what [Engine.Episode] does, except for the
	// candidates. What an episode sends may also depend on ep.Kept.
	Begin(ctx context.Context, ep Episode) (wait func() (Stats, error))
}

// Episode is what an [Overlapping] engine is given.
type Episode struct {
	Seed uint64
	// CampaignSeed and Index are what Seed is made from.
	CampaignSeed, Index uint64
	// Kept are cases that earlier episodes of the shard have added to the corpus. They must not be changed.
	Kept []*scenario.Case
	// Report submits a candidate. It may be called concurrently until wait returns, and blocks while too many are queued.
	Report func(triage.Candidate)
	// notify shows a line at once. It may be nil.
	notify func(string)
}

// Notify shows a crash or a hang at once, before the engine has reduced and reported it.
func (ep Episode) Notify(what string) {
	if ep.notify != nil {
		ep.notify(what)
	}
}

// Offer is a case for the corpus. It is kept if one of its tokens is new to the campaign.
type Offer struct {
	Case   *scenario.Case
	Tokens []string
}

// Stats describe what one episode did.
type Stats struct {
	Cases    uint64 // mutated cases that were run
	Commands uint64 // command pairs compared
	Packets  uint64 // packets sent, counted once for both sides
	Windows  uint64 // windows compared
	Restarts uint64 // servers restarted after a failure
	Masked   uint64 // answers that differ and are equal under a mask
	// Abandoned is 1 for an episode that has no result because the machine was too busy, as the oracle has shown.
	Abandoned uint64
	Cut       uint64 // streams that ended early because both sides deviated from the engine's model
	Undecided uint64 // checks that ran out of time
	// LinkClosed counts the oracle's answers that were not compared, because their link was closed.
	LinkClosed uint64
	// Stopped counts those of Packets whose effect was not checked, because the campaign ended first.
	Stopped uint64
	// Facts has the outcomes of the facts and measurements that do not differ. One that differs is a candidate.
	Facts outcome.Tally
	// Ruled has the outcomes of the inputs on which the judge has ruled already, and that are neither equal, masked nor candidates.
	Ruled outcome.Tally
	// Held counts the inputs that were not sent because they are unsafe for the oracle, by reason.
	Held map[string]uint64
	// Bugs counts the answers that a bug of the reference excuses, by its name.
	Bugs map[string]uint64
	// Accepted counts the differences that the baseline accepts and that the engine did not report, by cause; see [triage.Judge].
	Accepted map[string]uint64
	// Measures are figures of this episode, by a name that includes their unit. The summary gives the mean and the maximum of each.
	Measures map[string]float64
	// Remarks are observations that are not findings. The summary counts the episodes with each.
	Remarks []string
	// Timeline, if not nil, is a page that shows the episode. The campaign keeps the last one as timeline.html.
	Timeline []byte
	// Tokens are the coverage tokens reached, each once: "rule:ext-padding", "route:moved", "command:GET".
	Tokens []string
	// Digest is the SHA-256 of the bytes sent, and is equal for equal seeds. It is zero if the engine has none.
	Digest [sha256.Size]byte
	// Case, if not nil, renders the episode as a case for the corpus. It is called only if the episode reached a new token.
	Case func() *scenario.Case
	// Offers take the place of Case for an episode that consists of many cases.
	Offers []Offer
}

// StatsOf returns the statistics of a case that a [triage.Pair] has judged. found is the number of its candidates.
func StatsOf(counts outcome.Counts, found int) Stats {
	ruled := maps.Clone(counts.Steps)
	delete(ruled, outcome.Equal)
	delete(ruled, outcome.Masked)
	return Stats{
		Cases: 1, Commands: uint64(counts.Steps.Total() - counts.Steps.Of(outcome.KindNotCompared) + found),
		Masked: uint64(counts.Steps[outcome.Masked]), Facts: counts.Facts, Ruled: ruled,
	}
}

// Add adds the counts of a part of an episode. It leaves out what is not a count, such as tokens.
func (s *Stats) Add(part *Stats) {
	s.Cases += part.Cases
	s.Commands += part.Commands
	s.Packets += part.Packets
	s.Windows += part.Windows
	s.Restarts += part.Restarts
	s.Masked += part.Masked
	s.Abandoned += part.Abandoned
	s.Undecided += part.Undecided
	s.LinkClosed += part.LinkClosed
	s.Stopped += part.Stopped
	s.Cut += part.Cut
	s.Facts.Merge(part.Facts)
	s.Ruled.Merge(part.Ruled)
	addCounts(&s.Held, part.Held)
	addCounts(&s.Bugs, part.Bugs)
	addCounts(&s.Accepted, part.Accepted)
}

// Total is implemented by an engine that can list its tokens, so that the summary can show the missing ones.
type Total interface{ AllTokens() []string }

// Lacking is implemented by an engine that finds out more about what the target lacks than the feature probe does.
type Lacking interface {
	// Lacks is called once, after the last episode.
	Lacks() []Lack
}

// Narrowed is implemented by an engine that the user may confine to a part of the server.
type Narrowed interface {
	// Features returns those of that part. The lack of another one is not reported.
	Features() feature.Set
}

// Counting is implemented by an engine whose episodes use consecutive seeds, starting at the campaign's, in place of [EpisodeSeed].
type Counting interface{ CountsSeeds() }

// Rotating is implemented by an engine that has a few kinds of episode, and selects one by the seed modulo Period. The campaign gives it
// the remainders in turn, because a few random draws would leave some out.
type Rotating interface{ Period() uint64 }

// Underway is implemented by an engine with long episodes. It returns what the running episodes have compared so far, or zero if none is
// running. It is called concurrently with them.
type Underway interface {
	Underway() (commands, packets uint64)
}

// EpisodeSeed returns the seed of the episode with that index. It is a step of SplitMix64, so neighboring seeds are uncorrelated.
func EpisodeSeed(seed, index uint64) uint64 {
	z := seed + (index+1)*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Env is the configuration of an engine.
type Env struct {
	// Oracle and Target start nodes. Under --control both are the same driver. Oracle is nil for an engine that needs none.
	Oracle, Target oracle.Driver
	// Clock is the value of --clock.
	Clock clock.Choice
	// GateEpisodes is the number of a gate's episodes over all shards, or zero outside a gate.
	GateEpisodes uint64
	// Turn is the engine's turn in [RunInTurns], or nil.
	Turn *Turn
	// ReferenceKind and Unrecorded have the same meaning as in [triage.Options].
	ReferenceKind refkind.Kind
	Unrecorded    bool
	// Server is what the feature probe found out about the target. An engine leaves out what it lacks.
	Server feature.Server
	// Reference is the same for the first of two builds. Any other reference is taken to lack nothing.
	Reference feature.Server
	// Parallel is the user's limit on what an engine runs at once. Zero leaves it to the engine.
	Parallel int
	// Hook is the shell command that gives the target a topology. It may be empty.
	Hook string
	// Baseline holds the accepted differences. It is nil under --control.
	Baseline *baseline.Baseline
	// Bugs has the bugs whose triggers an engine leaves out. It may be nil.
	Bugs *tracker.Collection
	// Change is the diff from the base commit to the source of the target. It is empty if that is not known.
	Change string
	// Quirks has the known bugs of the oracle and the packets that are held back from the target. An engine checks every packet against it.
	Quirks *quirks.List
	// Corpus has the seed cases, sorted by name: those of the suite and those that earlier campaigns kept.
	Corpus []*scenario.Case
	// Omit is left out of packet comparisons, because the target's version differs in it in nearly every packet. The cases that an engine
	// makes have it in their header.
	Omit bus.Omit
	// Views names the views of a node's state that are not compared, because the target's version nearly always differs in them.
	Views []string
}

// Probed returns the runner's description of sides that lack something, or nil if they lack nothing.
func (env *Env) Probed() *caserunner.Probed {
	if r := env.Reference; r.Lacks != 0 || r.Missing != 0 || r.Refused != nil {
		return &caserunner.Probed{Server: env.Server, Hook: env.Hook, Reference: &caserunner.Probed{Server: r}}
	}
	s := env.Server
	lacksNothing := s.Lacks == 0 && s.Missing == 0 && s.Refused == nil
	if lacksNothing && s.Dialect == bus.Redis {
		return nil
	}
	return &caserunner.Probed{Server: env.Server, Hook: env.Hook}
}

// Pair returns the runner's configuration for two builds. reference is what the probe has found out about that side.
func (env *Env) Pair(reference feature.Server) caserunner.Config {
	probed := &caserunner.Probed{Server: env.Server, Hook: env.Hook, Reference: &caserunner.Probed{Server: reference}}
	return caserunner.Config{Oracle: env.Oracle, Target: env.Target, Probed: probed}
}

// SendsKnownBugs reports whether the inputs that trigger a known bug of the oracle's series are sent like any others. A build that was not
// recorded may have the fix, and if it does not, the failure is inherited and does not count.
func (env *Env) SendsKnownBugs() bool {
	return env.ReferenceKind == refkind.OtherBuild && env.Unrecorded
}
