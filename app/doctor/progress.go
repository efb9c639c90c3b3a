package doctor

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// heartbeat is the longest time for which a [Progress] is silent.
const heartbeat = 5 * time.Second

// Progress prints the name of each stage when the stage begins. While the stage lasts, it repeats the name at each heartbeat, with what slotdiff is
// waiting for. It is safe for concurrent use.
type Progress struct {
	say   func(line string)
	began time.Time
	waits slowdown.Waits

	mu      sync.Mutex
	timer   *time.Timer
	stage   string
	done    int // the finished steps of the stage
	stopped bool
}

// NewProgress returns a Progress that prints with say until it is stopped.
func NewProgress(say func(line string)) *Progress {
	p := &Progress{say: say, began: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(heartbeat, p.repeat)
	return p
}

// Watching returns a context that tracks the waits made with it, so that the progress lines can name the oldest one.
func (p *Progress) Watching(ctx context.Context) context.Context {
	return slowdown.WithWaits(ctx, &p.waits)
}

// Stage begins a stage.
func (p *Progress) Stage(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stage, p.done = text, 0
	p.say(text)
	p.timer.Reset(heartbeat)
}

// Found prints a result, and stays in the stage.
func (p *Progress) Found(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.say(text)
	p.timer.Reset(heartbeat)
}

func (p *Progress) step() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done++
}

func (p *Progress) repeat() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	line := p.stage
	if p.done > 0 {
		line += fmt.Sprintf(": %d done", p.done)
	}
	if what := p.waits.Oldest(); what != "" {
		line += ", waiting for " + strings.ReplaceAll(what, "\n", ": ")
	}
	p.say(fmt.Sprintf("%s (%v)", line, time.Since(p.began).Round(time.Second)))
	p.timer.Reset(heartbeat)
}

// Stop ends the output.
func (p *Progress) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	p.timer.Stop()
}
