package tracker

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file keeps the failures that reruns did not confirm. They are no bugs, and excuse nothing. Each waits for the next campaign, which
// tries it again.

const (
	// unclearDir has a directory for each campaign, with the folders of such findings.
	unclearDir = ".unclear"
	// triedFile, in such a folder, names the build on which it was tried again. It then waits no longer.
	triedFile = "tried.txt"
	// passesFile has the number of runs in which the failure has stayed away, if a campaign had no time for all of them.
	passesFile = "passes.txt"
)

// UnclearDir returns where the collection keeps unconfirmed failures. It is empty if n is nil, or does not name its collection.
func (n *News) UnclearDir() string {
	if n == nil || n.Index == "" {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(n.Index, IndexFile), unclearDir)
}

// waiting returns the folders of the unconfirmed failures that have not been tried again.
func (c *Collection) waiting() (folders []string) {
	root := filepath.Join(c.dir, unclearDir)
	found, _ := fs.Glob(os.DirFS(root), "*/*/"+findingFile) // the pattern is valid
	for _, file := range found {
		if folder := filepath.Join(root, filepath.Dir(file)); !exists(filepath.Join(folder, triedFile)) {
			folders = append(folders, folder)
		}
	}
	return folders
}

// KeepUnclear copies the folder of an unconfirmed finding into a stored collection, unless one with its cause is waiting. run names its
// campaign.
func (c *Collection) KeepUnclear(run, folder string) error {
	name := filepath.Base(folder)
	if !c.IsStored() || slices.ContainsFunc(c.waiting(), func(other string) bool { return filepath.Base(other) == name }) {
		return nil
	}
	return copyTree(filepath.Join(c.dir, unclearDir, run, name), folder)
}

// Unclear is an unconfirmed failure of an earlier campaign.
type Unclear struct {
	// Bug has the counts of the trial that did not confirm it, and as Passes the runs since then.
	*Bug
	Folder string
}

func readUnclear(file string) (Unclear, error) {
	b, err := ReadFile(file)
	if err != nil {
		return Unclear{}, err
	}
	folder := filepath.Dir(file)
	trial, _ := readFindingIn(folder)                        // without it, the evidence begins anew
	passes, _ := readText(filepath.Join(folder, passesFile)) // most folders have none
	b.Hits, b.Runs = trial.Hits, trial.Runs
	if n, err := strconv.Atoi(strings.TrimSpace(string(passes))); err == nil && n > 0 {
		b.Passes = n
	}
	return Unclear{b, folder}, nil
}

// ClaimUnclear returns the waiting failures that a replayer can run. It returns each only once.
func (c *Collection) ClaimUnclear(replayer Replayer) (due []Unclear) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, folder := range c.waiting() {
		file := ReproducerIn(folder)
		if file == "" || slices.Contains(c.claimedUnclear, folder) {
			continue
		}
		u, err := readUnclear(file)
		switch {
		case err != nil:
			c.problems = append(c.problems, err.Error())
		case replayer.Takes(u.Bug):
			due = append(due, u)
		default:
			continue
		}
		c.claimedUnclear = append(c.claimedUnclear, folder)
	}
	return due
}

// Tried ends the wait of a failure.
func (c *Collection) Tried(u Unclear) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, writeIfMissing(filepath.Join(u.Folder, triedFile), []byte(c.build+"\n")))
}

// KeepWaiting adds some runs to those in which a failure has stayed away. Without any, the campaign's next turn may claim it again.
func (c *Collection) KeepWaiting(u Unclear, passes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if passes == 0 {
		c.claimedUnclear = slices.DeleteFunc(c.claimedUnclear, func(folder string) bool { return folder == u.Folder })
		return
	}
	c.err = cmp.Or(c.err, fileutil.Replace(filepath.Join(u.Folder, passesFile), fmt.Appendln(nil, u.Passes+passes)))
}

// copyTree overwrites no file, and does nothing if from does not exist.
func copyTree(to, from string) error {
	if !exists(from) {
		return nil
	}
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return copyIfMissing(filepath.Join(to, name), filepath.Join(from, name))
	})
}
