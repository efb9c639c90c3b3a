package campaign

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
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
	Own           string `json:"own_corpus_digest,omitempty"` // see Options; states of the first release have none
	Oracle        string `json:"oracle"`
	Target        string `json:"target"`
	Next          uint64 `json:"next_episode"` // the first index that does not count yet
	Totals        Totals `json:"totals"`
	TookMS        int64  `json:"took_ms"` // including the runs before a resume
	Lives         int    `json:"lives"`   // how often it was started
	// Stream is a digest over the digests of all episodes that count, in order: equal for equal seeds, corpora and lengths.
	Stream string          `json:"stream_digest"`
	Groups []*triage.Group `json:"findings"`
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
	Flaky       uint64             `json:"flaky"`
	Unconfirmed uint64             `json:"unconfirmed,omitempty"`
	Cut         uint64             `json:"cut"`
	Held        map[string]uint64  `json:"held"`               // inputs not sent because of a quirk, by quirk
	Accepted    map[string]uint64  `json:"accepted,omitempty"` // differences that the baseline accepts, by cause
	Tokens      map[string]uint64  `json:"tokens"`             // number of episodes by token
	Measures    map[string]Measure `json:"measures,omitempty"`
	Remarks     map[string]uint64  `json:"remarks,omitempty"` // episodes with each
}

func (t *Totals) add(s *Stats) {
	t.Episodes++
	t.Cases += s.Cases
	t.Commands += s.Commands
	t.Packets += s.Packets
	t.Windows += s.Windows
	t.Restarts += s.Restarts
	t.Flaky += s.Flaky
	t.Unconfirmed += s.Unconfirmed
	t.Cut += s.Cut
	for name, n := range s.Held {
		t.Held[name] += n
	}
	t.accept(s.Accepted)
	t.measure(s)
	for _, token := range s.Tokens {
		t.Tokens[token]++
	}
}

func (t *Totals) accept(hits map[string]uint64) {
	for key, n := range hits {
		if t.Accepted == nil {
			t.Accepted = map[string]uint64{}
		}
		t.Accepted[key] += n
	}
}

// clone returns a deep copy.
func (t Totals) clone() Totals {
	t.Held, t.Accepted, t.Tokens = maps.Clone(t.Held), maps.Clone(t.Accepted), maps.Clone(t.Tokens)
	t.Measures, t.Remarks = maps.Clone(t.Measures), maps.Clone(t.Remarks)
	return t
}

// readState reads the state of a campaign by its directory or its state.json.
func readState(path string) (dir string, s *State, err error) {
	dir = path
	if filepath.Base(path) == stateFile {
		dir = filepath.Dir(path)
	}
	// The link "latest" is about to be replaced.
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", nil, fmt.Errorf("resume: %w", err)
	}
	b, err := os.ReadFile(filepath.Join(dir, stateFile))
	if err != nil {
		return "", nil, fmt.Errorf("resume: %w", err)
	}
	s = &State{}
	if err := json.Unmarshal(b, s); err != nil {
		return "", nil, fmt.Errorf("resume: %s: %w", filepath.Join(dir, stateFile), err)
	}
	if s.SchemaVersion != stateVersion {
		return "", nil, fmt.Errorf("resume: %s: schema version %d; this tool reads %d", filepath.Join(dir, stateFile), s.SchemaVersion,
			stateVersion)
	}
	if s.Totals.Held == nil {
		s.Totals.Held = map[string]uint64{}
	}
	if s.Totals.Tokens == nil {
		s.Totals.Tokens = map[string]uint64{}
	}
	return dir, s, nil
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

// newDir creates a campaign's directory. If the name is taken, it appends a number.
func newDir(root, engine string, now time.Time) (string, error) {
	if err := os.MkdirAll(root, 0o755); err != nil {
		return "", fmt.Errorf("campaign: %w (choose another directory with --out)", err)
	}
	id := now.UTC().Format("20060102T150405Z") + "-" + engine
	for n := 1; ; n++ {
		dir := filepath.Join(root, id)
		if n > 1 {
			dir = fmt.Sprintf("%s-%d", dir, n)
		}
		err := os.Mkdir(dir, 0o755)
		if errors.Is(err, os.ErrExist) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("campaign: %w (choose another directory with --out)", err)
		}
		return dir, nil
	}
}

// pointLatest makes root/latest a link to dir.
func pointLatest(root, dir string) error {
	if err := fileutil.PointLatest(root, filepath.Base(dir)); err != nil {
		return fmt.Errorf("campaign: %w", err)
	}
	return nil
}
