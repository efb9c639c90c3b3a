// Package counters rescues the coverage counters of processes that are about to be killed.
//
// The runtimes of gcov, LLVM and Go write their counters only when a program exits. A [Store] therefore reads them from a process's memory
// and adds them up. Later it starts the program once more, with the sums in place and a main function that returns at once, so that the
// runtime writes them in its own format. Reading those files is left to the toolchains.
//
// Limit: a crash loses its counts, and shared libraries count only in servers that exit by themselves. A forked child counts only if it calls exit.
// Go's counts say only whether a line ran. Only amd64 is tested, and LLVM only with Rust.
package counters

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// Store collects the counters of many processes in a directory. It is safe for concurrent use.
type Store struct {
	dir string

	mu          sync.Mutex
	programs    map[string]*program // by path; nil for one without counters
	ended       [Lost + 1]int       // servers, by what became of their counters
	problem     error               // the first reason why a program's counters could not be read
	uncollected error               // the first failure of Collect
}

// New returns a store that adds to the files in dir, which must be an absolute path.
func New(dir string) *Store { return &Store{dir: dir, programs: map[string]*program{}} }

// Suffix makes the name of the directory for [Beside] from that of a program.
const Suffix = ".counters"

// Beside returns a store if the program has a directory for its counters next to it, and otherwise nil.
func Beside(program string) *Store {
	dir, err := filepath.Abs(program + Suffix)
	if info, statErr := os.Stat(dir); err != nil || statErr != nil || !info.IsDir() {
		return nil
	}
	return New(dir)
}

// Dir is where the counts are after [Store.Flush]. Below it, gcov repeats the absolute path of each object file.
func (s *Store) Dir() string { return s.dir }

// Env makes a process that exits by itself write to the store. The runtimes replace %p with the id of the process.
func (s *Store) Env() []string {
	return []string{
		"GCOV_PREFIX=" + filepath.Join(s.dir, Exited, "%p"), "GCOV_PREFIX_STRIP=0", "GOCOVERDIR=" + s.dir,
		"LLVM_PROFILE_FILE=" + filepath.Join(s.dir, "%p-%m.profraw"),
	}
}

// Save adds the counters of a running process, and reports whether it has any.
func (s *Store) Save(pid int) bool {
	saved, err := s.save(pid)
	if err != nil && !gone(pid) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.problem == nil {
			s.problem = err
		}
	}
	return saved
}

func (s *Store) save(pid int) (bool, error) {
	path, err := os.Readlink(procFile(pid, "exe"))
	if err != nil {
		return false, err
	}
	p, err := s.program(path)
	if p == nil {
		return false, err
	}
	awaitIdle(pid)
	values := make([]byte, p.size)
	if err := p.access(pid, os.O_RDONLY, func(m memory) error { return p.read(m, values) }); err != nil {
		return false, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p.add(values)
	return true, nil
}

func (s *Store) program(path string) (p *program, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, seen := s.programs[path]
	if !seen {
		p, err = inspect(path)
		s.programs[path] = p
	}
	return p, err
}

// Ended records that a server has ended.
func (s *Store) Ended(f Fate) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended[f]++
}

// Servers returns how many servers have ended, how many of them crashed, and how many others took their counters along.
func (s *Store) Servers() (all, crashed, lost int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	crashed, lost = s.ended[Crashed], s.ended[Lost]
	return s.ended[Kept] + crashed + lost, crashed, lost
}

// ErrNone means that no process had counters.
var ErrNone = errors.New("it has no coverage counters; build it with gcc --coverage, clang -fprofile-instr-generate -fcoverage-mapping, " +
	"rustc -C instrument-coverage or go build -cover, and do not strip it")

// Flush writes what was saved since the last call to the directory, and returns the programs that have counters.
func (s *Store) Flush(ctx context.Context) (programs []Program, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, path := range slices.Sorted(maps.Keys(s.programs)) {
		p := s.programs[path]
		if p == nil || p.sums == nil {
			continue
		}
		if err := p.export(ctx, s.dir, s.Env()); err != nil {
			return nil, fmt.Errorf("writing the counters of %s: %w", path, err)
		}
		clear(p.sums)
		programs = append(programs, p.Program)
	}
	switch err := cmp.Or(s.uncollected, s.collect(func(int) bool { return true })); {
	case err != nil:
		return nil, fmt.Errorf("adding up its counters: %w", err)
	case programs != nil:
		return programs, nil
	case s.problem != nil:
		return nil, fmt.Errorf("reading its counters: %w", s.problem)
	}
	return nil, ErrNone
}

func procFile(pid int, name string) string { return fmt.Sprintf("/proc/%d/%s", pid, name) }

// gone reports whether a process has ended or is about to.
func gone(pid int) bool {
	_, err := os.Readlink(procFile(pid, "exe"))
	return errors.Is(err, os.ErrNotExist)
}

// awaitIdle gives a process a moment to block. The tools derive most counts by subtraction, which is off by one in a function that is
// halfway through.
func awaitIdle(pid int) {
	for deadline := time.Now().Add(100 * time.Millisecond); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		stat, _ := os.ReadFile(procFile(pid, "stat")) // a process that is gone does not run
		if !bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" R")) {
			return
		}
	}
}

// Fate says what became of a server's coverage counters when the server ended.
type Fate int

// The values of [Fate].
const (
	Kept    Fate = iota // they were saved, or the server wrote them
	Crashed             // the server crashed, and so wrote none
	Lost                // the counters are missing for any other reason
)
