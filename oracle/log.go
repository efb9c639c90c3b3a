package oracle

import (
	"bytes"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/oracle/crash"
)

// LogBuffer keeps a server's log in memory. Beyond 2 MiB its middle is dropped.
// The zero LogBuffer is empty and ready; it is safe for concurrent use.
type LogBuffer struct {
	mu      sync.Mutex
	head    []byte
	tail    []byte
	dropped int
	grown   chan struct{} // closed by the next Append; nil if nobody is waiting
}

const (
	logHead = 1 << 20
	logTail = 1 << 20
)

// Append appends to the log.
func (l *LogBuffer) Append(p []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.grown != nil {
		close(l.grown)
		l.grown = nil
	}
	rest := p
	if room := logHead - len(l.head); room > 0 {
		k := min(room, len(rest))
		l.head = append(l.head, rest[:k]...)
		rest = rest[k:]
	}
	l.tail = append(l.tail, rest...)
	// Trim in large pieces, so that the amortized cost of a write is its length.
	if over := len(l.tail) - logTail; over > logTail/2 {
		l.tail = append(l.tail[:0], l.tail[over:]...)
		l.dropped += over
	}
}

// Grown returns a channel that is closed when the log next grows.
func (l *LogBuffer) Grown() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.grown == nil {
		l.grown = make(chan struct{})
	}
	return l.grown
}

// String returns the log, with a marker line in place of the dropped part.
func (l *LogBuffer) String() string { return l.Since(0) }

// Mark returns the current length of the log, for Since.
func (l *LogBuffer) Mark() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.head) + l.dropped + len(l.tail)
}

// Since returns the log after a mark.
func (l *LogBuffer) Since(mark int) string { return l.Tail(mark)() }

// Tail returns a function that returns the log after a mark, and on each later call only what is new.
func (l *LogBuffer) Tail(mark int) func() string {
	return func() string {
		l.mu.Lock()
		defer l.mu.Unlock()
		text := l.since(mark)
		mark = len(l.head) + l.dropped + len(l.tail)
		return text
	}
}

func (l *LogBuffer) since(mark int) string {
	var b strings.Builder
	if mark < len(l.head) {
		b.Write(l.head[mark:])
	}
	at := max(mark-len(l.head), 0)
	if at < l.dropped {
		b.WriteString("\n... part of the log was dropped ...\n")
	}
	b.Write(l.tail[min(max(at-l.dropped, 0), len(l.tail)):])
	return b.String()
}

// Listen returns a function that appends to the log, and closes seen when want first appears in a line. Only one goroutine at a time may
// call that function.
func (l *LogBuffer) Listen(want string, seen chan<- struct{}) func(p []byte) {
	var recent []byte // the last bytes, which may hold the beginning of want
	found := false
	return func(p []byte) {
		l.Append(p)
		if found {
			return
		}
		recent = append(recent, p...)
		if bytes.Contains(recent, []byte(want)) {
			found = true
			close(seen)
		}
		recent = recent[max(0, len(recent)-len(want)):]
	}
}

// LogExcerpt returns the lines of a log that show why a server ended: the message and the top frames of a crash report, or else the
// last lines.
func LogExcerpt(log string) string {
	_, excerpt := crash.Explain(log)
	return excerpt
}

// NewExitError describes an exit. log is the log of that incarnation. A leak is no crash, because it is found after the server has decided to exit.
func NewExitError(node, status, log string) *ExitError {
	report, excerpt := crash.Explain(crash.Announce(log, status))
	e := &ExitError{Node: node, Status: status, Crashed: crash.IsFatal(crash.SignalIn(status)), Log: excerpt}
	if report != nil {
		e.Cause = report.Key()
		e.Crashed = e.Crashed || report.Class != crash.Leak
	}
	return e
}
