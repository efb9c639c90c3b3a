// Package mark keeps open.json, the file that marks the directory of a run or a campaign as unfinished. It is written before any server starts, has
// each failure of the target from the moment that it is seen, and is removed once the summary is written.
//
//	keeper, err := mark.Keep(dir, mark.Mark{Command: "run", ...}, carrier, false)
//	...                   // a process that is killed here leaves the file
//	err = keeper.Remove() // summary.json now says what is still open
//
// The package decides nothing. The next process gives the stored failures to the judge, and merge refuses a directory that still has some.
package mark

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// File is the name of the mark.
const File = "open.json"

const schemaVersion = 1

// Mark is the content of the file. Its fields mean what those of summary.json do.
type Mark struct {
	SchemaVersion int    `json:"schema_version"`
	Command       string `json:"command"`
	StartedUTC    string `json:"started_utc"`
	Shard         string `json:"shard,omitempty"`
	Settings      string `json:"settings,omitempty"`
	Pipeline      string `json:"pipeline,omitempty"`
	// Build identifies the target's executable. It is empty until the target has been opened.
	Build     string           `json:"target_build,omitempty"`
	TakenOver []string         `json:"taken_over,omitempty"`
	Open      []register.Entry `json:"open"`
}

// Exists reports whether a directory has a mark, readable or not.
func Exists(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, File))
	return err == nil
}

// Read reads the mark of an unfinished directory. Its error says that nobody knows what that process has seen.
func Read(dir string) (m Mark, err error) {
	text, err := fileutil.ReadIn(dir, File)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = errors.New("is missing")
	case err != nil:
		err = fmt.Errorf("cannot be read (%w)", err)
	case m.SchemaVersion != schemaVersion:
		err = fmt.Errorf("has schema version %d, not %d", m.SchemaVersion, schemaVersion)
	case m.StartedUTC == "" || m.Open == nil:
		err = errors.New("is incomplete")
	default:
		return m, nil
	}
	return Mark{}, fmt.Errorf("%s did not finish, and its %s %w, so it may have seen the target fail: look at its logs, remove it, and repeat the command",
		dir, File, err)
}

// Keeper keeps one mark up to date. It is safe for concurrent use.
type Keeper struct {
	file    string
	carrier *register.Carrier
	public  bool

	mu      sync.Mutex
	mark    Mark
	removed bool
	// err is the first error in writing.
	err error
}

// Keep writes a mark, and writes it again whenever the failures of a carrier change. If public is set, it does not name them.
func Keep(dir string, m Mark, c *register.Carrier, public bool) (*Keeper, error) {
	k := &Keeper{file: filepath.Join(dir, File), carrier: c, public: public, mark: m}
	k.mark.SchemaVersion, k.mark.Open = schemaVersion, k.seen()
	k.write()
	c.OnChange(k.update)
	return k, k.err
}

func (k *Keeper) seen() []register.Entry {
	seen := k.carrier.Seen()
	if k.public {
		seen = register.PublicFailures(seen)
	}
	return append([]register.Entry{}, seen...) // never null in the file, so that a missing field shows
}

func (k *Keeper) update() {
	seen := k.seen()
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Equal(seen, k.mark.Open) {
		k.mark.Open = seen
		k.write()
	}
}

// write replaces the file. If it cannot, as on a full disk, it removes the file, because an outdated one would say that nothing has failed.
func (k *Keeper) write() {
	if k.removed {
		return
	}
	text, err := json.MarshalIndent(k.mark, "", "  ")
	if err != nil {
		panic(err) // our own types always marshal
	}
	if err := fileutil.Replace(k.file, append(text, '\n')); err != nil {
		k.err = cmp.Or(k.err, err)
		_ = os.Remove(k.file)
	}
}

// Tests notes which build of the target is tested.
func (k *Keeper) Tests(build string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mark.Build = build
	k.write()
}

// HasFailures reports whether the mark lists a failure.
func (k *Keeper) HasFailures() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.mark.Open) > 0
}

// Remove removes the mark for good.
func (k *Keeper) Remove() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.removed = true
	if err := os.Remove(k.file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
