package guard

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// Progress lets a long computation tell [Run] that it is advancing, so that it is not taken for an endless loop.
type Progress struct{ input atomic.Pointer[[]byte] }

// Next says that the computation turns to another input, which may be empty. The bytes must not change until the next call.
func (p *Progress) Next(input []byte) { p.input.Store(&input) }

// Run calls work. If shared code panics or loops in work, Run records and returns that bug; otherwise it returns nil. After a loop, work keeps
// running, because Go cannot end a goroutine. So if Run returns a bug, the caller must not use anything that work writes to.
func Run(work func(*Progress)) *Bug {
	if f := supervise(work); f != nil {
		return record(f)
	}
	return nil
}

// supervise is [Run], but it does not record the bug.
func supervise(work func(*Progress)) *Bug {
	var p Progress
	p.Next(nil)
	ended := make(chan *ownbug.Panic, 1)
	go func() {
		defer func() {
			switch value := recover().(type) {
			case nil:
				ended <- nil
			case *ownbug.Panic:
				ended <- value
			default:
				ended <- &ownbug.Panic{Value: value, Stack: string(debug.Stack())}
			}
		}()
		work(&p)
	}()
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for stalled := (stall{}); ; {
		select {
		case panicked := <-ended:
			if panicked == nil {
				return nil
			}
			return blame(panicked, "panic", *p.input.Load())
		case <-ticker.C:
			input := p.input.Load()
			if !stalled.lasts(input) {
				continue
			}
			if id, stack := sampleLoop(); id != "" && p.input.Load() == input {
				abandon(id, stack)
				return blame(&ownbug.Panic{Value: endlessLoop, Stack: stack}, "fatal error", *input)
			}
			stalled = stall{}
		}
	}
}

// endlessLoop is the message of a loop's report.
const endlessLoop = "endless loop"

// blame turns a panic or a loop into a [Bug]. It looks at the innermost function of this module on the stack: if that is not code which slotdiff
// shares with the bundled node, the bug is slotdiff's own, and blame panics.
func blame(p *ownbug.Panic, heading string, input []byte) *Bug {
	text := fmt.Sprintf("%s: %v\n\n%s", heading, p.Value, p.Stack)
	report := crash.Final(text)
	if report == nil || !isShared(innermost(p.Stack)) {
		panic(p)
	}
	f := &Bug{Key: report.Key(), Report: text, Input: input, Stateful: strings.Contains(p.Stack, "\n"+module+"node/")}
	if p.Value == endlessLoop {
		f.Kind, f.Key = Loop, strings.TrimPrefix(f.Key, "panic ")
	}
	return f
}

// module is the path of this module with a slash, also in a fork that has renamed it.
var module = func() string {
	pc, _, _, _ := runtime.Caller(0)
	path, _, _ := strings.Cut(runtime.FuncForPC(pc).Name(), "harness/peer/guard.")
	return path
}()

// innermost returns the innermost function of this module in a stack, as the stack's line without the module's path. After a panic, it ignores the
// deferred calls above the panic.
func innermost(stack string) string {
	if at := strings.LastIndex(stack, "\npanic("); at >= 0 {
		stack = stack[at:]
	}
	for line := range strings.Lines(stack) {
		if function, ours := strings.CutPrefix(line, module); ours {
			return function
		}
	}
	return ""
}

func isShared(function string) bool {
	return strings.HasPrefix(function, "wire/") || strings.HasPrefix(function, "node/") || strings.HasPrefix(function, "slot.")
}
