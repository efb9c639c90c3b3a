package suite

import (
	"context"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/internal/resources"
)

// pressure measures how busy the machine is. While it is high no further case begins, because its servers would miss the timing that cases
// test.
type pressure struct {
	late     atomic.Int64 // the recent worst lateness of a timer, in nanoseconds
	runnable atomic.Int64 // the moving average of runnable tasks, times 1000
	others   atomic.Int64 // the part of runnable that other programs account for
	running  atomic.Int64 // cases in progress
	holds    atomic.Int64 // calls of hold that are not released
	turn     Gate         // is held by the case that begins next
	starts   Gate
}

const (
	pressureTick = 10 * time.Millisecond
	// tolerable is a fraction of the shortest delay that cases test, which is half a second.
	tolerable = 100 * time.Millisecond
	// crowd is how many runnable tasks the cases may add for each CPU. This shows overload before timers do, because the kernel favors tasks that sleep
	// a lot, like the one that measures.
	crowd = 12
	// stagger is the time between two cases, in which the first reaches its first start. Without it, all waiting cases would begin at
	// once.
	stagger = time.Millisecond
	// halfLife is the decay of both measurements.
	halfLife = 300 * time.Millisecond
)

// watch measures until ctx ends.
func (p *pressure) watch(ctx context.Context) {
	t := time.NewTimer(pressureTick)
	defer t.Stop()
	for asked := time.Now(); ; asked = time.Now() {
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		}
		took := time.Since(asked)
		p.note(took-pressureTick, runnableTasks(), took)
		t.Reset(pressureTick)
	}
}

// note adds a sample that was taken elapsed after the last one.
func (p *pressure) note(late time.Duration, runnable int, elapsed time.Duration) {
	old := math.Exp2(-float64(elapsed) / float64(halfLife))
	p.late.Store(int64(max(late, time.Duration(float64(p.late.Load())*old))))
	p.runnable.Store(int64(float64(p.runnable.Load())*old + 1000*float64(runnable)*(1-old)))
	p.noteOthers(int64(1000 * runnable))
}

// noteOthers estimates the load of other programs, given the present count of runnable tasks times 1000. Holding cases back does nothing against
// that load. The estimate only rises while few cases run, so that the suite never takes its own load for another program's.
func (p *pressure) noteOthers(runnable int64) {
	estimate := p.others.Load()
	if p.running.Load() <= fewCases() {
		estimate = p.runnable.Load()
	}
	p.others.Store(min(estimate, runnable))
}

// fewCases is how many cases may run however busy the machine is.
func fewCases() int64 { return int64(2 * resources.CPUs()) }

// high reports whether another case would overload the machine, or could not start its first server anyway. The runnable tasks are
// those of the host, so they are measured against all of its processors, whatever the limit of a container.
func (p *pressure) high() bool {
	isLate := time.Duration(p.late.Load()) > tolerable
	isCrowded := p.runnable.Load()-p.others.Load() > int64(1000*crowd*runtime.NumCPU())
	return isLate || isCrowded || p.starts.full()
}

// hasRoom reports whether one more case may begin.
func (p *pressure) hasRoom() bool {
	if p.holds.Load() > 0 {
		return false
	}
	return !p.high() || p.running.Load() < fewCases()
}

// hold keeps further cases from beginning, until release is called for the first time.
func (p *pressure) hold() (release func()) {
	p.holds.Add(1)
	return sync.OnceFunc(func() { p.holds.Add(-1) })
}

// awaitCalm waits until no case is running or the machine has an idle processor, or for the end of ctx.
func (p *pressure) awaitCalm(ctx context.Context) {
	for ctx.Err() == nil && p.running.Load() > 0 && !p.isCalm() {
		sleep(ctx, pressureTick)
	}
}

// isCalm is false if the runnable tasks are not measured.
func (p *pressure) isCalm() bool {
	runnable := p.runnable.Load()
	return 0 < runnable && runnable <= int64(1000*resources.CPUs()) && time.Duration(p.late.Load()) <= tolerable
}

// begin waits until one more case may begin, or for the end of ctx.
func (p *pressure) begin(ctx context.Context) {
	if p.turn.Enter(ctx) == nil {
		defer p.turn.Leave()
	}
	for ctx.Err() == nil && !p.hasRoom() {
		sleep(ctx, pressureTick)
	}
	p.running.Add(1)
	sleep(ctx, stagger)
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

func (p *pressure) end() { p.running.Add(-1) }
