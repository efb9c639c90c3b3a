package resources

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// NeedRoom notes a shortage, as [Note] does, unless a new file of size bytes fits into a directory. It writes such a file, because the statistics of
// a file system show neither a quota nor who may use the reserve. Any other error says nothing about room, and is ignored.
func NeedRoom(dir string, size int) {
	f, err := Noted(os.CreateTemp(dir, ".room-"))
	if err != nil {
		return
	}
	_ = os.Remove(f.Name()) // the space is free again once the file is closed, even by a kill
	block := make([]byte, min(size, 64<<10))
	for ; size > 0 && err == nil; size -= len(block) {
		_, err = f.Write(block)
	}
	_ = Note(errors.Join(err, f.Close()))
}

// diskShortage returns the shortage that an operation on a file has run into, or nil.
func diskShortage(err error) *Shortage {
	path, is := errors.AsType[*fs.PathError](err)
	switch {
	case !is:
	case path.Op == "fork/exec": // ENOSPC is then the limit on namespaces
	case path.Path == os.Stdout.Name():
	case errors.Is(err, syscall.ENOSPC):
		return &Shortage{"disk space", "free space or inodes on that disk (TMPDIR has the servers' files)", err}
	case errors.Is(err, syscall.EDQUOT):
		return &Shortage{"disk space", "raise the quota on that disk (TMPDIR has the servers' files)", err}
	}
	return nil
}
