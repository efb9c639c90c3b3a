package campaign

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

// Summary is the result of a campaign, and the content of summary.json.
type Summary struct {
	SchemaVersion int             `json:"schema_version"`
	PacketID      string          `json:"packet_id"`
	Command       string          `json:"command"`
	Dir           string          `json:"dir"`
	Engine        string          `json:"engine"`
	Seed          uint64          `json:"seed"`
	Shard         Shard           `json:"shard"`
	Merged        int             `json:"merged_shards,omitempty"`  // number of merged shards
	Missing       []string        `json:"missing_shards,omitempty"` // absent shards, such as "3/4"
	Corpus        string          `json:"corpus_digest"`
	Oracle        string          `json:"oracle"`
	Target        string          `json:"target"`
	Pipeline      string          `json:"pipeline,omitempty"` // see evidence.Pipeline
	Error         string          `json:"error,omitempty"`    // what ended the campaign or kept it from starting
	TookMS        int64           `json:"took_ms"`
	Lives         int             `json:"lives"`
	Interrupted   bool            `json:"interrupted"`
	Totals        Totals          `json:"totals"`  // including Partial
	Partial       Partial         `json:"partial"` // repeated when the campaign is resumed
	Stream        string          `json:"stream_digest"`
	Coverage      []Coverage      `json:"coverage"`
	Kept          int             `json:"corpus_kept"` // cases added to Dir/corpus since the last start
	Findings      []*triage.Group `json:"findings"`
	Lacks         []Lack          `json:"lacks,omitempty"`
	// ByKind counts groups, not hits.
	ByKind   map[cause.Kind]int `json:"groups_by_kind"`
	ExitCode int                `json:"exit_code"`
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
	groups := r.tri.Groups()
	r.mu.Lock()
	defer r.mu.Unlock()
	totals, partial := r.currentTotals()
	s := &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Command: r.opts.Command, Dir: r.dir,
		Engine: r.state.Engine, Seed: r.state.Seed, Shard: r.state.Shard, Corpus: r.state.Corpus,
		Oracle: r.state.Oracle, Target: r.state.Target, TookMS: r.state.TookMS, Lives: r.state.Lives,
		Interrupted: interrupted, Totals: totals, Partial: partial, Stream: r.state.Stream, Kept: r.kept,
		Coverage: engineCoverage(r.eng, totals.Tokens), Findings: groups, Lacks: r.opts.Lacks, ByKind: map[cause.Kind]int{},
	}
	if eng, ok := r.eng.(Lacking); ok {
		s.Lacks = slices.Concat(s.Lacks, eng.Lacks())
	}
	if s.Pipeline = evidence.Pipeline(); r.failed != nil {
		s.Error = r.failed.Error()
	}
	s.Totals.Unconfirmed += r.dropped
	// The most severe come first, then the most frequent.
	slices.SortStableFunc(s.Findings, bySeverity)
	for _, g := range s.Findings {
		s.ByKind[g.Kind]++
	}
	s.ExitCode = exitCode(s)
	return s
}

func bySeverity(a, b *triage.Group) int {
	return cmp.Or(cmp.Compare(severity(a), severity(b)), cmp.Compare(b.Count, a.Count))
}

// severity ranks groups, 0 being the worst: findings against the target, failures of the oracle, flaky findings, known ones.
func severity(g *triage.Group) int {
	switch {
	case isFinding(g):
		return 0
	case g.Known != "" || g.Noise > 0:
		return 3
	case !g.Reproducible():
		return 2
	}
	return 1
}

// exitCode returns 1 for a finding against the target or a missing feature, 2 for a failure of the oracle or an unconfirmed difference, and
// 3 for a campaign that failed or compared nothing.
func exitCode(s *Summary) int {
	if s.lacksUnaccepted() {
		return verdict.ExitDivergence
	}
	code := verdict.ExitOK
	for _, g := range s.Findings {
		switch severity(g) {
		case 0:
			return verdict.ExitDivergence
		case 1, 2:
			code = verdict.ExitUnknown
		}
	}
	switch {
	case code != verdict.ExitOK:
		return code
	case s.Totals.Unconfirmed > 0:
		return verdict.ExitUnknown
	case len(s.Missing) > 0 || s.Error != "" || s.Totals.inconclusive() != "":
		return verdict.ExitUsage
	}
	return code
}

func (s *Summary) lacksUnaccepted() bool {
	return slices.ContainsFunc(s.Lacks, func(l Lack) bool { return l.Known == "" })
}

// inconclusive says why the absence of findings proves nothing, or is empty.
func (t *Totals) inconclusive() string {
	switch {
	case t.Unconfirmed > 0:
		return fmt.Sprintf("%d differences were seen and could not be confirmed in time; run longer, or use --resume", t.Unconfirmed)
	case t.Commands == 0 && t.Packets == 0:
		return "nothing was compared"
	}
	return ""
}

// RecordFailure leaves a summary below root for a shard that could not start, which [Merge] reports.
func RecordFailure(root, engine string, shard Shard, failure error) error {
	dir, err := newDir(root, engine, time.Now())
	if err != nil {
		return err
	}
	s := &Summary{
		SchemaVersion: stateVersion, PacketID: contract.Packet, Dir: dir, Engine: engine, Shard: shard,
		Pipeline: evidence.Pipeline(), Error: failure.Error(), ExitCode: verdict.ExitUsage,
	}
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

// coverage groups tokens by class. wanted are those that are missing unless they were reached, and totals has the size of each class.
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
		out = append(out, Coverage{name, counts[name], totals[name], missing[name]})
	}
	return out
}

// missingShown is how many missing tokens are printed per class. summary.json has all.
const missingShown = 12

// WriteText prints the summary. It ends with the findings and their replay commands.
func (s *Summary) WriteText(w io.Writer) error {
	var b strings.Builder
	took := time.Duration(s.TookMS) * time.Millisecond
	t := &s.Totals
	fmt.Fprintf(&b, "\n%s of %s: seed %d, shard %s, %d episodes, %d commands, %d packets, %d windows in %s\n",
		s.Engine, s.Target, s.Seed, s.Shard, t.Episodes, t.Commands, t.Packets, t.Windows, took.Round(10*time.Millisecond))
	if p := s.Partial; p.Commands+p.Packets > 0 {
		fmt.Fprintf(&b, "of these, %d commands and %d packets belong to episodes that were cut off\n", p.Commands, p.Packets)
	}
	if t.Cases > 0 && took > 0 {
		fmt.Fprintf(&b, "ran %d mutated cases, %.0f a minute\n", t.Cases, float64(t.Cases)/took.Minutes())
	}
	if t.Restarts > 0 {
		fmt.Fprintf(&b, "%d servers were restarted\n", t.Restarts)
	}
	if t.Cut > 0 {
		fmt.Fprintf(&b, "%d streams ended early: both sides deviated from the fuzzer's model in the same way\n", t.Cut)
	}
	if t.Flaky > 0 {
		fmt.Fprintf(&b, "%d differences did not reproduce and are ignored\n", t.Flaky)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Held)) {
		fmt.Fprintf(&b, "held back %d inputs: %s\n", t.Held[name], name)
	}
	writeAccepted(&b, t.Accepted)
	t.writeMeasures(&b)
	for _, c := range s.Coverage {
		if c.Total == 0 {
			fmt.Fprintf(&b, "covered %d %s\n", c.Reached, c.Class)
			continue
		}
		fmt.Fprintf(&b, "covered %d of %d %s", c.Total-len(c.Missing), c.Total, c.Class)
		if n := len(c.Missing); n > 0 {
			fmt.Fprintf(&b, ", not %s", strings.Join(c.Missing[:min(n, missingShown)], " "))
			if n > missingShown {
				fmt.Fprintf(&b, " and %d more", n-missingShown)
			}
		}
		b.WriteByte('\n')
	}
	if s.Kept > 0 {
		fmt.Fprintf(&b, "kept %d cases that reached something new in %s/corpus (reuse them with --corpus)\n", s.Kept, s.Dir)
	}
	if s.Interrupted {
		b.WriteString("interrupted: --resume repeats the unfinished episodes\n")
	}
	if s.Merged > 0 {
		fmt.Fprintf(&b, "merged %d shards: %s\n", s.Merged, s.Dir)
	} else {
		fmt.Fprintf(&b, "evidence: %s (continue with --resume %s)\n", s.Dir, s.Dir)
	}
	if s.timelines() != nil {
		fmt.Fprintf(&b, "report: %s\n", filepath.Join(s.Dir, reportFile))
	}
	for _, l := range s.Lacks {
		if l.Known != "" {
			fmt.Fprintf(&b, "left out: the target %s; accepted: %s\n", l.Cause, l.Known)
		} else {
			fmt.Fprintf(&b, "LEFT OUT: the target %s (%s)\n", l.Cause, l.Evidence)
		}
	}
	if s.lacksUnaccepted() {
		b.WriteString("a missing feature fails the campaign until a baseline accepts it: use --baseline FILE --update-baseline\n")
	}
	switch why := t.inconclusive(); {
	case why != "":
		b.WriteString("inconclusive: " + why + "\n")
	case len(s.Findings) > 0 || s.Error != "":
	case len(t.Accepted) > 0 || s.lacksUnaccepted():
		b.WriteString("nothing else was found\n")
	default:
		b.WriteString("nothing was found\n")
	}
	for _, g := range s.Findings {
		b.WriteByte('\n')
		writeGroup(&b, g)
	}
	_, err := io.WriteString(w, safetext.Lines(b.String()))
	return err
}

// acceptedShown is how many accepted causes are printed. All are in summary.json.
const acceptedShown = 10

// writeAccepted lists the most frequent differences that the baseline accepted.
func writeAccepted(b *strings.Builder, hits map[string]uint64) {
	keys := slices.SortedFunc(maps.Keys(hits), func(x, y string) int { return cmp.Or(cmp.Compare(hits[y], hits[x]), cmp.Compare(x, y)) })
	for _, key := range keys[:min(len(keys), acceptedShown)] {
		fmt.Fprintf(b, "accepted %d times: %s\n", hits[key], key)
	}
	if more := len(keys) - acceptedShown; more > 0 {
		fmt.Fprintf(b, "accepted %d more causes; see summary.json\n", more)
	}
}

// maxShown is how many bytes of a title or a cause are printed. The finding's directory has the answers.
const maxShown = 1000

func writeGroup(b *strings.Builder, g *triage.Group) {
	fmt.Fprintf(b, "%s, %d times: %s\n", strings.ToUpper(string(g.Kind)), g.Count, safetext.Cut(g.Title, maxShown))
	fmt.Fprintf(b, "  cause   %s\n", safetext.Cut(g.Cause, maxShown))
	if g.Known != "" {
		fmt.Fprintf(b, "  known   %s\n", g.Known)
	}
	if g.Noise > 0 {
		fmt.Fprintf(b, "  noise   the oracle also differs from itself, %d of %d times\n", g.Noise, g.Times)
	}
	if g.Survival != "" {
		fmt.Fprintf(b, "  target  %s\n", g.Survival)
	}
	switch {
	case g.OutOfTime:
		fmt.Fprintf(b, "  case    %d steps, not confirmed in time: replay it, or resume the campaign\n", g.Steps)
	case g.Confirmed > 0:
		fmt.Fprintf(b, "  case    %d steps, reproduced %d of %d\n", g.Steps, g.Confirmed, g.Times)
		if !g.Reproducible() {
			b.WriteString("  flaky   it depends on timing, on either side, and does not count against the target\n")
		}
	default:
		fmt.Fprintf(b, "  case    %d steps, did not reproduce in %d runs\n", g.Steps, g.Times)
	}
	fmt.Fprintf(b, "  replay  %s\n", g.Replay)
}
