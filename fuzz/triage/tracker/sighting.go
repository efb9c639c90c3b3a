package tracker

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file stores a campaign's own failures that are no bugs yet: from the moment that one is seen until it has a ruling, and for good if that
// ruling is to wait. A campaign that is killed therefore leaves to the next one what it has seen.

// sightingPrefix begins the name of the folder of a failure that has had no trial. No finding's folder begins with it.
const sightingPrefix = "seen_"

// LogFile has the server's log, in the folder of a failure that has had no trial.
const LogFile = "target.log"

// ownUnclear is the campaign's directory in [unclearDir].
type ownUnclear struct {
	// dir is empty until the campaign has stored a failure.
	dir string
	// seen counts the calls of [Collection.Sight], and inTriage those whose folders are still there. While there are any, the campaign holds the
	// lock of dir, by which others know that it is alive. unlock releases it.
	seen, inTriage int
	unlock         func()
}

// ownFolder returns the place for a failure in the campaign's own directory. Its name is unique even among the shards of a merge.
func (c *Collection) ownFolder(name string) string {
	if c.own.dir == "" {
		c.own.dir = filepath.Join(c.dir, unclearDir, fmt.Sprintf("%s-%.6s", time.Now().UTC().Format("20060102T150405Z"), strings.ToLower(rand.Text())))
	}
	return filepath.Join(c.own.dir, name)
}

// isInTriage reports whether a failure is still waiting for its trial in a campaign that is running.
func isInTriage(folder string) bool {
	return strings.HasPrefix(filepath.Base(folder), sightingPrefix) && fileutil.IsLocked(filepath.Dir(folder))
}

// Sight stores a failure that has just been seen, with its server's log, which may be empty. fatal says that it needs no rerun to be confirmed.
// The caller calls ruled once, when the failure has been filed, kept or excused. [Collection.Reported] returns any error.
func (c *Collection) Sight(b *Bug, log string, fatal bool) (ruled func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	c.own.seen++
	folder := c.ownFolder(fmt.Sprint(sightingPrefix, c.own.seen))
	err := createFolder(folder, func(dir string) error { return b.writeSighting(dir, log, fatal) })
	if err == nil && c.own.inTriage == 0 {
		c.own.unlock, err = fileutil.Lock(c.own.dir)
	}
	if err != nil {
		c.err = cmp.Or(c.err, err)
		return func() {}
	}
	c.own.inTriage++
	return func() { c.dropSighting(folder) }
}

func (b *Bug) writeSighting(dir, log string, fatal bool) error {
	f := finding{Cause: b.Cause, Title: b.Title, Signature: b.Signature, Seed: b.Seed, Untried: true, Fatal: fatal}
	files := []evidence.File{{Name: LogFile, Data: []byte(log)}}
	if b.hasInput() {
		f.Path = b.Kind.File()
		files = append(files, evidence.File{Name: f.Path, Data: b.Text})
	}
	text, err := json.MarshalIndent(f, "", "  ")
	for _, file := range append(files, evidence.File{Name: findingFile, Data: append(text, '\n')}) {
		err = cmp.Or(err, os.WriteFile(filepath.Join(dir, file.Name), file.Data, 0o644))
	}
	return err
}

// dropSighting removes the folder of [Collection.Sight]. It stays if a file could not be written, because that may have been the failure's bug.
func (c *Collection) dropSighting(folder string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	if c.err == nil {
		c.err = removeFolder(folder)
	}
	c.own.inTriage--
	if c.own.inTriage == 0 {
		c.own.unlock()
		_ = os.Remove(c.own.dir) // these two fail, as they should, unless the directory is empty
		_ = os.Remove(filepath.Dir(c.own.dir))
	}
}

// KeepUnclear copies the folder of an unconfirmed finding into a stored collection. Each sighting of a failure is kept, because two confirm it. A
// difference is not, if one with its cause is waiting that this campaign does not run.
func (c *Collection) KeepUnclear(folder string, isFailure bool) error {
	return c.keepUnless(folder, func(other string) bool {
		return !isFailure && waits(other) && !slices.Contains(c.claimedUnclear, other)
	})
}

// ResumeUnclear is [Collection.KeepUnclear] for a finding from before a resume, which the collection usually has already.
func (c *Collection) ResumeUnclear(folder string) error {
	return c.keepUnless(folder, func(string) bool { return true })
}

// keepUnless copies the folder of a finding, unless a folder of the same name stands for it.
func (c *Collection) keepUnless(folder string, standsForIt func(other string) bool) error {
	if !c.IsStored() {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	name := filepath.Base(folder)
	if slices.ContainsFunc(c.unclearFolders(), func(other string) bool { return filepath.Base(other) == name && standsForIt(other) }) {
		return nil
	}
	err := createFolder(c.ownFolder(name), func(to string) error { return copyTree(to, folder) })
	c.err = cmp.Or(c.err, err)
	return err
}
