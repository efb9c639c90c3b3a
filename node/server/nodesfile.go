package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
)

// nodesFile is nodes.conf. It is locked as long as the node runs, so that no two
// nodes share one.
type nodesFile struct {
	path      string
	dir       int // a file descriptor of its directory
	lock      int // a locked file descriptor of the file at path
	saves     int
	truncated bool // the file that was read may be incomplete
	temporary bool // the file need not survive a crash of the machine, so it is never synced
}

var errInUse = errors.New("already used by a different Redis Cluster node")

// openNodes locks the file, creating it, and reads it; saved is nil for an empty
// one. Mirrors cluster_legacy.c:clusterLockConfig and clusterLoadConfig.
func openNodes(path string) (f *nodesFile, saved *nodesconf.File, err error) {
	f = &nodesFile{path: path}
	if f.dir, err = openDir(filepath.Dir(path)); err != nil {
		return nil, nil, err
	}
	if f.lock, err = syscall.Open(path, syscall.O_RDWR|syscall.O_CREAT|syscall.O_CLOEXEC, 0o644); err != nil {
		syscall.Close(f.dir)
		return nil, nil, &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer func() {
		if err != nil {
			f.close()
			f = nil
		}
	}()
	if err := flock(f.lock); err != nil {
		return f, nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil || len(text) == 0 {
		return f, nil, err
	}
	if saved, err = nodesconf.Parse(text); err != nil {
		return f, nil, err
	}
	f.truncated = !nodesconf.Whole(text)
	return f, saved, nil
}

func openDir(path string) (int, error) {
	fd, err := syscall.Open(path, syscall.O_RDONLY|syscall.O_DIRECTORY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return -1, &os.PathError{Op: "open", Path: path, Err: err}
	}
	return fd, nil
}

// move redirects later saves to another path. The old file remains, and stays locked until the next save.
func (f *nodesFile) move(path string) error {
	dir, err := openDir(filepath.Dir(path))
	if err != nil {
		return err
	}
	syscall.Close(f.dir)
	f.path, f.dir = path, dir
	return nil
}

// nodesError logs why nodes.conf cannot be used. The last line has Redis's wording, because scripts look for it. name is the value of
// cluster-config-file. Mirrors cluster_legacy.c:clusterLockConfig and clusterLoadConfig.
func (s *server) nodesError(name string, err error) error {
	damage, isDamage := errors.AsType[*nodesconf.Error](err)
	pathError, isPath := errors.AsType[*os.PathError](err)
	switch {
	case isDamage:
		s.log.warning("%v", err)
		s.log.write(cluster.LevelWarning, fmt.Sprintf("Unrecoverable error: corrupted cluster config file \"%s\".", damage.Read))
	case errors.Is(err, errInUse):
		s.log.warning("Sorry, the cluster configuration file %s is already used by a different Redis Cluster node. "+
			"Please make sure that different nodes use different cluster configuration files.", name)
	case isPath:
		s.log.warning("Can't open %s in order to acquire a lock: %s", name, capitalize(pathError.Err.Error()))
	default:
		s.log.warning("Impossible to lock %s: %v", name, err)
	}
	return errLogged{fmt.Errorf("%s: %w", name, err)}
}

// startupError is why a node does not start. It has Redis's wording, because scripts look for it.
type startupError string

func (r startupError) Error() string { return string(r) }

func startupErrorf(format string, args ...any) error {
	return startupError(fmt.Sprintf(format, args...))
}

// errLogged wraps an error that has already been logged.
type errLogged struct{ error }

func (e errLogged) Unwrap() error { return e.error }

// capitalize turns Go's text for an errno into libc's.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// strerror returns libc's text for the errno behind err, or else err's own text. It returns "" for nil.
func strerror(err error) string {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return capitalize(errno.Error())
	} else if err != nil {
		return err.Error()
	}
	return ""
}

func flock(fd int) error {
	err := syscall.Flock(fd, syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return errInUse
	}
	return err
}

// save replaces the file atomically, even if its directory has been renamed. With sync, the file and the directory are on disk when it
// returns. It uses raw system calls, because nodes.conf is saved on every cluster change and an os.File costs more than the save. Mirrors
// cluster_legacy.c:clusterSaveConfig.
func (f *nodesFile) save(text []byte, sync bool) (err error) {
	if f == nil { // standalone
		return nil
	}
	sync = sync && !f.temporary
	base := filepath.Base(f.path)
	name := fmt.Sprintf("%s.tmp-%d-%d", base, pid, f.saves)
	f.saves++
	const flags = syscall.O_CREAT | syscall.O_TRUNC | syscall.O_WRONLY | syscall.O_CLOEXEC
	fd, err := unix.Openat(f.dir, name, flags, 0o644)
	if err != nil {
		return fmt.Errorf("create %s: %w", name, err)
	}
	if err = writeAndLock(fd, text, sync); err == nil {
		if err = unix.Renameat(f.dir, name, f.dir, base); err != nil {
			err = fmt.Errorf("rename to %s: %w", f.path, err)
		}
	}
	if err != nil {
		syscall.Close(fd)
		return errors.Join(err, unix.Unlinkat(f.dir, name, 0))
	}
	syscall.Close(f.lock)
	f.lock = fd
	if sync {
		return syscall.Fsync(f.dir)
	}
	return nil
}

// writeAndLock fills a new file and locks it.
func writeAndLock(fd int, text []byte, sync bool) error {
	for len(text) > 0 {
		n, err := syscall.Write(fd, text)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return fmt.Errorf("write: %w", err)
		}
		text = text[n:]
	}
	if sync {
		if err := syscall.Fsync(fd); err != nil {
			return fmt.Errorf("fsync: %w", err)
		}
	}
	return flock(fd)
}

func (f *nodesFile) close() {
	if f == nil {
		return
	}
	syscall.Close(f.lock)
	syscall.Close(f.dir)
}
