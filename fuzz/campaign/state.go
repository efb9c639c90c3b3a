package campaign

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// stateVersion is the schema version of state.json.
const stateVersion = 1

const stateFile = "state.json"

// State is what a campaign resumes from. It counts only complete episodes whose candidates have all been filed; an episode that was cut off
// runs again.
type State struct {
	SchemaVersion int    `json:"schema_version"`
	Engine        string `json:"engine"`
	Seed          uint64 `json:"seed"`
	Shard         Shard  `json:"shard"`
	Corpus        string `json:"corpus_digest"`
	Own           string `json:"own_corpus_digest,omitempty"` // see Options; a stored state may have none
	Oracle        string `json:"oracle"`
	Target        string `json:"target"`
	Next          uint64 `json:"next_episode"` // the first index that does not count yet
	Totals        Totals `json:"totals"`
	TookMS        int64  `json:"took_ms"` // including the runs before a resume
	Lives         int    `json:"lives"`   // how often the campaign was started
	// Marked is set if the campaign had a mark while it ran, so that a missing one means a loss. A stored state may lack it.
	Marked bool `json:"marked,omitempty"`
	// Stream is a digest over the digests of all episodes that count, in order: equal for equal seeds, corpora and lengths.
	Stream   string            `json:"stream_digest"`
	Findings []*triage.Finding `json:"findings"`
	// Kept are the cases of the campaign's corpus that later episodes are given, in the order in which they were added.
	Kept []Kept `json:"corpus,omitempty"`
}

// Kept names a case of the campaign's corpus, and the episode that added it.
type Kept struct {
	Episode uint64 `json:"episode"`
	Name    string `json:"name"`
}

// Totals sum up the episodes.
type Totals struct {
	Episodes    uint64             `json:"episodes"`
	Cases       uint64             `json:"cases,omitempty"`
	Commands    uint64             `json:"commands"`
	Packets     uint64             `json:"packets"`
	Windows     uint64             `json:"windows"`
	Restarts    uint64             `json:"restarts"`
	Masked      uint64             `json:"masked"`
	Abandoned   uint64             `json:"abandoned,omitempty"`
	Flaky       uint64             `json:"flaky"` // ignored differences; only stored states have any
	Unconfirmed uint64             `json:"unconfirmed,omitempty"`
	Undecided   uint64             `json:"undecided,omitempty"`
	LinkClosed  uint64             `json:"link_closed,omitempty"`
	Stopped     uint64             `json:"stopped,omitempty"`
	Facts       outcome.Tally      `json:"facts,omitempty"`
	Ruled       outcome.Tally      `json:"ruled,omitempty"`
	Cut         uint64             `json:"cut"`
	Held        map[string]uint64  `json:"held"`                     // inputs not sent because of a quirk, by quirk
	Bugs        map[string]uint64  `json:"reference_bugs,omitempty"` // answers that a bug of the reference excuses, by its name
	Accepted    map[string]uint64  `json:"accepted,omitempty"`       // differences that the baseline accepts, by cause
	Tokens      map[string]uint64  `json:"tokens"`                   // number of episodes by token
	Measures    map[string]Measure `json:"measures,omitempty"`
	Remarks     map[string]uint64  `json:"remarks,omitempty"` // episodes with each
	// SearchMS is the part of the campaign's time that went into episodes, rather than into confirming, reducing and replaying failures.
	SearchMS int64 `json:"search_ms,omitempty"`
}

// add adds an episode.
func (t *Totals) add(s *Stats) {
	one := Totals{
		Episodes: 1, Cases: s.Cases, Commands: s.Commands, Packets: s.Packets, Windows: s.Windows, Restarts: s.Restarts, Masked: s.Masked,
		Abandoned: s.Abandoned, Cut: s.Cut, Held: s.Held, Bugs: s.Bugs, Accepted: s.Accepted,
		Undecided: s.Undecided, LinkClosed: s.LinkClosed, Stopped: s.Stopped, Facts: s.Facts, Ruled: s.Ruled,
		Measures: map[string]Measure{}, Tokens: map[string]uint64{}, Remarks: map[string]uint64{},
	}
	for _, token := range s.Tokens {
		one.Tokens[token]++
	}
	for name, value := range s.Measures {
		one.Measures[name] = Measure{1, value, value}
	}
	for _, text := range s.Remarks {
		one.Remarks[text] = 1
	}
	t.join(&one)
}

// join adds the totals of other episodes.
func (t *Totals) join(o *Totals) {
	t.Episodes += o.Episodes
	t.Cases += o.Cases
	t.Commands += o.Commands
	t.Packets += o.Packets
	t.Windows += o.Windows
	t.Restarts += o.Restarts
	t.Masked += o.Masked
	t.Abandoned += o.Abandoned
	t.Flaky += o.Flaky
	t.Unconfirmed += o.Unconfirmed
	t.Undecided += o.Undecided
	t.LinkClosed += o.LinkClosed
	t.Stopped += o.Stopped
	t.Cut += o.Cut
	t.SearchMS += o.SearchMS
	t.Facts.Merge(o.Facts)
	t.Ruled.Merge(o.Ruled)
	addCounts(&t.Held, o.Held)
	addCounts(&t.Bugs, o.Bugs)
	addCounts(&t.Accepted, o.Accepted)
	addCounts(&t.Tokens, o.Tokens)
	addCounts(&t.Remarks, o.Remarks)
	for name, m := range o.Measures {
		if t.Measures == nil {
			t.Measures = map[string]Measure{}
		}
		old := t.Measures[name]
		t.Measures[name] = Measure{old.Episodes + m.Episodes, old.Sum + m.Sum, max(old.Max, m.Max)}
	}
}

// addCounts adds counts to a map, which it creates if necessary.
func addCounts(to *map[string]uint64, counts map[string]uint64) {
	for key, n := range counts {
		if *to == nil {
			*to = map[string]uint64{}
		}
		(*to)[key] += n
	}
}

// clone returns a deep copy.
func (t Totals) clone() Totals {
	t.Held, t.Accepted, t.Tokens, t.Ruled = maps.Clone(t.Held), maps.Clone(t.Accepted), maps.Clone(t.Tokens), maps.Clone(t.Ruled)
	t.Measures, t.Remarks, t.Bugs, t.Facts = maps.Clone(t.Measures), maps.Clone(t.Remarks), maps.Clone(t.Bugs), maps.Clone(t.Facts)
	return t
}

// readState reads the state of a campaign by its directory or its state.json.
func readState(path string) (dir string, s *State, err error) {
	if dir, err = dirToResume(path); err != nil {
		return "", nil, fmt.Errorf("resume: %w", err)
	}
	s = &State{Totals: Totals{Held: map[string]uint64{}, Tokens: map[string]uint64{}}}
	if err := readJSON(filepath.Join(dir, stateFile), s, &s.SchemaVersion); err != nil {
		return "", nil, fmt.Errorf("resume: %w", err)
	}
	updateReplays(s.Findings, s.Engine)
	return dir, s, nil
}

// updateReplays gives the replay commands of stored findings today's flags.
func updateReplays(findings []*triage.Finding, engine string) {
	for _, g := range findings {
		g.Replay = evidence.CurrentCommand(g.Replay, engine)
	}
}

// readJSON reads a state or a summary into v, whose field version must then be stateVersion.
func readJSON(file string, v any, version *int) error {
	b, err := fileutil.ReadIn(filepath.Dir(file), filepath.Base(file))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	if *version != stateVersion {
		return fmt.Errorf("%s: schema version %d; this tool reads %d", file, *version, stateVersion)
	}
	return nil
}

// writeJSON replaces a file atomically.
func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		panic(err) // our own types always marshal
	}
	if err := fileutil.Replace(path, append(b, '\n')); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return nil
}
