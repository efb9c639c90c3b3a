package guard

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// One input normally takes microseconds. A call counts as an endless loop once it has lasted both loopTicks ticks and loopTime of this process's
// processor time. A busy or paused machine delays both measures, and so is not mistaken for a loop.
const (
	tick      = 100 * time.Millisecond
	loopTicks = 20
	loopTime  = 2 * time.Second
)

// stall measures how long a computation has stayed with one input.
type stall struct {
	input *[]byte
	ticks int
	since time.Duration // the processor time at the first tick
}

// lasts is called at each tick, and reports whether the computation has stayed with the same input for so long that it counts as an endless loop.
func (s *stall) lasts(input *[]byte) bool {
	if input != s.input {
		*s = stall{input: input, since: processorTime()}
	}
	s.ticks++
	return s.ticks > loopTicks && processorTime()-s.since >= loopTime
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it cannot fail with RUSAGE_SELF
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// abandoned has the ids of the goroutines that loop. Each keeps a processor busy until slotdiff exits.
var abandoned struct {
	sync.Mutex
	ids []string
}

// maxAbandoned is the number of looping goroutines at which slotdiff gives up, because they occupy the machine. Only the node's core can loop so
// often: after the codec's first loop, a child process catches its further loops (screen.go).
const maxAbandoned = 16

// stackSamples is how often the stack of a looping goroutine is read. The innermost frame that all samples share is the function that contains the
// loop.
const stackSamples = 12

// sampleLoop returns the id and the stack of the goroutine that [supervise] has started for the caller. The id is empty if that goroutine has ended
// or is only waiting.
func sampleLoop() (id, stack string) {
	abandoned.Lock()
	defer abandoned.Unlock()
	var shared []string // the frames that all samples share, outermost first
	for i := range stackSamples {
		var frames []string
		if id, frames = runningChild(); id == "" {
			return "", ""
		}
		if i == 0 {
			shared = frames
		}
		n := 0
		for n < min(len(shared), len(frames)) && functionOf(shared[n]) == functionOf(frames[n]) {
			n++
		}
		shared = shared[:n]
		<-time.After(time.Millisecond) // the loop moves on meanwhile
	}
	slices.Reverse(shared)
	return id, fmt.Sprintf("goroutine %s [running]:\n%s", id, strings.Join(shared, ""))
}

// abandon gives up on a goroutine that loops.
func abandon(id, stack string) {
	abandoned.Lock()
	defer abandoned.Unlock()
	if abandoned.ids = append(abandoned.ids, id); len(abandoned.ids) >= maxAbandoned {
		panic(&ownbug.Panic{Value: fmt.Sprintf("%d endless loops, which cannot be ended", maxAbandoned), Stack: stack})
	}
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1) // otherwise other goroutines would queue behind the loop
}

// runningChild returns the id and the frames, outermost first, of the goroutine that the caller has started in [supervise]. A frame has two lines.
// The id is empty unless that goroutine is running. The caller must hold the lock of abandoned.
func runningChild() (id string, frames []string) {
	stacks := strings.Split(allStacks(), "\n\n")
	createdBy := fmt.Sprintf("\ncreated by %sharness/peer/guard.supervise in goroutine %s\n", module, strings.Fields(stacks[0])[1])
	for _, stack := range stacks[1:] {
		calls, _, isChild := strings.Cut(stack, createdBy)
		lines := strings.Split(calls, "\n")
		if !isChild || !strings.Contains(lines[0], "[runn") { // running or runnable
			continue
		}
		if id = strings.Fields(lines[0])[1]; slices.Contains(abandoned.ids, id) {
			continue
		}
		for pair := range slices.Chunk(lines[1:], 2) {
			frames = append(frames, strings.Join(pair, "\n")+"\n")
		}
		slices.Reverse(frames)
		return id, frames
	}
	return "", nil
}

// allStacks returns the stacks of all goroutines, the caller's first.
func allStacks() string {
	for size := 1 << 20; ; size *= 2 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size {
			return string(buf[:n])
		}
	}
}

// functionOf returns a frame without its arguments and its position.
func functionOf(frame string) string {
	call, _, _ := strings.Cut(frame, "\n")
	return call[:max(0, strings.LastIndexByte(call, '('))]
}
