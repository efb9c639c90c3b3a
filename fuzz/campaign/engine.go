// Package campaign runs an engine for as long as is asked: it hands out episodes, collects what they
// compared and covered, gives what they found to package triage, shows progress, keeps a state from which
// the campaign resumes, and sums up at the end.
//
// The seed of an episode follows from the campaign's seed and the episode's index alone. So shards of a
// campaign split one sequence between them, and a resumed campaign goes on in it.
//
// It refuses to know what an engine does.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package campaign

import (
	"context"
	"crypto/sha256"

	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	caserunner "github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Engine makes episodes. Only one episode of an engine runs at a time.
type Engine interface {
	// Name is the word after "slotdiff fuzz".
	Name() string
	// Episode generates, sends and compares everything of one seed. What it sends may depend on the seed, on what
	// the engine was made with, and on what the servers answered; on nothing else, so not on earlier episodes.
	//
	// Candidates need no Seed and Episode: the campaign fills them in. When ctx ends the episode ends
	// within a second, with what it has and ctx's error. Any other error ends the campaign: it is the harness's own.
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
	// Kept are cases that earlier episodes of the shard have added to the corpus. They must not be changed.
	Kept []*scenario.Case
	// Report hands over a candidate. It may be called concurrently until wait returns, and blocks while too many are waiting.
	Report func(triage.Candidate)
}

// Offer is a case for the corpus. It is kept if one of its tokens is new to the campaign.
type Offer struct {
	Case   *scenario.Case
	Tokens []string
}

// Stats are what one episode did.
type Stats struct {
	Cases    uint64 // mutated cases that were run
	Commands uint64 // command pairs compared
	Packets  uint64 // packets sent to either side and compared
	Windows  uint64 // windows compared
	Restarts uint64 // sides started again after a fault
	Flaky    uint64 // differences that the engine itself did not see a second time
	// Unconfirmed counts differences that were seen and then neither confirmed nor dismissed, mostly for lack of time.
	Unconfirmed uint64
	Cut         uint64 // streams that ended early because both sides did what the engine had not foreseen
	// Held counts inputs that were not sent because the oracle is known not to bear them, by quirk.
	Held map[string]uint64
	// Accepted counts the differences that the baseline accepts and that the engine did not hand over, by cause; see [triage.Judge].
	Accepted map[string]uint64
	// Measures are figures of this episode, by a name that includes their unit. The summary gives the mean and the maximum of each.
	Measures map[string]float64
	// Remarks are things worth knowing that are no findings. The summary counts the episodes with each.
	Remarks []string
	// Timeline, if not nil, is a page that shows the episode. The campaign keeps the last one as timeline.html.
	Timeline []byte
	// Tokens are the coverage tokens reached, each once: "rule:ext-padding", "route:moved", "command:GET".
	Tokens []string
	// Digest is SHA-256 of the bytes sent, the same for equal seeds. Zero: the engine has none.
	Digest [sha256.Size]byte
	// Case, if not nil, gives the episode as a case for the corpus. It is called for an episode that reached a
	// token that none before had.
	Case func() *scenario.Case
	// Offers take the place of Case for an episode that consists of many cases.
	Offers []Offer
}

// Total is implemented by an engine that knows every token there is, for the summary to say what was
// not covered.
type Total interface{ AllTokens() []string }

// Lacking is implemented by an engine that finds out more about what the target lacks than the feature probe does.
type Lacking interface {
	// Lacks is called once, after the last episode.
	Lacks() []Lack
}

// Underway is implemented by an engine whose episodes are long, for the progress to show what those in progress have
// compared so far. It is called while they run, and returns zero when there are none.
type Underway interface {
	Underway() (commands, packets uint64)
}

// EpisodeSeed is the seed of the episode with that index: a step of SplitMix64, so that neighbours
// have nothing in common.
func EpisodeSeed(seed, index uint64) uint64 {
	z := seed + (index+1)*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Env is what an engine is made with.
type Env struct {
	// Oracle and Target start nodes. Under --control both are the same driver. Oracle is nil for an engine that needs none.
	Oracle, Target oracle.Driver
	// Server is what the feature probe found out about the target. An engine leaves out what it lacks.
	Server feature.Server
	// Hook is the shell command that gives the target a topology. It may be empty.
	Hook string
	// Baseline holds the accepted differences. It is nil under --control.
	Baseline *baseline.Baseline
	// Quirks are the known faults of the oracle, and what the target's version is not to be sent; ask before every packet.
	Quirks *quirks.List
	// Corpus are cases to begin from: those that earlier campaigns kept and those of the suite. Their order is
	// that of their names.
	Corpus []*scenario.Case
	// Omit is what packets are compared without, as the target's version says it in nearly every one. Cases that an
	// engine makes have it in their header.
	Omit bus.Omit
	// Views are those of a node's state that are not compared, as the target's version differs in them nearly always.
	Views []string
}

// Probed returns what runs cases on a target that lacks something, or nil if it lacks nothing.
func (env *Env) Probed() *caserunner.Probed {
	if s := env.Server; s.Lacks == 0 && s.Missing == 0 && s.Refused == nil {
		return nil
	}
	return &caserunner.Probed{Server: env.Server, Hook: env.Hook}
}
