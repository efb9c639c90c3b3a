package crash

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
)

// Watched is implemented by the nodes of drivers that can read a running server's output.
type Watched interface {
	// NextReport is [Watcher.Next] for the server's current process.
	NextReport() *Report
}

// Survived returns a report that a node's server has logged without ending, such as UBSan's or that of a panicked Rust thread.
// Each process returns each identity once. It is nil if there is none, if the server has ended, or if its output cannot be read.
func Survived(node any) *Report {
	if w, ok := node.(Watched); ok {
		return w.NextReport()
	}
	return nil
}

// Watcher finds reports in the output of one running process. It is safe for concurrent use.
type Watcher struct {
	server *clock.Meter
	more   func() string
	ended  <-chan struct{}

	mu      sync.Mutex
	partial string // the last line, until it is complete
	seen    map[string]bool
	queue   []*Report
}

// NewWatcher returns a watcher for a process. more returns what it has printed since the previous call.
func NewWatcher(server *clock.Meter, more func() string, ended <-chan struct{}) *Watcher {
	return &Watcher{server: server, more: more, ended: ended, seen: map[string]bool{}}
}

const (
	// quiet is how long a report must stay the same to count as complete.
	quiet = 200 * time.Millisecond
	// patience bounds the wait for the rest of a report, and for the end of a process that has logged a fatal one.
	patience = 3 * time.Second
)

// Next returns the oldest report that it has not returned yet, or nil. It waits only if there is a new one, until that is complete.
func (w *Watcher) Next() *Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	text, before := w.partial, ""
	var reports []*Report
	for deadline := w.server.In(patience); ; {
		text += w.more()
		complete := strings.LastIndexByte(text, '\n') + 1
		if w.partial = text[complete:]; len(w.partial) > maxLine {
			w.partial = ""
		}
		if complete == 0 {
			break
		}
		reports = slices.DeleteFunc(All(text[:complete]), func(r *Report) bool { return w.seen[r.Identity()] })
		now, pending := "", false
		for _, r := range reports {
			now += r.Excerpt()
			pending = pending || r.unfinished || r.Class == Fatal && !r.doubtful
		}
		if now == before && !pending || deadline.Passed() {
			break
		}
		before = now
		select {
		case <-w.ended:
			return nil
		case <-time.After(quiet):
		}
	}
	for _, r := range reports {
		if id := r.Identity(); id != "" && !w.seen[id] && !r.doubtful {
			w.seen[id] = true
			w.queue = append(w.queue, r)
		}
	}
	if len(w.queue) == 0 {
		return nil
	}
	r := w.queue[0]
	w.queue = w.queue[1:]
	return r
}

// maxLine bounds the memory for output that has no line ends.
const maxLine = 64 << 10
