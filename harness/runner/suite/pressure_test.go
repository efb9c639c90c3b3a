package suite

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestPressure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := new(pressure)
		p.note(5*time.Millisecond, 0, pressureTick)
		if got := time.Duration(p.late.Load()); got != 5*time.Millisecond {
			t.Errorf("late by %v", got)
		}
		p.note(time.Second, 0, time.Second)
		p.note(0, 0, pressureTick)
		if got := time.Duration(p.late.Load()); got >= time.Second || got < 900*time.Millisecond {
			t.Errorf("a second of lateness counts for %v a moment later", got)
		}
		for elapsed := pressureTick; elapsed < halfLife; elapsed += pressureTick {
			p.note(0, 0, pressureTick)
		}
		if got := time.Duration(p.late.Load()); got < 499*time.Millisecond || got > 501*time.Millisecond {
			t.Errorf("a second of lateness counts for %v after %v, want half", got, halfLife)
		}
		p.note(time.Second, 0, pressureTick)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		least := 2 * resources.CPUs()
		for range least { // so many run on the most busy machine
			p.begin(t.Context())
		}
		begun := make(chan struct{})
		go func() {
			p.begin(t.Context())
			close(begun)
		}()
		select {
		case <-begun:
			t.Error("a case begins under pressure")
		case <-time.After(5 * pressureTick):
		}
		for range 1000 { // ten quiet seconds
			p.note(0, 0, pressureTick)
		}
		<-begun
		p.note(time.Second, 0, time.Second)
		p.begin(ended) // says nothing of ctx; who began sees it
		if got := p.running.Load(); got != int64(least)+2 {
			t.Errorf("%d run, want %d", got, least+2)
		}
		p.end()
		if got := p.running.Load(); got != int64(least)+1 {
			t.Errorf("%d run after one has ended, want %d", got, least+1)
		}
	})
}

func TestPressureOfManyTasks(t *testing.T) {
	t.Parallel()
	p := pressure{starts: newGate()}
	p.running.Store(fewCases() + 1)
	p.note(0, 2*crowd*runtime.NumCPU(), pressureTick)
	if p.high() {
		t.Error("a moment of many tasks counts for pressure")
	}
	p.note(0, 2*crowd*runtime.NumCPU(), 2*halfLife)
	if !p.high() {
		t.Error("many tasks for a while are no pressure")
	}
	p.note(0, 0, 2*halfLife)
	if p.high() {
		t.Error("many tasks are pressure when they have long ended")
	}
	for range cap(p.starts) {
		p.starts <- struct{}{}
	}
	if !p.high() {
		t.Error("a case begins while its first server would wait for others to start")
	}
}

func TestLoadOfOtherProgramsIsNoPressure(t *testing.T) {
	t.Parallel()
	full := crowd * runtime.NumCPU()
	loops := 2 * full
	p := pressure{starts: newGate()}
	for _, moment := range []struct {
		what  string
		cases int64
		tasks int
		high  bool
	}{
		{"only other programs run", 0, loops, false},
		{"the cases add a few tasks", 20, loops + full/2, false},
		{"the cases add too many", 60, loops + 2*full, true},
		{"the other programs have ended", 60, 1, false},
		{"the cases alone have as many tasks as those programs had", 60, loops, true},
		{"other programs keep the tasks runnable while the cases end", fewCases(), loops, false},
	} {
		p.running.Store(moment.cases)
		p.note(0, moment.tasks, 10*halfLife)
		if p.high() != moment.high {
			t.Errorf("%s: pressure is %v, want %v", moment.what, p.high(), moment.high)
		}
	}
}

func TestRunnableTasks(t *testing.T) {
	t.Parallel()
	if n := runnableTasks(); runtime.GOOS == "linux" && n < 1 {
		t.Errorf("%d tasks run, at least this one does", n)
	}
}

// Go sets GOMAXPROCS to the processor limit of a container.
func TestSizesFollowTheProcessorLimit(t *testing.T) {
	longtest.Slow(t)
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	runtime.GOMAXPROCS(1)
	if cases, starts := DefaultParallel(nil), cap(newGate()); cases != 128 || starts != 2 {
		t.Errorf("%d cases and %d starts at once, want the 128 and 2 of one processor", cases, starts)
	}
}
