package fileutil

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
)

// Replace atomically writes a file whose name slotdiff has chosen. A symbolic link of that name is replaced and not followed, because the directory
// may have come from somebody else.
func Replace(file string, data []byte) error {
	return replace(file, data, func(*os.File) error { return nil })
}

// Rewrite writes a file that the user has named. It follows symbolic links. A full disk or a kill leaves the old content.
func Rewrite(file string, data []byte) error {
	if old, err := os.Stat(file); err == nil && !old.Mode().IsRegular() { // such as /dev/stdout
		return os.WriteFile(file, data, 0o644)
	}
	file, err := follow(file)
	if err != nil {
		return err
	}
	return replace(file, data, (*os.File).Sync)
}

// maxLinks is the longest chain of symbolic links that Linux follows.
const maxLinks = 40

// follow returns the file at the end of a chain of symbolic links. That file need not exist.
func follow(file string) (string, error) {
	for range maxLinks {
		to, err := os.Readlink(file)
		if err != nil {
			return file, nil //nolint:nilerr // the file is not a link
		}
		if !filepath.IsAbs(to) {
			dir, _ := filepath.Split(file)
			to = dir + to // Join would take ".." out of a linked directory the wrong way
		}
		file = to
	}
	return "", &fs.PathError{Op: "write", Path: file, Err: syscall.ELOOP}
}

// replace writes data under a new name, calls finish, and renames the result to file. An existing file keeps its mode and, if possible, its owner.
func replace(file string, data []byte, finish func(*os.File) error) error {
	dir, _ := filepath.Split(file)
	tmp := fmt.Sprintf("%s.partial-%x", dir, rand.Uint64())
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return &fs.PathError{Op: "write", Path: file, Err: errors.Unwrap(err)}
	}
	if old, statErr := os.Lstat(file); statErr == nil && old.Mode().IsRegular() {
		err = keepAccess(f, old)
	}
	if err == nil {
		_, err = f.Write(data)
	}
	if err := errors.Join(err, finish(f), f.Close()); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return rename(tmp, file)
}

func keepAccess(f *os.File, old fs.FileInfo) error {
	if owner, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = f.Chown(int(owner.Uid), int(owner.Gid)) // only root may give a file away
	}
	return f.Chmod(old.Mode().Perm())
}

func rename(tmp, final string) error {
	if err := os.Rename(tmp, final); err != nil {
		return errors.Join(err, os.Remove(tmp))
	}
	return nil
}

// Add saves data as the file stem+ext and returns its path. If a file of that name has other content, Add leaves it and numbers the name.
func Add(stem, ext string, data []byte) (string, error) {
	if err := os.MkdirAll(filepath.Dir(stem), 0o755); err != nil {
		return "", err
	}
	file := stem + ext
	for n := 2; ; n++ {
		if _, err := os.Lstat(file); err != nil {
			return file, Replace(file, data)
		}
		if old, err := os.ReadFile(file); err == nil && bytes.Equal(old, data) {
			return file, nil
		}
		file = fmt.Sprintf("%s-%d%s", stem, n, ext)
	}
}
