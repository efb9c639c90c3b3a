// Package rundir gives a driver a temporary directory that is cleaned up even after a crash. A run holds a lock on its
// directory, and the kernel drops the lock however the run ends. The next run removes unlocked directories and kills the servers recorded in
// them.
//
// A process is signaled only if its pid, start time and command line match the record, or if it belongs to the family of a user's command
// that ran there.
package rundir

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
)

const (
	prefix   = "run-"
	gateName = "runs.lock"
	lockName = "owner.lock"
	pidExt   = ".pid"
)

// Dir is the directory of one driver of one run.
type Dir struct {
	path string
	lock *os.File

	mu   sync.Mutex
	seen map[string]int // how often a node name was used
}

// Open removes the leftovers of dead runs, which swept lists, and creates a directory for servers to work in. It uses a memory file system
// if there is room, because servers wait for fsync, which is slow on a busy disk.
func Open() (d *Dir, swept []string, err error) {
	if memory, ok := oracle.UserMemoryDir(); ok {
		return open(memory)
	}
	return OpenOnDisk()
}

// OpenOnDisk is like Open, but programs can be executed from the directory.
func OpenOnDisk() (d *Dir, swept []string, err error) { return open("") }

// open creates a directory below memory or, if that is empty, on disk. It always sweeps the disk, which an earlier run may have used for
// lack of memory.
func open(memory string) (d *Dir, swept []string, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("run directory: %w", err)
		}
	}()
	disk, err := oracle.UserTempDir()
	if err != nil {
		return nil, nil, err
	}
	base := cmp.Or(memory, disk)
	for _, dir := range slices.Compact([]string{disk, base}) {
		// Only one run at a time sweeps, creates or removes a directory, so that a live one is never seen without its lock.
		gate, err := lockFile(filepath.Join(dir, gateName), true)
		if err != nil {
			return nil, swept, err
		}
		defer gate.Close()
		more, err := sweep(dir)
		if swept = append(swept, more...); err != nil {
			return nil, swept, fmt.Errorf("sweep: %w", err)
		}
	}
	path := filepath.Join(base, fmt.Sprintf("%s%07d-%06x", prefix, os.Getpid(), rand.IntN(1<<24)))
	if err := os.Mkdir(path, 0o700); err != nil {
		return nil, swept, err
	}
	lock, err := lockFile(filepath.Join(path, lockName), false)
	if err != nil {
		return nil, swept, errors.Join(err, os.RemoveAll(path))
	}
	return &Dir{path: path, lock: lock, seen: map[string]int{}}, swept, nil
}

// Path is the directory's absolute path.
func (d *Dir) Path() string { return d.path }

// ID is the run's name, unique on this machine.
func (d *Dir) ID() string { return strings.TrimPrefix(filepath.Base(d.path), prefix) }

// Node makes a new directory for a node's files. Names may repeat.
func (d *Dir) Node(name string) (string, error) {
	for _, r := range name {
		if !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_", r) {
			return "", fmt.Errorf("node name %q: want letters, digits, '-' and '_'", name)
		}
	}
	if name == "" {
		return "", errors.New("node name must not be empty")
	}
	d.mu.Lock()
	d.seen[name]++
	n := d.seen[name]
	d.mu.Unlock()
	// The length of the path shows in a server's byte counts, so it is the same for each node of a name.
	dir := filepath.Join(d.path, fmt.Sprintf("%s.%06d", name, n))
	return dir, os.Mkdir(dir, 0o700)
}

// Record saves which processes work in the node directory dir, replacing an earlier record, so that a later run can kill them if this one
// cannot. Only a process whose command line contains dir will be killed.
func (d *Dir) Record(dir string, pids ...int) error {
	var text []byte
	for _, pid := range pids {
		p, err := Lookup(pid)
		if err != nil {
			return err
		}
		text = append(text, p.String()+"\n"...)
	}
	return os.WriteFile(dir+pidExt, text, 0o600)
}

// Remove removes a node's directory and its record.
func (d *Dir) Remove(dir string) error {
	return errors.Join(os.RemoveAll(dir+pidExt), os.RemoveAll(dir))
}

// Close removes the directory and releases the lock. It is idempotent.
func (d *Dir) Close() error {
	// Without the gate, which may be gone with its directory, removal is still the best that can be done.
	if gate, err := lockFile(filepath.Join(filepath.Dir(d.path), gateName), true); err == nil {
		defer gate.Close()
	}
	return errors.Join(os.RemoveAll(d.path), ignoreClosed(d.lock.Close()))
}

func ignoreClosed(err error) error {
	if errors.Is(err, os.ErrClosed) {
		return nil
	}
	return err
}

// sweep ends the recorded processes of every run whose lock is free and removes its
// directory.
func sweep(base string) (swept []string, err error) {
	runs, err := filepath.Glob(filepath.Join(base, prefix+"*"))
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, run := range runs {
		lock, err := lockFile(filepath.Join(run, lockName), false)
		if errors.Is(err, errHeld) {
			continue
		}
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			errs = append(errs, err)
			continue
		}
		records, err := filepath.Glob(filepath.Join(run, "*"+pidExt))
		errs = append(errs, err)
		for _, rec := range records {
			text, err := os.ReadFile(rec)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			for line := range strings.Lines(string(text)) {
				p, err := ParseProcess(line)
				if err != nil {
					continue // truncated when the run was killed; the kernel killed the process too
				}
				if p.Kill(strings.TrimSuffix(rec, pidExt)) {
					swept = append(swept, fmt.Sprintf("process %d of %s", p.PID, filepath.Base(run)))
				}
			}
		}
		left, _ := family.Sweep(run) // a process that cannot be killed must not stop this run
		for _, what := range left {
			swept = append(swept, what+" of "+filepath.Base(run))
		}
		errs = append(errs, os.RemoveAll(run))
		swept = append(swept, run)
		if lock != nil {
			errs = append(errs, lock.Close())
		}
	}
	return swept, errors.Join(errs...)
}
