package fileutil

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Lock waits until no other process or goroutine holds the lock of a directory, and takes it. The directory must exist.
//
//	unlock, err := fileutil.Lock(dir)
//	...
//	defer unlock()
//	// read, change and replace files in dir
//
// The lock is advisory, leaves no file behind, and ends with the process. It does not nest: a second call for the same directory waits for the first.
func Lock(dir string) (unlock func(), err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
		if err != syscall.EINTR {
			break
		}
	}
	if err != nil {
		f.Close()
		return nil, &fs.PathError{Op: "lock", Path: dir, Err: err}
	}
	return func() {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // a child that is being started may still have a copy of the descriptor
		f.Close()
	}, nil
}

// LockFile is [Lock] for the directory in which [Rewrite] replaces a file, so every link to the file leads to the same lock. The file need not exist.
func LockFile(file string) (unlock func(), err error) {
	if file, err = follow(file); err != nil {
		return nil, err
	}
	dir, _ := filepath.Split(file)
	return Lock(cmp.Or(dir, "."))
}

// IsLocked reports whether any process or goroutine holds the [Lock] of a directory.
func IsLocked(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer f.Close()
	return syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}
