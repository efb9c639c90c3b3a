package fileutil

import (
	"io/fs"
	"os"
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
	return func() { f.Close() }, nil
}
