package lua

import (
	"runtime"
	"runtime/metrics"
)

// PollEvery is the number of steps between two calls of [State.Poll]. A step is about one instruction.
const PollEvery = 1 << 16

// State is one Lua: a main thread, its coroutines and their globals. One goroutine at a time may use it.
type State struct {
	// StringMeta is the metatable of all strings.
	StringMeta *Table
	// Root holds what the embedder keeps alive, as far as weak tables are concerned.
	Root Value
	// Poll is called regularly while a script runs. A reason other than "" aborts the script. Poll may be nil.
	Poll func() (reason string)
	// MaxGrowth is the number of bytes by which a run may grow the live heap before it gets the error "not enough memory". Go cannot
	// recover from a failed allocation, so this stands in for one. Zero means no limit.
	MaxGrowth uint64

	main     *Thread
	steps    int    // until the next poll
	depth    int    // of calls from Go, in all threads
	baseline uint64 // the heap when this run first measured it, or zero
}

// NewState returns a state whose functions see the given globals.
func NewState(globals *Table) *State {
	s := &State{}
	s.main = newThread(s, globals, mainStack)
	s.main.status = running
	return s
}

// Main returns the main thread.
func (s *State) Main() *Thread { return s.main }

// Running reports whether a function is in progress. Run must not be called then.
func (s *State) Running() bool { return s.main.frame != &s.main.root }

// Aborted describes a run that Poll ended. No pcall can catch that.
type Aborted struct {
	Reason string
	Place  // of the innermost Lua function
}

// Run calls f with the main thread, whose stack is empty. It returns the error that f raised outside of any PCall, or why it was aborted.
func (s *State) Run(f func(t *Thread)) (failure Value, failed bool, aborted *Aborted) {
	if s.Running() {
		panic("lua: Run called during a run")
	}
	t := s.main
	s.steps, s.baseline = PollEvery, 0
	defer func() {
		t.reset()
		switch p := recover().(type) {
		case nil:
		case *Aborted:
			aborted = p
		case *thrown:
			failure, failed = p.value, true
		default:
			panic(p)
		}
	}()
	f(t)
	return failure, false, nil
}

// Work counts n steps that a Go function has taken.
func (t *Thread) Work(n int) {
	if t.state.steps -= n; t.state.steps < 0 {
		t.poll()
	}
}

// Reserve must precede an allocation whose size a script controls.
func (t *Thread) Reserve(bytes int) {
	const large, bytesPerStep = 1 << 22, 16
	if bytes >= large {
		t.state.checkMemory(uint64(bytes))
	}
	t.Work(bytes / bytesPerStep)
}

// Grow returns b with room for n more bytes.
func (t *Thread) Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	size := max(len(b)+n, cap(b)+cap(b)/2, 32)
	t.Reserve(size)
	return append(make([]byte, 0, size), b...)
}

// Append appends s to a buffer whose size a script controls.
func (t *Thread) Append(b []byte, s string) []byte { return append(t.Grow(b, len(s)), s...) }

func (t *Thread) poll() {
	s := t.state
	s.steps = PollEvery
	if s.Poll != nil {
		if reason := s.Poll(); reason != "" {
			f := t.frame
			for f.caller != nil && f.fn.IsNative() {
				f = f.caller
			}
			panic(&Aborted{reason, f.place()})
		}
	}
	s.checkMemory(0)
}

// checkMemory raises an error if the run may not allocate that many more bytes. Garbage does not count.
func (s *State) checkMemory(more uint64) {
	const message = "not enough memory"
	if more > maxString || s.MaxGrowth > 0 && more > s.MaxGrowth {
		throw(message)
	}
	if s.MaxGrowth == 0 {
		return
	}
	heap := heapBytes()
	if s.baseline == 0 {
		s.baseline = heap
	}
	if heap+more <= s.baseline+s.MaxGrowth {
		return
	}
	runtime.GC()
	// The margin keeps a script that lives just below the limit from forcing a collection at every poll.
	if heapBytes()+more > s.baseline+s.MaxGrowth-s.MaxGrowth/8 {
		throw(message)
	}
}

func heapBytes() uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
