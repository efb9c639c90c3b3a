package fileutil

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// MaxStored is the size of the largest file that is read from the directory of a run, a campaign or a bug, in bytes.
const MaxStored = 256 << 20

// ReadIn reads a file below a directory that may have come from somebody else. Neither name nor a link can lead out of dir. The file must be regular,
// and no larger than [MaxStored].
func ReadIn(dir, name string) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file := filepath.Join(dir, name)
	f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a named pipe would wait for a writer
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: file, Err: errors.Unwrap(err)}
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if err := checkStored(file, info); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(f, MaxStored))
}

func checkStored(file string, info fs.FileInfo) error {
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file; remove it", file)
	}
	if info.Size() > MaxStored {
		return fmt.Errorf("%s: the file is larger than the limit of %d MiB", file, MaxStored>>20)
	}
	return nil
}

// CopyIn copies the folder name below dir to a new folder. Neither name nor a link can make it read outside dir.
func CopyIn(to, dir, name string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	folder, err := fs.Sub(root.FS(), filepath.ToSlash(name))
	if err != nil {
		return err
	}
	return os.CopyFS(to, folder)
}

// CheckContained returns an error if a symbolic link below dir could lead out of it. slotdiff makes no such link, and would copy, overwrite or delete
// the user's files through one in somebody else's directory. A link to an entry of its own directory is safe, since that entry is checked too.
func CheckContained(dir string) error {
	return walkContained(dir, func(string, fs.DirEntry) error { return nil })
}

// CheckReadable is [CheckContained], and also returns an error if [ReadIn] would refuse a file below dir. A command that copies a directory can thus
// refuse it before it has written anything.
func CheckReadable(dir string) error {
	return walkContained(dir, func(file string, e fs.DirEntry) error {
		info, err := e.Info()
		if err != nil {
			return err
		}
		return checkStored(file, info)
	})
}

// walkContained checks the links below dir, and calls check for every entry that is neither a link nor a directory.
func walkContained(dir string, check func(file string, e fs.DirEntry) error) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
		if e.IsDir() {
			return nil
		}
		file := filepath.Join(dir, name)
		if e.Type()&fs.ModeSymlink == 0 {
			return check(file, e)
		}
		to, err := root.Readlink(name)
		if err == nil && (to != filepath.Base(to) || !filepath.IsLocal(to)) {
			err = fmt.Errorf("%s is a symbolic link to %q, outside its folder; remove it, or put a copy in its place", file, to)
		}
		return err
	})
}
