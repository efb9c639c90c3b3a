package campaign

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/oracle"
)

// DefaultDir is where campaigns go, relative to the root of the checkout.
const DefaultDir = "artifacts/fuzz"

// DefaultDuration applies if neither a duration nor a number of episodes is given.
const DefaultDuration = 10 * time.Second

// Options configure a campaign.
type Options struct {
	// Turn is set by [RunInTurns], and nil otherwise.
	Turn *Turn
	Seed uint64
	// Duration and Execs end the campaign after that time, or after that many episodes including those before a resume. Zero means no
	// limit; if both are zero, DefaultDuration applies.
	Duration time.Duration
	Execs    uint64
	// Patient makes Duration the time for searching alone. Trials take extra time, limited only by the context's deadline.
	Patient bool
	// KeepSearching begins episodes even during the trial of a failure that may be new. It suits a campaign whose trials have no deadline.
	KeepSearching bool
	// Rejoin, if not nil, is called after the last episode and its trials. It returns once nothing else uses the drivers, because the campaign
	// then judges all failures that are left in the register.
	Rejoin func()
	// SetUp is how long the caller took to prepare. It is taken from the few seconds after Duration in which findings are still confirmed.
	SetUp time.Duration
	// Lacks are the features that the engine leaves out. One that is not accepted fails the campaign.
	Lacks []Lack
	// Untested has a line for each other thing that the engine leaves out.
	Untested []string
	// LeftOut says why some engines of [RunInTurns] cannot run, so that no time is kept for them.
	LeftOut map[string]string
	// UntilFinding ends the campaign at the first confirmed finding that is not known.
	UntilFinding bool
	// FailFlaky has the same meaning as in [outcome.Policy].
	FailFlaky bool
	Shard     Shard
	// Dir holds the directories of campaigns. It defaults to DefaultDir.
	Dir string
	// Resume is the directory or state.json of a campaign to continue. That campaign's seed and shard apply.
	Resume string
	// Start is the marked directory that [Begin] has returned for Dir and Resume. It may be nil.
	Start *Start
	// Triage configures how findings are confirmed. The campaign sets its Dir and its callbacks.
	Triage triage.Options
	// Target identifies the target. It defaults to the identity of Triage.Target, which is nil for an engine that starts no server.
	Target oracle.Identity
	// Commit is the commit that the target was built from. It is empty if that is not known.
	Commit string
	// Workers is how many candidates are triaged at once. Zero means 2.
	Workers int
	// Serial triages candidates between episodes, for drivers that cannot start more servers while the engine's are running.
	Serial bool
	// Concurrency is how many episodes of an engine that is not [Overlapping] run at once. Zero means 1.
	Concurrency int
	// Out receives the progress and the summary, as text or as JSON lines. Terminal redraws the progress in place.
	Out      io.Writer
	JSON     bool
	Terminal bool
	Early    Early
	// Brief leaves the details out of the text, and writes progress to a log only twice a minute.
	Brief bool
	// NoSummary keeps the summary out of Out, for a caller that combines it with others.
	NoSummary bool
	// Every is the time between two progress lines. Zero means 5 s, or half a second on a terminal.
	Every time.Duration
	// Command is the command line, for the summary.
	Command string
	// Corpus is the digest of the engine's seed cases. Together with Seed it determines what is sent.
	Corpus string
	// Own is the digest of the user's part of the corpus. If it is set, a release with other built-in cases can resume the campaign.
	Own string
	// Now is the clock. It defaults to time.Now.
	Now func() time.Time
}

// Shard is a part of a campaign: the episodes whose index is Index modulo Count. The zero Shard is all.
type Shard struct {
	Index uint64 `json:"index"` // from 0
	Count uint64 `json:"count"` // zero means 1
}

// ParseShard reads "i/n", with i from 1 to n.
func ParseShard(s string) (Shard, error) {
	a, b, ok := strings.Cut(s, "/")
	i, err1 := strconv.ParseUint(a, 10, 32)
	n, err2 := strconv.ParseUint(b, 10, 32)
	malformed := !ok || err1 != nil || err2 != nil
	if malformed || i < 1 || i > n {
		return Shard{}, fmt.Errorf("shard %q: want i/n with i from 1 to n, such as 2/4", s)
	}
	return Shard{Index: i - 1, Count: n}, nil
}

// String is the form that ParseShard reads.
func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Index+1, max(1, s.Count)) }

// after returns the shard's first index that is at least i.
func (s Shard) after(i uint64) uint64 {
	n := max(1, s.Count)
	return i + (s.Index+n-i%n)%n
}
