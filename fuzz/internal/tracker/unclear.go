package tracker

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// unclearDir has the evidence of failures that reruns did not confirm, because a public result deletes it. They are not bugs:
// nothing replays them, and they excuse nothing.
const unclearDir = ".unclear"

// UnclearDir returns where the collection keeps unconfirmed failures. It is empty if n is nil, or does not name its collection.
func (n *News) UnclearDir() string {
	if n == nil || n.Index == "" {
		return ""
	}
	return filepath.Join(strings.TrimSuffix(n.Index, IndexFile), unclearDir)
}

// KeepUnclear copies the folder of an unconfirmed finding into a stored collection. run names its campaign.
func (c *Collection) KeepUnclear(run, folder string) error {
	if !c.IsStored() {
		return nil
	}
	return copyTree(filepath.Join(c.dir, unclearDir, run, filepath.Base(folder)), folder)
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
