// Package breakpoints finds out which addresses an ordinary build of a server executes. A preloaded library puts a breakpoint on each address, and
// the breakpoint removes itself when it is hit. Choosing the addresses is left to app/setup/linecov.
//
// The servers that start before [Set.Arm] only report which programs they consist of, and whether a test breakpoint works in them. The servers that
// start afterward have the breakpoints.
//
// Limit: only one program gets breakpoints, and a Go program gets none. A failure that they cause only now and then, or a wrong answer that they
// cause, counts against the target.
package breakpoints

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/internal/cc"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/runenv"
)

//go:embed preload/breakpoint.c
var sources embed.FS

// Set has the breakpoints of one build. It is safe for concurrent use.
type Set struct {
	dir string
	// off is set once new servers must no longer preload the library that sets the breakpoints. The reference's copy of the set, from [Set.Inert],
	// shares off with the target's. inert is set only in that copy.
	off   *atomic.Bool
	inert bool
	// head, lines and original do not change after [Set.Arm]. original has, for each address of lines that lies in code, the byte that the breakpoint
	// replaces.
	head     head
	lines    []Line
	original map[uint64]uint8
	// watches counts the calls of [Set.Watch], so that each gets its own file of breakpoints.
	watches atomic.Uint32
	// trials has the paths of the breakpoint files that [Set.Cause] has used for its reruns. caused has the failures that Cause has blamed on the
	// breakpoints, and harm describes the first of those failures.
	trials, caused sync.Map
	harm           atomic.Pointer[error]

	mu sync.Mutex
	// watched has the addresses that were hit under each [Watch] that has ended, and watchedServers counts the servers of those watches.
	watched        map[uint64]bool
	watchedServers int
}

// Line is a line of source code.
type Line struct {
	// Addresses are the beginnings of instructions. An address outside the program's code is never hit.
	Addresses []uint64
}

// New compiles the library that servers preload to get breakpoints into dir, which must be private, empty and an absolute path.
func New(ctx context.Context, dir string) (*Set, error) {
	switch {
	case runtime.GOOS != "linux" || runtime.GOARCH != "amd64":
		return nil, errors.New("they need Linux on x86-64")
	case strings.ContainsAny(dir, " :"):
		return nil, fmt.Errorf("the loader cannot preload from %q, which has a blank or a colon", dir)
	}
	s := &Set{dir: dir, off: new(atomic.Bool), watched: map[uint64]bool{}}
	args := strings.Fields("-std=gnu11 -D_GNU_SOURCE -U_FORTIFY_SOURCE -O1 -fvisibility=hidden preload/breakpoint.c -ldl")
	if err := cc.Compile(ctx, s.library(), sources, args...); err != nil {
		return nil, err
	}
	if err := os.WriteFile(s.table(emptyTable), nil, 0o600); err != nil {
		return nil, err
	}
	return s, nil
}

// Inert returns a set for the reference, which gets the library and no breakpoint. A server copies its environment to its heap, so two builds
// report the same use of memory only if their environments have the same size. s may be nil.
func (s *Set) Inert() *Set {
	if s == nil {
		return nil
	}
	return &Set{dir: s.dir, off: s.off, inert: true}
}

func (s *Set) library() string { return filepath.Join(s.dir, "breakpoint.so") }

// Env returns usual, the environment of a server, with the variables added that preload the library. If ctx comes from [Set.Watch], the server
// reports to that watch. s may be nil.
func (s *Set) Env(ctx context.Context, usual []string) []string {
	if s == nil {
		return usual
	}
	watched := runenv.Of(ctx).BreakpointTable
	if _, isTrial := s.trials.Load(watched); s.off.Load() && !isTrial {
		return usual
	}
	table := s.table(0)
	if s.inert {
		table = s.table(emptyTable)
	} else if watched != "" {
		table = watched
	}
	// A sanitizer's runtime insists on being the first library, unless it is told otherwise.
	return append(usual, extend(usual, "LD_PRELOAD", s.library()), extend(usual, "ASAN_OPTIONS", "verify_asan_link_order=0"), "SLOTDIFF_PROBES="+table)
}

// Dir returns the folder in which the servers mark their hits. It is empty if s is nil.
func (s *Set) Dir() string {
	if s == nil {
		return ""
	}
	return s.dir
}

// extend returns the environment entry for name, with last added to its colon-separated list.
func extend(env []string, name, last string) string {
	for _, entry := range slices.Backward(env) {
		if strings.HasPrefix(entry, name+"=") {
			return entry + ":" + last
		}
	}
	return name + "=" + last
}

// Off turns the breakpoints off: servers that start from now on do not preload the library that sets them.
func (s *Set) Off() { s.off.Store(true) }

// code matches a line of /proc/self/maps that has a file's code.
var code = lazyre.New(`(?m)^\S+ r.xp \S+ \S+ \d+ +(/.*)$`)

// Programs returns the paths of the executables and libraries that the servers so far have loaded at their start, including the programs of wrappers.
func (s *Set) Programs() (paths []string) {
	for _, text := range s.mappings() {
		for _, m := range code.FindAllStringSubmatch(text, -1) {
			paths = append(paths, m[1])
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(paths)))
}

// trialFailed is the line that preload/breakpoint.c adds to the mappings of a process in which a breakpoint does not work.
const trialFailed = "the trial has failed\n"

// hasFailedTrial reports whether the test breakpoint has failed in any process that had loaded program.
func (s *Set) hasFailedTrial(program string) bool {
	return slices.ContainsFunc(s.mappings(), func(text string) bool {
		return strings.Contains(text, trialFailed) && strings.Contains(text, " "+program+"\n")
	})
}

// mappings returns the copy of /proc/self/maps that the library has saved for each process so far.
func (s *Set) mappings() (texts []string) {
	entries, _ := os.ReadDir(s.dir) // an unreadable directory or file is skipped
	for _, e := range entries {
		if strings.Contains(e.Name(), ".maps-") {
			text, _ := os.ReadFile(filepath.Join(s.dir, e.Name()))
			texts = append(texts, string(text))
		}
	}
	return texts
}
