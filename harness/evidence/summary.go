package evidence

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
)

// SchemaVersion is the version of summary.json, env.json, manifest.json and repro.lock. It increases when a field changes its meaning or is
// removed.
const SchemaVersion = 1

// Summary is the content of summary.json. Reports are made from it alone.
type Summary struct {
	SchemaVersion int    `json:"schema_version"`
	PacketID      string `json:"packet_id"`
	SuiteID       string `json:"suite_id"`
	RunID         string `json:"run_id"`  // the name of the run directory
	Command       string `json:"command"` // run, control, replay, fuzz ...
	// Meaning says in one sentence what the run compares.
	Meaning    string `json:"meaning"`
	StartedUTC string `json:"started_utc"`
	DurationMS int64  `json:"duration_ms"`
	// Interrupted is true if not every selected case or episode was run, or an entry is open.
	Interrupted bool `json:"interrupted"`
	// Stopped says what ended such a run: "--max-time 10m0s", "--fail-fast"; empty for a signal.
	Stopped string `json:"stopped,omitempty"`
	// NotRun names the selected cases that have no result.
	NotRun []string `json:"not_run,omitempty"`
	// Open has what the run has seen and not ruled on: trials that were cut short, suspect counters and failures of the target.
	Open []register.Entry `json:"open,omitempty"`
	// TakenOver names, by their [Key], the stopped and killed runs whose open failures this run has given to the judge.
	TakenOver []string `json:"taken_over,omitempty"`
	// Unselected counts the built-in cases that have no result, neither here nor in Progress. A stored summary may lack it.
	Unselected int `json:"unselected_cases,omitempty"`
	// Shard is the run's share of the selected cases, such as "2/4". It is empty for an unsharded run.
	Shard string `json:"shard,omitempty"`
	// Settings is a digest of the flags that say what was tested, such as --target and --tls. A stored summary may lack it.
	Settings string `json:"settings,omitempty"`
	// Selection identifies the cases of which Shard is a share. A stored summary may lack it.
	Selection string `json:"selection,omitempty"`
	// CaseSet is a digest of the names of all its cases, finished or not. It is set only if some may be withheld.
	CaseSet string `json:"case_set,omitempty"`
	// Pipeline identifies the CI pipeline of the run; see [Pipeline].
	Pipeline string `json:"pipeline,omitempty"`
	// Error is why a shard failed before it ran any case.
	Error string `json:"error,omitempty"`
	// Live is false if the recording stood in for the oracle.
	Live bool `json:"live"`
	// Pace is the maximum speed of the target's clock, as a multiple of real time. It is omitted for real time. Durations are always in
	// real time.
	Pace     int                     `json:"pace,omitempty"`
	Witness  string                  `json:"witness"`
	Oracle   *oracle.Identity        `json:"oracle"`
	Target   *oracle.Identity        `json:"target"`
	Counts   map[verdict.Verdict]int `json:"counts"`
	ExitCode int                     `json:"exit_code"`
	// Outcomes is the sum of those of the cases, and of the cases in NotRun. ExitCode follows from it under Policy.
	Outcomes outcome.Counts `json:"outcomes,omitzero"`
	Policy   outcome.Policy `json:"policy,omitzero"`
	// NotRunSteps counts the steps of the cases in NotRun.
	NotRunSteps int `json:"not_run_steps,omitempty"`
	// LeftOut has a sentence for each reason why the run has checked less than it could.
	LeftOut []string `json:"left_out,omitempty"`
	// Episodes are those of the swarm. Like BusEpisodes, it is nil for a run without a share of them, and for a merged one.
	Episodes    *overview.Episodes `json:"swarm_episodes,omitempty"`
	BusEpisodes *overview.Episodes `json:"bus_episodes,omitempty"`
	// Pairs says what the swarm of each shard has met of the pairs of a state and a command or event.
	Pairs []overview.Coverage `json:"pairs,omitempty"`
	// Profiles is the score of each profile that has cases in the run.
	Profiles []Score     `json:"profiles,omitempty"`
	Cases    []CaseEntry `json:"cases"`
	// Causes has one entry per cause, however many cases show it. Crashes and hangs of the target come first, then new differences, then
	// accepted ones, each by severity.
	Causes []CauseEntry `json:"causes,omitempty"`
	// IdleMasks are the masks that changed nothing in a full run. Each is either obsolete or lacks a case.
	IdleMasks []string `json:"idle_masks,omitempty"`
	// Hurried maps the cases that were rerun in real time to their result with the accelerated clock.
	Hurried map[string]string `json:"hurried,omitempty"`
	// Changed maps the cases in which a substitute for Redis 8.6.3 did not count to the reason; see [verdict.Result].
	Changed map[string]string `json:"changed_in_redis,omitempty"`
	// Unsteady maps the flaky cases, which failed and then passed every retry, to their first result and the number of retries. Their last
	// result counts.
	Unsteady map[string]string `json:"unsteady,omitempty"`
	// Closest is the real server that answers most cases as the target does, under --oracle recorded:any.
	Closest string `json:"closest_reference,omitempty"`
	// OtherServers has one warning for each baseline that was written for a server other than the target.
	OtherServers []string `json:"other_servers,omitempty"`
	// Untested is what the run says nothing about.
	Untested *Untested `json:"untested,omitempty"`
	Builds   Builds    `json:"builds,omitzero"`
	// Progress relates the run to earlier ones of the same servers.
	Progress overview.Progress `json:"progress,omitzero"`
	// Offer is nil unless a CI job has found changes that a baseline can accept.
	Offer *Offer `json:"offer,omitempty"`
	// Bugs is empty unless a campaign has a collection of bugs.
	Bugs bugpage.List `json:"bugs,omitzero"`
	// Campaign is nil unless the summary shows a campaign as a run. Such a summary is never stored.
	Campaign *overview.Campaign `json:"-"`
}

// Builds names the sides by command and commit, if their product and version are the same. Either may be empty.
type Builds struct {
	Reference string `json:"reference,omitempty"`
	Target    string `json:"target,omitempty"`
}

// CauseEntry is one cause with all cases that show it.
type CauseEntry struct {
	// Cause is its key in a baseline: "divergence GET: -MOVED, not bulk".
	Cause string `json:"cause"`
	Kind  string `json:"kind"` // the first word of Cause: divergence, target-crash, target-hang ...
	// Severity ranks it by its effect on a client: crash, routing, data, type, missing or wording. It follows from Cause.
	Severity string `json:"severity,omitempty"`
	// Title is a readable line from the first case, with its numbers and names intact.
	Title string `json:"title"`
	Count int    `json:"count"` // the number of cases
	Case  string `json:"case"`  // the first case that shows it
	Line  int    `json:"line"`  // the step's line in that case; 0 for the check after the last step
	// Absent is how many of the cases in Count the summary does not hold. Only [Summary.Upgrade] sets it.
	Absent int `json:"-"`
	// Reason is the reason_code of the first case.
	Reason string `json:"reason_code,omitempty"`
	// Known is the reason why the cause is accepted, or empty if it is not.
	Known string `json:"known"`
	// WrittenTo is the baseline to which this run has added the cause, or empty.
	WrittenTo string `json:"written_to,omitempty"`
	ReplayCmd string `json:"replay_cmd"`
	// Steps has the steps of a reduced case that crashes only the target. It is empty for any other cause, and if none was found.
	Steps string `json:"steps,omitempty"`
	// Where has up to three functions to look at, the best first. It is empty if none stands out.
	Where []Location `json:"where,omitempty"`
}

// severity ranks verdicts in the order in which package verdict declares them.
func severity(v verdict.Verdict) int {
	return slices.Index([]verdict.Verdict{verdict.Pass, verdict.Known, verdict.Skip, verdict.Fail, verdict.Unknown, verdict.OracleFault}, v)
}

// count fills in the counts and the exit code. Every verdict has a count.
func (s *Summary) count() {
	s.Counts = map[verdict.Verdict]int{}
	for _, v := range verdict.All() {
		s.Counts[v] = 0
	}
	for i := range s.Cases {
		s.Counts[s.Cases[i].Verdict]++
	}
	s.Outcomes, s.Profiles = s.outcomes(), scores(s.Cases)
	s.ExitCode = outcome.ExitCode(outcome.Ending{Cases: &s.Outcomes, Policy: s.Policy})
}

// sort orders the cases by name and mode, independently of when they finished.
func (s *Summary) sort() {
	slices.SortFunc(s.Cases, func(a, b CaseEntry) int {
		return cmp.Or(strings.Compare(a.Case, b.Case), strings.Compare(a.Mode, b.Mode))
	})
}

// ReadSummary reads the summary of a run directory.
func ReadSummary(dir string) (*Summary, error) {
	b, err := fileutil.ReadIn(dir, "summary.json")
	if err != nil {
		return nil, fmt.Errorf("run directory %s: %w", dir, err)
	}
	var s Summary
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, fmt.Errorf("run directory %s: summary.json: %w", dir, err)
	}
	if s.SchemaVersion != SchemaVersion || s.PacketID != contract.Packet {
		return nil, fmt.Errorf("run directory %s: summary.json has packet_id %q and schema version %d; this tool reads %s, version %d",
			dir, s.PacketID, s.SchemaVersion, contract.Packet, SchemaVersion)
	}
	s.Upgrade()
	return &s, nil
}

func nonNil(s []string) []string {
	if s == nil {
		return []string{}
	}
	return s
}
