package launch

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Inherit copies the directories and regular files of the directory from into dir, except the named ones. An empty from copies nothing.
func Inherit(dir, from string, except ...string) error {
	if from == "" {
		return nil
	}
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(filepath.Join(dir, name), 0o755)
		case !entry.Type().IsRegular() || slices.Contains(except, name):
			return nil
		}
		data, err := os.ReadFile(filepath.Join(from, name))
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(dir, name), data, 0o644)
	})
}
