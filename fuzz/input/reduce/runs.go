package reduce

import (
	"context"
	"slices"
)

// runs runs variants in the background, and keeps their outcomes. Its maps are keyed by a variant's text. Only one goroutine may use it.
type runs struct {
	shows Shows
	width int // how many may run at once

	running map[string]context.CancelFunc // a canceled run stays until it has ended
	ended   chan ending
	shown   map[string]bool // the outcomes of the complete runs
	started int
}

// ending is how a run has ended. An interrupted run proves nothing.
type ending struct {
	text               string
	shown, interrupted bool
}

func newRuns(shows Shows, width int) *runs {
	return &runs{shows: shows, width: width, running: map[string]context.CancelFunc{}, ended: make(chan ending, width), shown: map[string]bool{}}
}

// isOpen reports whether a variant has no outcome yet.
func (r *runs) isOpen(v variant) bool {
	_, known := r.shown[v.text]
	return !known
}

// hasShown reports whether a complete run of a variant has shown the fault.
func (r *runs) hasShown(v variant) bool { return r.shown[v.text] }

// switchTo cancels the runs that are not wanted, and starts the first of the wanted variants for which there is room.
func (r *runs) switchTo(ctx context.Context, wanted []variant) {
	for text, cancel := range r.running {
		if !slices.ContainsFunc(wanted, func(v variant) bool { return v.text == text }) {
			cancel()
		}
	}
	for _, v := range wanted {
		if r.running[v.text] == nil && len(r.running) < r.width {
			r.start(ctx, v)
		}
	}
}

func (r *runs) start(ctx context.Context, v variant) {
	ctx, r.running[v.text] = context.WithCancel(ctx)
	r.started++
	go func() {
		shown := r.shows(ctx, v.c)
		r.ended <- ending{text: v.text, shown: shown, interrupted: ctx.Err() != nil}
	}()
}

// wait blocks until a run has ended, and notes the outcomes of all that have. There must be a run.
func (r *runs) wait() {
	for more := true; more; more = len(r.ended) > 0 {
		e := <-r.ended
		r.running[e.text]()
		delete(r.running, e.text)
		if !e.interrupted {
			r.shown[e.text] = e.shown
		}
	}
}

// stop cancels all runs, and waits until they have ended.
func (r *runs) stop() {
	for _, cancel := range r.running {
		cancel()
	}
	for len(r.running) > 0 {
		r.wait()
	}
}
