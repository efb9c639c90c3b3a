package tracker

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file lets several processes work in one directory of bugs. Each changes a file only while it has the directory's lock, and starts from
// what the file has by then.

// lockDir keeps other processes from changing the directory until unlock is called. Calls may nest. It requires mu.
func (c *Collection) lockDir() (unlock func()) {
	if c.dir == "" || c.holdsDir {
		return func() {}
	}
	release, err := fileutil.Lock(c.dir)
	if err != nil {
		c.err = cmp.Or(c.err, err)
		return func() {}
	}
	c.holdsDir = true
	return func() {
		c.holdsDir = false
		release()
	}
}

// addedByOthers returns the records that other processes have added since the collection was loaded, except for those that cannot be read.
func (c *Collection) addedByOthers() (added []*entry) {
	if c.dir == "" {
		return nil
	}
	for _, id := range idsIn(c.dir) {
		if c.find(id) != nil || !IsFolder(c.Folder(id)) {
			continue
		}
		if b, err := readFolder(c.Folder(id)); err == nil { // the next campaign reports the error
			b.ID = id
			added = append(added, &entry{Bug: b, claimed: true})
		}
	}
	return added
}

// adoptSame takes over the bug that another process has added for a failure, so that it gets no second folder. The other bugs of that process are
// left for it to announce.
func (c *Collection) adoptSame(found *Bug) {
	added := slices.DeleteFunc(c.addedByOthers(), func(e *entry) bool { return e.parent() != "" })
	if at := slices.IndexFunc(added, func(e *entry) bool { return e.isSame(found) }); at >= 0 {
		c.entries = append(c.entries, added[at])
	}
}

// isTaken reports whether an id is in use, even by another process or by a file of the user's.
func (c *Collection) isTaken(id string) bool {
	return c.find(id) != nil || c.dir != "" && exists(c.Folder(id))
}

// hiddenName returns the name that a folder has while it is made or removed. The directory's lock keeps other processes from using it.
func hiddenName(dir string) string {
	return filepath.Join(filepath.Dir(dir), ".partial-"+filepath.Base(dir))
}

// removeFolder removes a folder, which need not exist, so that a kill leaves all of it or nothing.
func removeFolder(dir string) error {
	if !exists(dir) {
		return nil
	}
	return cmp.Or(os.Rename(dir, hiddenName(dir)), os.RemoveAll(hiddenName(dir)))
}

// createFolder makes a folder that fill has written to, so that a kill leaves all of it or nothing. A folder that exists is filled in place.
func createFolder(dir string, fill func(dir string) error) error {
	if exists(dir) {
		return fill(dir)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	tmp := hiddenName(dir)
	if err := cmp.Or(os.RemoveAll(tmp), os.Mkdir(tmp, 0o755)); err != nil {
		return err
	}
	err := fill(tmp)
	if err == nil {
		err = os.Rename(tmp, dir)
	}
	return cmp.Or(err, os.RemoveAll(tmp))
}
