// Package guard keeps slotdiff alive when code that it shares with the bundled node panics or loops. The shared code is the codec in wire/bus, and
// the node's core, with which the fuzzers predict what a packet does. That code is also under test, so its failure is a finding: a [Bug].
//
// The harness calls the codec's parsers through this package. A call that fails returns as if its input were invalid, and the bug waits here until
// triage takes it. A panic in any other code is a bug of slotdiff itself, and is passed on to the caller.
//
// Invariant: a bug that an input has triggered is never dropped. When a command ends, it reports the bugs that triage has not taken.
package guard

import (
	"bytes"
	"slices"
	"strings"
	"sync"
)

// Kind says how the code that slotdiff shares with the bundled node has failed.
type Kind int

const (
	// Panic is a call that panics.
	Panic Kind = iota
	// Loop is a call that does not return.
	Loop
	// Wrong is a result of the codec that contradicts another result, or a judgment of a packet that contradicts the recording of Redis.
	Wrong
)

// Bug is a panic, an endless loop or a wrong result in code that slotdiff shares with the bundled node. It is not changed once it is recorded.
type Bug struct {
	// Key is the same for all hits of one bug. For a panic it is also the key of the node's own crash, as in
	// "panic runtime error: index out of range [N] with length N in bus.checkModule".
	Key  string
	Kind Kind
	// Report has the message and the stack, as Go prints them.
	Report string
	// Input has the bytes that the code was given. It is empty if the bundled node's core has failed on a command or a tick.
	Input []byte
	// Stateful is set for a bug in the node's core, or in the codec when the core calls it. Reproducing such a bug may take earlier inputs as well as
	// Input.
	Stateful bool
}

func (f *Bug) Error() string { return f.Key }

// subject begins the title of every bug. Stored findings are recognized by it.
const subject = "code that slotdiff shares with the bundled node: "

// Title says what has failed, for a reader who expects findings to be about a server.
func (f *Bug) Title() string { return subject + f.Key }

// IsNamedIn reports whether a text, such as the title of a finding or the comment of its case, has the title of a [Bug].
func IsNamedIn(text string) bool { return strings.Contains(text, subject) }

// Finding is the first occurrence of a bug. Later occurrences with the same key are not kept.
type Finding struct {
	*Bug
	// Case is the text of a case that reproduces a bug for which Input alone is not enough. It may be nil.
	Case  []byte
	taken bool
}

var found struct {
	sync.Mutex
	list      []*Finding
	listeners []chan struct{}
}

// record keeps a bug for triage, unless a bug with the same key is known. It returns its argument.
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
			default: // the channel still holds an earlier notification
			}
		}
	}
	return f
}

// Watch returns a channel that receives a value after each new bug, until stop closes the channel. Several bugs in quick succession may send only one
// value.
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

// Misjudged records that shared code has predicted a packet to be safe for Redis although the recording says that it is unsafe, or the reverse. text
// is the case that sends the packet.
func Misjudged(key, how string, packet, text []byte) {
	_ = recordWithCase(&Bug{Key: key, Kind: Wrong, Report: key + ": " + how + "\n", Input: packet}, text) // it only returns its argument
}

// AttachCase stores the case that reproduces a bug which needs earlier inputs as well ([Bug].Stateful). text is called only if the bug's finding
// has no case yet.
func (f *Bug) AttachCase(text func() []byte) {
	found.Lock()
	at := slices.IndexFunc(found.list, func(x *Finding) bool { return x.Key == f.Key && x.Stateful && x.Case == nil })
	found.Unlock()
	if at < 0 {
		return
	}
	c := text() // without the lock, because text may run into a bug itself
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

// Covered discards a recorded panic of shared code if a crash of the target with the same key has been reported, so that one bug gives one finding.
// cause is the key of that crash.
func Covered(cause string) {
	Take(func(f *Bug) bool { return f.isNamedBy(cause) })
}

// HasOccurred reports whether the bug that a finding's cause names has occurred in this process.
func HasOccurred(cause string) bool {
	found.Lock()
	defer found.Unlock()
	return slices.ContainsFunc(found.list, func(f *Finding) bool { return f.isNamedBy(cause) })
}

func (f *Bug) isNamedBy(cause string) bool { return strings.HasSuffix(cause, " "+f.Key) }
