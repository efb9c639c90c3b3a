//go:build !portable

package oracle

import (
	"os"
	"syscall"
)

const (
	memoryBase = "/dev/shm"
	tmpfsMagic = 0x01021994 // statfs(2)
	// memoryRoom is the free space required, in bytes: enough for the files of a few hundred nodes.
	memoryRoom = 1 << 30
)

// UserMemoryDir returns a private directory on a memory file system. ok is false if there is none with enough space, or if TMPDIR is set.
// The file system may forbid executing programs.
func UserMemoryDir() (dir string, ok bool) {
	if os.Getenv("TMPDIR") != "" {
		return "", false
	}
	var fs syscall.Statfs_t
	if err := syscall.Statfs(memoryBase, &fs); err != nil || fs.Type != tmpfsMagic || fs.Bavail*uint64(fs.Bsize) < memoryRoom {
		return "", false
	}
	dir, err := userDir(memoryBase)
	return dir, err == nil
}
