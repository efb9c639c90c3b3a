package resources

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// leastRoom is what any server needs for its configuration and a small dump, in bytes.
const leastRoom = 64 << 10

// CheckDisk notes a shortage, as [Note] does, unless a small file fits into a directory. It writes one, because the statistics of a file system show
// neither a quota nor who may use the reserve. Any other error says nothing about room, and is ignored. It reports whether it has noted one.
func CheckDisk(dir string) (full bool) {
	f, err := Noted(os.CreateTemp(dir, ".room-"))
	if err != nil {
		return ShortageIn(err) != nil
	}
	_ = os.Remove(f.Name()) // the space is free again once the file is closed, even by a kill
	_, err = f.Write(make([]byte, leastRoom))
	return ShortageIn(Note(errors.Join(err, f.Close()))) != nil
}

// CheckRoom is [CheckDisk], and also notes a shortage if fewer than size bytes are free. It does not write that many, which might fill the disk.
func CheckRoom(dir string, size uint64) (full bool) {
	if CheckDisk(dir) {
		return true
	}
	var disk syscall.Statfs_t
	if syscall.Statfs(dir, &disk) != nil || disk.Blocks == 0 { // a file system without a limit reports no blocks
		return false
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < size {
		_ = Note(&Shortage{diskSpace, freeSpace, fmt.Errorf("%s has only %d KiB free", dir, free>>10)})
		return true
	}
	return false
}

const (
	diskSpace = "disk space"
	freeSpace = "free space or inodes on that disk (TMPDIR has the servers' files)"
)

// diskShortage returns the shortage that an operation on a file has run into, or nil.
func diskShortage(err error) *Shortage {
	path, is := errors.AsType[*fs.PathError](err)
	switch {
	case !is:
	case path.Op == "fork/exec": // ENOSPC is then the limit on namespaces
	case path.Path == os.Stdout.Name():
	case errors.Is(err, syscall.ENOSPC):
		return &Shortage{diskSpace, freeSpace, err}
	case errors.Is(err, syscall.EDQUOT):
		return &Shortage{diskSpace, "raise the quota on that disk (TMPDIR has the servers' files)", err}
	}
	return nil
}
