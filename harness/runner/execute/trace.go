package execute

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// trace collects a side's evidence: a readable transcript, and the traffic for packet tools. It is safe for concurrent use. A nil trace
// discards everything.
type trace struct {
	mu     sync.Mutex
	start  time.Time
	text   bytes.Buffer
	frames []verdict.Frame
	size   int // bytes held in frames
}

// traceLimit bounds the traffic kept for one side of one case, in bytes. The transcript notes when it is exceeded.
const traceLimit = 16 << 20

func newTrace() *trace { return &trace{start: time.Now()} }

// printf adds a line to the transcript, after the time.
func (t *trace) printf(format string, args ...any) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	fmt.Fprintf(&t.text, "%8.3fs %s\n", time.Since(t.start).Seconds(), fmt.Sprintf(format, args...))
}

func (t *trace) step(st *scenario.Step) { t.printf("line %d: %s", st.Line, st.Text()) }

func (t *trace) answer(a *verdict.Answer) {
	for _, l := range a.Raw {
		t.printf("    %s", l)
	}
	if f := a.Fault; f != nil {
		t.printf("    FAULT %s %s: %s", f.Kind, f.Node, f.Detail)
	}
}

// note adds a remark from the harness to the transcript.
func (t *trace) note(text string) { t.printf("harness: %s", text) }

// frame keeps one chunk of traffic.
func (t *trace) frame(src, dst string, bus bool, data []byte) {
	if t == nil || len(data) == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.size+len(data) > traceLimit {
		if t.size <= traceLimit {
			fmt.Fprintf(&t.text, "%8.3fs traffic exceeds %d bytes; the rest is not captured\n", time.Since(t.start).Seconds(), traceLimit)
			t.size = traceLimit + 1
		}
		return
	}
	t.size += len(data)
	t.frames = append(t.frames, verdict.Frame{At: time.Now(), Src: src, Dst: dst, Bus: bus, Data: bytes.Clone(data)})
}

func (t *trace) finish() ([]byte, []verdict.Frame) {
	if t == nil {
		return nil, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return bytes.Clone(t.text.Bytes()), t.frames
}
