package tracker

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file reads the failures that earlier campaigns have not confirmed. They are no bugs, and excuse nothing. Each waits for the next campaign,
// which tries it again. Once its wait has ended it is still remembered, so that a later sighting is the second one. sighting.go stores them.

const (
	// unclearDir has a directory for each campaign, with the folders of such findings.
	unclearDir = ".unclear"
	// triedFile, in such a folder, names the build on which it was tried again. It then waits no longer.
	triedFile = "tried.txt"
	// settledFile does the same for a failure that has shown again and has had its ruling. It then confirms no further sighting.
	settledFile = "settled.txt"
	// passesFile has the number of runs in which the failure has stayed away.
	passesFile = "passes.txt"
)

// UnclearDir returns where the collection keeps unconfirmed failures. It is empty if n is nil, or does not name its collection.
func (n *News) UnclearDir() string {
	if n == nil || n.Index == "" {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(n.Index, IndexFile), unclearDir)
}

// Unclear is an unconfirmed failure of another campaign.
type Unclear struct {
	// Bug has the counts of the trial that did not confirm it, and as Passes the runs since then. It may have no input.
	*Bug
	Folder string
	// Sighting is what its campaign knew about it.
	Sighting judge.Sighting
}

// IsSeenIn reports whether a failure or a difference in a run of its own input is this one.
func (u Unclear) IsSeenIn(got *Bug) bool {
	switch {
	case u.isUnnamedCrash():
		return got.Signature.Ended()
	case u.Signature != "":
		return u.Signature.Matches(got.Signature)
	}
	return u.IsShownBy(got)
}

// isUnnamedCrash reports whether an engine has seen a server end without a report. The cause is then the engine's note, which begins with the side, and
// which no run of a case would repeat.
func (u Unclear) isUnnamedCrash() bool {
	return u.Kind == Case && strings.HasPrefix(u.Cause, string(causekey.TargetCrash)+" target")
}

// HasInput is false for a failure that no file repeats.
func (u Unclear) HasInput() bool { return u.hasInput() }

// IsSettled reports whether the failure has had its ruling since it was read.
func (u Unclear) IsSettled() bool { return isSettled(u.Folder) }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// unclearFolders returns the folders of all unconfirmed failures, whether or not they still wait.
func (c *Collection) unclearFolders() (folders []string) {
	if c.dir == "" {
		return nil
	}
	root := filepath.Join(c.dir, unclearDir)
	for _, run := range c.listDirs(root) {
		folders = append(folders, c.listDirs(run)...)
	}
	return folders
}

// listDirs returns the directories in dir, which need not exist.
func (c *Collection) listDirs(dir string) (dirs []string) {
	if _, err := os.ReadDir(dir); err != nil && !os.IsNotExist(err) {
		c.noteProblem(err)
	}
	for _, name := range namesIn(dir, isDir) {
		dirs = append(dirs, filepath.Join(dir, name))
	}
	return dirs
}

func isSettled(folder string) bool { return exists(filepath.Join(folder, settledFile)) }

func waits(folder string) bool {
	return !isSettled(folder) && !exists(filepath.Join(folder, triedFile))
}

// waiting returns the folders of the unconfirmed failures that have not been tried again.
func (c *Collection) waiting() []string {
	return slices.DeleteFunc(c.unclearFolders(), func(folder string) bool { return !waits(folder) })
}

// readOthers returns the failures that other campaigns have left without a final ruling. A folder that cannot be read is listed as a problem.
func (c *Collection) readOthers() (all []Unclear) {
	defer c.lockDir()()
	for _, folder := range c.unclearFolders() {
		if filepath.Dir(folder) == c.own.dir || isSettled(folder) || isInTriage(folder) {
			continue
		}
		u, err := readUnclear(folder)
		if err != nil {
			c.noteProblem(fmt.Errorf("%w; restore it, or delete the folder of this waiting failure", err))
			continue
		}
		all = append(all, u)
	}
	return all
}

func readUnclear(folder string) (Unclear, error) {
	f, err := readFindingIn(folder)
	if err != nil {
		return Unclear{}, err
	}
	b := new(Bug)
	switch file := ReproducerIn(folder); {
	case file != "":
		if b, err = ReadFile(file); err != nil {
			return Unclear{}, err
		}
		if KindOf(b.Text) == "" {
			return Unclear{}, fmt.Errorf("%s: the reproducer is empty or cut short", file)
		}
	case slices.ContainsFunc(kinds, func(k Kind) bool { return filepath.Base(f.Path) == k.File() }):
		return Unclear{}, fmt.Errorf("%s: the reproducer is missing", filepath.Join(folder, filepath.Base(f.Path)))
	default:
		b.readFinding(folder)
	}
	b.Title, b.Hits, b.Runs, b.Passes = f.Title, f.Hits, f.Runs, passesIn(folder)
	if b.Kind == Case { // the seed gives the puppets their ids
		b.Seed = cmp.Or(f.Seed, b.Seed)
	}
	return Unclear{b, folder, judge.Sighting{Hits: f.Hits, Runs: f.Runs, Untried: f.Untried, Fatal: f.Fatal, OnReference: f.ReferenceFailed}}, nil
}

// passesIn returns the number in a folder's [passesFile]. Without one that can be read, the wait begins anew.
func passesIn(folder string) int {
	text, _ := readText(filepath.Join(folder, passesFile))
	n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 16)
	if err != nil {
		return 0
	}
	return int(n)
}

// Sightings returns what other campaigns have left of a failure with a signature, including the failures that have lapsed.
func (c *Collection) Sightings(s failure.Signature) []Unclear {
	if s == "" {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(c.readOthers(), func(u Unclear) bool { return !u.Signature.Matches(s) })
}

// ClaimUnclear returns the waiting failures that a replayer can run, and those that have no input. It returns each only once.
func (c *Collection) ClaimUnclear(ctx context.Context, replayer Replayer) (due []Unclear) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.readOthers() {
		if !waits(u.Folder) || slices.Contains(c.claimedUnclear, u.Folder) || u.hasInput() && !replayer.Takes(u.Bug) {
			continue
		}
		c.claimedUnclear = append(c.claimedUnclear, u.Folder)
		if u.hasInput() {
			if _, err := replayer.Read(ctx, filepath.Join(u.Folder, u.Kind.File()), u.Bug); err != nil {
				c.noteProblem(err)
				continue
			}
		}
		due = append(due, u)
	}
	return due
}

// Unclaim lets the campaign's next turn claim a failure again.
func (c *Collection) Unclaim(u Unclear) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.claimedUnclear = slices.DeleteFunc(c.claimedUnclear, func(folder string) bool { return folder == u.Folder })
}

// Tried ends the wait of a failure. [Collection.Sightings] still returns it.
func (c *Collection) Tried(u Unclear) { c.mark(u, triedFile) }

// Settle ends the wait of a failure that has shown again and has had its ruling. It does nothing if a file could not be written, because that
// may have been the failure's bug.
func (c *Collection) Settle(u Unclear) { c.mark(u, settledFile) }

func (c *Collection) mark(u Unclear, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	if c.err == nil && exists(u.Folder) { // the user may have deleted it
		c.err = writeIfMissing(filepath.Join(u.Folder, name), []byte(c.build+"\n"))
	}
}

// AddPasses adds some runs to those in which a failure has stayed away.
func (c *Collection) AddPasses(u Unclear, passes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.lockDir()()
	if passes > 0 && exists(u.Folder) {
		c.err = cmp.Or(c.err, fileutil.Replace(filepath.Join(u.Folder, passesFile), fmt.Appendln(nil, passesIn(u.Folder)+passes)))
	}
}

// mergeUnclear adds the unconfirmed failures of another collection, and what has become of those that both have.
func (c *Collection) mergeUnclear(from *Collection) {
	for _, folder := range from.unclearFolders() {
		to := filepath.Join(c.dir, unclearDir, filepath.Base(filepath.Dir(folder)), filepath.Base(folder))
		c.err = cmp.Or(c.err, createFolder(to, func(to string) error { return copyTree(to, folder) }))
	}
}

// copyTree overwrites no file.
func copyTree(to, from string) error {
	return fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return copyIfMissing(to, from, name)
	})
}
