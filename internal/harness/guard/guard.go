// Package guard keeps slotdiff alive when code that it shares with the bundled node panics or loops. That code is the codec in wire/bus, and
// the node's core, with which the fuzzers predict what a packet does. It is also under test, so its failure is a finding: a [Bug].
//
// The harness calls the codec's parsers through this package. A call that fails returns as if its input were invalid, and the fault waits here
// until triage takes it. A panic in any other code is a bug of the tester, and is passed on to the caller.
//
// Invariant: a fault on an input is never dropped. What triage has not taken when a command ends, the command reports itself.
package guard

import (
	"bytes"
	"slices"
	"strings"
	"sync"
)

// Kind says how shared code has failed.
type Kind int

const (
	// Panic is a panic.
	Panic Kind = iota
	// Loop is a call that does not return.
	Loop
	// Wrong is a result of the codec that contradicts another, or a judgment of a packet that contradicts the recording of Redis.
	Wrong
)

// Bug is a failure of shared code. It is not changed once it is recorded.
type Bug struct {
	// Key is the same for all hits of one bug. For a panic it is also the key of the node's own crash, as in
	// "panic runtime error: index out of range [N] with length N in bus.checkModule".
	Key  string
	Kind Kind
	// Report has the message and the stack, as Go prints them.
	Report string
	// Input has the bytes that the code was given. It is empty if the core has failed on a command or a tick.
	Input []byte
	// Stateful is set for a fault of the node's core, or of the codec when the core calls it. It may also need the inputs before the last one.
	Stateful bool
}

func (f *Bug) Error() string { return f.Key }

// Title says what has failed, for a reader who expects findings to be about a server.
func (f *Bug) Title() string { return "code that slotdiff shares with the bundled node: " + f.Key }

// Finding is the first fault with its key.
type Finding struct {
	*Bug
	// Case leads to a fault that the input alone does not show. It may be nil.
	Case  []byte
	taken bool
}

var found struct {
	sync.Mutex
	list      []*Finding
	listeners []chan struct{}
}

// record keeps a fault, unless one with its key is known.
func record(f *Bug) *Bug { return recordWithCase(f, nil) }

func recordWithCase(f *Bug, text []byte) *Bug {
	found.Lock()
	defer found.Unlock()
	if !slices.ContainsFunc(found.list, func(old *Finding) bool { return old.Key == f.Key }) {
		f.Input = bytes.Clone(f.Input)
		found.list = append(found.list, &Finding{Bug: f, Case: text})
		for _, c := range found.listeners {
			select {
			case c <- struct{}{}:
			default: // an earlier value is still to be read
			}
		}
	}
	return f
}

// Watch returns a channel that receives a value after each new fault, until stop closes it. Several faults may share one value.
func Watch() (faults <-chan struct{}, stop func()) {
	c := make(chan struct{}, 1)
	found.Lock()
	defer found.Unlock()
	found.listeners = append(found.listeners, c)
	return c, func() {
		found.Lock()
		defer found.Unlock()
		found.listeners = slices.DeleteFunc(found.listeners, func(other chan struct{}) bool { return other == c })
		close(c)
	}
}

// Misjudged records that shared code calls a packet safe for Redis that is recorded as unsafe, or the reverse. text is the packet's case.
func Misjudged(key, how string, packet, text []byte) {
	_ = recordWithCase(&Bug{Key: key, Kind: Wrong, Report: key + ": " + how + "\n", Input: packet}, text) // it returns its argument
}

// AttachCase gives the finding of a stateful fault its case. text is called only if the finding needs one.
func (f *Bug) AttachCase(text func() []byte) {
	found.Lock()
	at := slices.IndexFunc(found.list, func(x *Finding) bool { return x.Key == f.Key && x.Stateful && x.Case == nil })
	found.Unlock()
	if at < 0 {
		return
	}
	c := text() // it may run into a fault itself
	found.Lock()
	defer found.Unlock()
	found.list[at].Case = c
}

// Take returns the findings that nobody has taken yet and that wanted selects. The caller must report them. A nil wanted selects all.
func Take(wanted func(*Bug) bool) (taken []Finding) {
	found.Lock()
	defer found.Unlock()
	for _, f := range found.list {
		if !f.taken && (wanted == nil || wanted(f.Bug)) {
			f.taken, taken = true, append(taken, *f)
		}
	}
	return taken
}

// Pending reports whether [Take] has anything to return.
func Pending() bool {
	found.Lock()
	defer found.Unlock()
	return slices.ContainsFunc(found.list, func(f *Finding) bool { return !f.taken })
}

// Covered takes the panics that a reported crash of the target shows too, so that one bug is one finding. cause is the key of that crash.
func Covered(cause string) {
	Take(func(f *Bug) bool { return f.isNamedBy(cause) })
}

// HasOccurred reports whether the fault that the cause of a finding names has occurred in this process.
func HasOccurred(cause string) bool {
	found.Lock()
	defer found.Unlock()
	return slices.ContainsFunc(found.list, func(f *Finding) bool { return f.isNamedBy(cause) })
}

func (f *Bug) isNamedBy(cause string) bool { return strings.HasSuffix(cause, " "+f.Key) }
