package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// A node stays in its directory when that is renamed, as a process stays in its working directory. The node cannot use the process's
// working directory, because several nodes may share the process.

// openDataDir makes dir the node's working directory.
func (s *server) openDataDir(dir string) error {
	home, err := os.Open(dir)
	if err != nil {
		return err
	}
	s.dir, s.dirFile = dir, home // the old handle is closed by its finalizer, once no save uses it
	return nil
}

// followDir updates the directory's path if it has been renamed. The path stays if the directory is gone or the system has no /proc.
func (s *server) followDir() {
	held, err := s.dirFile.Stat()
	if err != nil {
		return
	}
	if there, err := os.Stat(s.dir); err == nil && os.SameFile(held, there) {
		return
	}
	now, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", s.dirFile.Fd()))
	if err != nil {
		return
	}
	if there, err := os.Stat(now); err != nil || !os.SameFile(held, there) {
		return
	}
	s.log.dirRenamed(s.dir, now)
	if s.aof != nil {
		s.aof.Moved(now)
	}
	s.log.notice("The working directory %s was renamed to %s", s.dir, now)
	s.dir = now
	s.cfg.Force("dir", now)
}

// renameIn renames a file within a directory, durably.
func renameIn(home *os.File, from, to string) error {
	fd := int(home.Fd())
	if err := unix.Renameat(fd, from, fd, to); err != nil {
		return fmt.Errorf("rename to %s: %w", to, err)
	}
	return home.Sync()
}

// rebase returns path after the directory from has been renamed to to.
func rebase(path, from, to string) string {
	if rest, in := strings.CutPrefix(path, from+string(filepath.Separator)); in {
		return filepath.Join(to, rest)
	}
	return path
}
