package runner

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/liar"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Config says what a case is run against.
type Config struct {
	// Oracle starts real Redis. If it is nil, the recorded answers are used instead.
	Oracle oracle.Driver
	// Target starts the server under test. It is nil only when recording.
	Target oracle.Driver
	// Seed determines the ids of nodes and puppets. Equal seeds give equal traffic.
	Seed uint64
	// VariesSeed gives each run of [RunAll] and [Repeat] another of the seeds after Seed. It shows which answers depend on the order of ids.
	VariesSeed bool
	// Mode is strict or hardened, and is part of the digests. In hardened mode the target's nodes start with the redis.conf directive `mode
	// hardened`, and may differ from the reference where their ledger (the file in which they record each defense) gives a reason.
	Mode string
	// Pace is how many times faster than real time the target's clock may run while a step waits, if its driver supports that. Zero means 1. It must
	// be 1 with a live reference, because Redis runs in real time.
	Pace int
	// Causes names the differences of a step that did not pass, each with the reason why it is accepted, if it is. The case continues after
	// a step whose differences are all accepted. If Causes is nil, nothing is named and any failure ends the case.
	Causes func(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause
	// Listed reports whether a baseline already accepts every difference of a step. Unlike Causes, it never adds one. It may be nil.
	Listed func(c *scenario.Case, res *verdict.Result, step *verdict.Step) bool
	// Skip returns the reason to skip a case, or "" to run it. If Skip is nil, all cases run.
	Skip func(c *scenario.Case) string
	// Beyond returns why the reference cannot judge a case, or "" if it can. It applies after Skip, and may be nil.
	Beyond func(c *scenario.Case) (why string, reason outcome.Outcome)
	// Any returns the recordings of a case from all real servers. If it is set, the target may answer the case as any one of them did,
	// and Oracle must be nil.
	Any func(c *scenario.Case) []*panel.Recording
	// Like returns the recordings of a case from the servers whose answers Causes accepts. The case stops where they have none. It may
	// be nil.
	Like func(c *scenario.Case) []*panel.Recording
	// ReferenceLacks are features that the reference does not have. A case that needs one cannot pass, whatever both sides answer.
	ReferenceLacks feature.Set
	// Omit names the parts of packets that are removed from what puppets receive, before answers are compared.
	Omit bus.Omit
	// OmitIn, if set, replaces Omit with what it returns for the case.
	OmitIn func(c *scenario.Case) bus.Omit
	// Proven caches the nodes.conf files that a server has already started from, so that cases which end in the same state skip that check.
	// If it is nil, every case makes the check.
	Proven *Proven
	// TrustRecording skips what recording has already proven about a reference of the recorded version: its invariants, the restart from its last
	// nodes.conf and most polls of a hold step. Its answers are still compared. It does not apply to case files outside the suite, which may be
	// findings of exactly such failures.
	TrustRecording bool
	// Substitute is set if Oracle is another patch release of Redis, which runs only because 8.6.3 is not available. The target may then answer a case
	// as that release does, or as recorded.
	Substitute bool
	// Unrecorded is not nil if Oracle is not a build that was recorded, so that its version does not say which bugs it has. Sheets then leave out
	// only the calls that trigger bugs that Oracle actually shows, which Unrecorded caches.
	Unrecorded *ShownBugs
	// Reused, if set, starts servers like Oracle's, but may hand out ones that earlier cases have used, which saves time. Where TrustRecording
	// applies, it replaces Oracle in simple cases. If a reused server does not answer as recorded, the case is rerun with Oracle. The target's servers
	// are always fresh.
	Reused oracle.Driver
	// Explore compares the target with the reference alone. Expected blocks then serve only as the conditions of wait and hold. If the reference
	// itself does not meet such a condition, later steps depend on timing, and the case ends as unknown. Explore needs a live reference.
	Explore bool
	// Patience is the extra time that a side gets to meet a wait's condition, or to receive anything, once the other side has. It applies
	// only with Explore.
	Patience time.Duration
	// Lag delays each side at random by up to this much. Steps that read state without waiting for it, or that rely on a fast harness, then
	// fail. It finds races in cases, not in servers.
	Lag time.Duration
	// Lie injects a fault into what the target's nodes send to clients and puppets. It may be nil.
	Lie *liar.Fault
	// Snapshot compares the facts of all nodes after the last step. It needs a live reference.
	Snapshot bool
	// If ReferenceKind is another build, the two are compared with nothing else. No version and no recording decides, both sides get the same set-up and
	// checks, and a case goes on past a failed step wherever it can. An inherited failure does not stop RunAll.
	ReferenceKind refkind.Kind
	// SkipEnd skips the end-of-case invariants, which restart every node.
	SkipEnd bool
	// Again configures how RunAll retries the cases that did not pass. If it is nil, there are no retries.
	Again *suite.Retry
	// Prefer selects the cases that RunAll begins first, the strongest preference first.
	Prefer []suite.Preference
	// Prepare, if set, returns the case that RunAll runs in place of c. It is called when c begins.
	Prepare func(ctx context.Context, c *scenario.Case) *scenario.Case
	// FailFast stops RunAll at the first failure that reproduces, or at the first failure if there are no retries.
	FailFast bool
	// Probed is what the probe has found out about the target. If it is nil, the target is assumed to have every feature, and a failed set-up step
	// counts like any other step.
	Probed *Probed
	// OnStep, if set, is called after every step, from the goroutine of Run.
	OnStep func(*verdict.Step)
	// Starts, if set, admits each start of a server. Cases that share it thus limit how many servers start at once.
	Starts suite.Gate
}

// attempt is the options with the state of one attempt at a case. A rerun changes a copy.
type attempt struct {
	Config
	tls          *transport.TLS // the transport of the case's context
	retry        bool           // this is a retry, so no wait is cut short because of other cases
	until        int            // if not zero, only the steps up to this line run
	onlySetUp    bool           // only the steps that build the topology run
	inSuite      bool           // [RunAll] runs the case
	onlyCounts   bool           // the case is repeated for its counters
	survivesOnly bool           // the case is target-only for this run, and its steps may go unanswered
	// asked is set if the judge runs the reference alone. The reference then gets the checks after the last step even if it has departed from the
	// recording.
	asked          bool
	despiteMissing bool // the case runs although it needs a missing command; see [Probed.TryAnyway]
	// reporters says which case of a suite reports an invariant that even a new node breaks, so that it does not fail every case; it is nil outside a
	// suite. reportsNoBreach is set in a rerun that only samples a value, and so reports no such invariant. See always_broken.go.
	reporters       *reporters
	reportsNoBreach bool
	// These are for two builds, which repeat a case without the steps that have ended it. leftOut has the lines of those steps, and repeats counts the
	// repetitions so far. judgesEnd is set if the final state is compared even though a step has differed.
	leftOut   []int
	repeats   int
	judgesEnd bool
}

// Proven caches the end-of-case checks that have passed, such as a restart from a given nodes.conf. The zero value is ready to use, and it
// is safe for concurrent use.
type Proven struct {
	proofs    execute.Proofs
	differing differingKinds
}

// referenceKind returns what the target is compared with. It depends on Oracle, which [Run] sets to nil for a case that needs no live reference.
func (cfg attempt) referenceKind() refkind.Kind { return cfg.ReferenceKind.ForCases(cfg.Oracle != nil) }

// trusts reports whether [Config.TrustRecording] applies to the reference d, so that checks on it can be skipped. Any reference other than Redis 8.6
// gets the same checks as the target, because the commands of those checks can change its answers. For example, Valkey lists slots twice in the first
// CLUSTER NODES after CLUSTER SHARDS.
func (cfg attempt) trusts(c *scenario.Case, d oracle.Driver) bool {
	return cfg.TrustRecording && cfg.referenceKind() != refkind.OtherBuild && !c.Loose && c.Header.Recorded == d.Identity().Short() && !isForeign(c, d)
}

// probedTarget reports whether the run has a server under test whose features are known. Between two builds, the reference counts as such a server
// too.
func (cfg attempt) probedTarget() bool {
	return cfg.Probed != nil && (cfg.Target != nil || cfg.referenceKind() == refkind.OtherBuild || cfg.Probed.Reference != nil)
}
