package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// Summary is the result of a campaign, and the content of summary.json.
type Summary struct {
	SchemaVersion int      `json:"schema_version"`
	PacketID      string   `json:"packet_id"`
	Command       string   `json:"command"`
	Dir           string   `json:"dir"`
	Engine        string   `json:"engine"`
	Seed          uint64   `json:"seed"`
	Shard         Shard    `json:"shard"`
	Merged        int      `json:"merged_shards,omitempty"`  // number of merged shards
	Missing       []string `json:"missing_shards,omitempty"` // absent shards, such as "3/4"
	Corpus        string   `json:"corpus_digest"`
	Oracle        string   `json:"oracle"`
	Target        string   `json:"target"`
	// Control is set if the oracle was run against itself, and must find nothing.
	Control bool `json:"control,omitempty"`
	// Build identifies the target's executable. A stored summary may have none.
	Build       string            `json:"target_build,omitempty"`
	Pipeline    string            `json:"pipeline,omitempty"` // see evidence.Pipeline
	Error       string            `json:"error,omitempty"`    // what ended the campaign, kept it from starting, or is left open
	Unsuited    bool              `json:"unsuited,omitempty"` // the error is only that the fuzzer cannot test such a server
	TookMS      int64             `json:"took_ms"`
	Lives       int               `json:"lives"`
	Interrupted bool              `json:"interrupted"`
	Totals      Totals            `json:"totals"`  // including Partial
	Partial     Partial           `json:"partial"` // repeated when the campaign is resumed
	Stream      string            `json:"stream_digest"`
	Coverage    []Coverage        `json:"coverage"`
	Kept        int               `json:"corpus_kept"` // cases added to Dir/corpus since the last start
	Findings    []*triage.Finding `json:"findings"`
	Lacks       []Lack            `json:"lacks,omitempty"`
	// StartedUTC is when it was last started or resumed. A stored summary may lack it.
	StartedUTC string `json:"started_utc,omitempty"`
	// Settings is as in [evidence.Summary].
	Settings string `json:"settings,omitempty"`
	// Open has the failures of the target whose trial was cut short. A resumed campaign rules on them.
	Open []register.Entry `json:"open,omitempty"`
	// Untested has a line for each thing that the engines leave out for these servers.
	Untested []string `json:"untested,omitempty"`
	// Avoided has the commands and other features that some episodes have left out because of known bugs.
	Avoided []string `json:"avoided,omitempty"`
	// Unexamined counts the episodes whose different answers were skipped, because two builds are too far apart.
	Unexamined int `json:"unexamined_episodes,omitempty"`
	// Bugs is nil unless the campaign has a stored collection.
	Bugs *tracker.News `json:"collection,omitempty"`
	// Withheld counts the hits of the findings that a public summary leaves out.
	Withheld outcome.Tally `json:"withheld,omitempty"`
	// Shares has an entry for each engine of a campaign in which several have taken turns.
	Shares []Share `json:"engines,omitempty"`
	// ByKind counts groups, not hits.
	ByKind map[cause.Kind]int `json:"groups_by_kind"`
	// Outcomes has one outcome for each input. ExitCode follows from them and from Policy alone.
	Outcomes outcome.Counts `json:"outcomes"`
	Policy   outcome.Policy `json:"policy"`
	ExitCode int            `json:"exit_code"`

	// reproduced and reproducedAs are the results of [runner.reproduced].
	reproduced   *bugpage.Page
	reproducedAs outcome.Outcome
}

// Partial is the work of episodes that the end of the campaign cut off.
type Partial struct {
	Commands uint64 `json:"commands"`
	Packets  uint64 `json:"packets"`
}

// Coverage says which tokens of one class were reached.
type Coverage struct {
	Class   string   `json:"class"`
	Reached int      `json:"reached"`
	Total   int      `json:"total"`             // zero if the engine cannot list them
	Missing []string `json:"missing,omitempty"` // sorted
}

func (r *runner) summary(interrupted bool) *Summary {
	groups := r.tri.Findings()
	r.mu.Lock()
	defer r.mu.Unlock()
	totals, partial := r.currentTotals()
	s := &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Command: r.opts.Command, Dir: r.dir,
		Engine: r.state.Engine, Seed: r.state.Seed, Shard: r.state.Shard, Corpus: r.state.Corpus,
		Oracle: r.state.Oracle, Target: r.state.Target, Build: evidence.Build(&r.target), TookMS: r.state.TookMS, Lives: r.state.Lives,
		Interrupted: interrupted, Totals: totals, Partial: partial, Stream: r.state.Stream, Kept: r.kept,
		Coverage: engineCoverage(r.eng, totals.Tokens), Findings: groups, Lacks: r.opts.Lacks, ByKind: map[cause.Kind]int{},
	}
	if eng, ok := r.eng.(Lacking); ok {
		s.Lacks = slices.Concat(s.Lacks, eng.Lacks())
	}
	if r.opts.Triage.FailuresOnly {
		s.Lacks = slices.Clone(s.Lacks)
		for i := range s.Lacks {
			s.Lacks[i].Known = cmp.Or(s.Lacks[i].Known, "--failures-only lists missing features")
		}
	}
	s.Unexamined = r.tri.Unexamined()
	s.Avoided = r.opts.Triage.Bugs.Avoidance(s.Engine).Avoided()
	s.Pipeline, s.Untested = evidence.Pipeline(), r.opts.Untested
	s.Control = r.opts.Triage.Oracle != nil && r.opts.Triage.Oracle == r.opts.Triage.Target
	if r.failed != nil {
		s.Error = r.failed.Error()
		_, s.Unsuited = errors.AsType[UnsuitedError](r.failed)
	} else if !interrupted {
		s.Error = r.stillOpen()
	}
	slices.SortStableFunc(s.Findings, bySeverity)
	for _, g := range s.Findings {
		s.ByKind[g.Kind]++
	}
	if !r.opts.NoSummary {
		s.Bugs = r.opts.Triage.Bugs.News()
	}
	s.reproduced, s.reproducedAs = r.reproduced(s.Findings)
	s.Outcomes, s.Policy = s.count(), r.policy()
	s.ExitCode = outcome.ExitCode(s.ending())
	return s
}

// bySeverity orders findings against the target first, then unconfirmed ones, failures of the oracle and excused findings. Inherited and fixed
// findings come after all others. Within each, the most severe come first, and then the most frequent.
func bySeverity(a, b *triage.Finding) int {
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(min(len(a.Inherited), 1), min(len(b.Inherited), 1)),
		cmp.Compare(a.Severity(), b.Severity()), cmp.Compare(b.Count, a.Count))
}

func rank(g *triage.Finding) int {
	order := []verdict.Verdict{verdict.Fail, verdict.Unknown, verdict.OracleFault, verdict.Known}
	return len(order)*slices.Index(order, verdictOf(g, outcome.PolicyFor(refkind.OtherBuild))) + slices.Index(order, g.Verdict())
}

const (
	noTime  = "the time ran out while the servers were started and probed; use a longer --max-time, or --execs"
	noSetUp = "every episode ended in its set-up; slotdiff doctor says what the target lacks"
)

// whyNothing says why no input was compared. It is empty if one was, even in an episode that was cut off.
func (s *Summary) whyNothing() string {
	switch t := &s.Totals; {
	case t.Abandoned > 0 && t.Episodes == t.Abandoned && s.Partial.Commands == 0:
		return "the machine was too busy for the reference as well"
	case t.Commands+t.Packets > t.Stopped:
		return ""
	case t.Stopped > 0:
		return "the time ran out before the first check; use a longer --max-time, or --execs"
	case t.Episodes == 0:
		return noTime
	case total(t.Held) > 0:
		return "every input was held back"
	}
	return noSetUp
}

// incomplete says why the absence of findings proves nothing, or is empty.
func (s *Summary) incomplete() string {
	switch t, nothing := &s.Totals, s.whyNothing(); {
	case s.Error != "" && nothing != "":
		return "nothing was compared: " + s.Error
	case s.Error != "":
		return s.Error
	case s.Interrupted:
		return "it was interrupted; --resume repeats the unfinished episodes"
	case len(s.Missing) > 0:
		return "missing shards: " + strings.Join(s.Missing, ", ")
	case s.Bugs != nil && s.Bugs.Unreadable > 0:
		return fmt.Sprintf("files of bugs cannot be read, so a bug may be new or back; repair or delete those that %s lists", s.Bugs.Index)
	case t.Unconfirmed > 0:
		return fmt.Sprintf("%d differences were seen and not confirmed; run longer, or use --resume", t.Unconfirmed)
	case nothing != "" && !slices.ContainsFunc(s.Findings, isDifferent): // with --fail-fast, a finding may come before the first comparison
		return "nothing was compared: " + nothing
	}
	for _, share := range s.Shares {
		if share.Incomplete != "" {
			return "fuzz " + share.Engine + ": " + share.Incomplete
		}
	}
	return ""
}

func isDifferent(g *triage.Finding) bool { return g.Outcome() == outcome.Different }

// RecordFailure leaves a summary below root for a shard that could not start, which [Merge] reports.
func RecordFailure(root, engine, settings string, shard Shard, failure error) error {
	dir, err := newDir(root, engine, time.Now())
	if err != nil {
		return err
	}
	s := &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Dir: dir, Engine: engine, Shard: shard, Settings: settings,
		Pipeline: evidence.Pipeline(), Error: failure.Error(), StartedUTC: evidence.Timestamp(time.Now()),
	}
	_, s.Unsuited = errors.AsType[UnsuitedError](failure)
	s.Outcomes = s.count()
	s.ExitCode = outcome.ExitCode(s.ending())
	return errors.Join(os.WriteFile(filepath.Join(dir, "log.jsonl"), nil, 0o644), writeJSON(filepath.Join(dir, "summary.json"), s))
}

// engineCoverage returns the coverage of a campaign that has reached some tokens.
func engineCoverage(eng Engine, reached map[string]uint64) []Coverage {
	var all []string
	if total, ok := eng.(Total); ok {
		all = total.AllTokens()
	}
	totals := map[string]int{}
	for _, token := range all {
		totals[class(token)]++
	}
	return coverage(reached, all, totals)
}

// coverage groups tokens by class. A token in wanted is listed as missing unless it was reached, and totals has the size of each class.
func coverage(reached map[string]uint64, wanted []string, totals map[string]int) []Coverage {
	counts, missing := map[string]int{}, map[string][]string{}
	for name := range totals {
		counts[name] = 0
	}
	for token := range reached {
		counts[class(token)]++
	}
	for _, token := range slices.Compact(slices.Sorted(slices.Values(wanted))) {
		if reached[token] == 0 {
			missing[class(token)] = append(missing[class(token)], token)
		}
	}
	out := []Coverage{}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		c := Coverage{name, counts[name], totals[name], missing[name]}
		if name == pairsClass {
			c.Reached, c.Total = pairsIn(reached)
		}
		if name == "pair" { // each state that the swarm has seen, with each command and event
			c.Total = cmp.Or(c.Total, counts["state"]*(totals["command"]+totals["event"]))
		}
		out = append(out, c)
	}
	return out
}

const pairsClass = "pairs"

// PairsToken returns a token for pairwise coverage. Parameter i of the input has the value at[i], out of positions[i] values (fewer than 36). The
// summary counts the pairs of values that such tokens cover together.
func PairsToken(at, positions []int) string {
	b := []byte(pairsClass + ":")
	for i := range at {
		b = strconv.AppendInt(strconv.AppendInt(b, int64(at[i]), 36), int64(positions[i]), 36)
	}
	return string(b)
}

func pairsIn(tokens map[string]uint64) (reached, total int) {
	seen := map[[4]int]bool{}
	for token := range tokens {
		row, ok := strings.CutPrefix(token, pairsClass+":")
		all, before := 0, 0
		for i := 0; ok && i+1 < len(row); i += 2 {
			for j := 0; j < i; j += 2 {
				seen[[4]int{i, int(row[i]), j, int(row[j])}] = true
			}
			n, _ := strconv.ParseInt(row[i+1:i+2], 36, 0) // zero if the file is damaged
			all, before = all+before*int(n), before+int(n)
		}
		total = max(total, all)
	}
	return len(seen), total
}
