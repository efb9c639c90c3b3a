package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Obstruct puts a directory in the place of a file, or puts the file back. Permissions would not stop root, or a rename over the file.
// The file waits inside the directory.
func Obstruct(path string, on bool) error {
	const kept = "kept"
	aside := path + ".obstructed"
	if on {
		if err := os.Mkdir(aside, 0o700); err != nil {
			return err
		}
		if err := os.Rename(path, filepath.Join(aside, kept)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return os.Rename(aside, path)
	}
	if err := os.Rename(path, aside); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(aside, kept), path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Remove(aside)
}
