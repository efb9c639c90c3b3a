package virtual

import (
	"iter"
	"slices"
	"time"
)

// task is a coroutine. Tasks run only inside [World.RunUntil], and one at a time, so they repeat exactly.
type task struct {
	resume func() (struct{}, bool)
	yield  func(struct{}) bool
	// A suspended task waits until done returns true, or until deadline.
	done     func() bool
	deadline time.Time
	ended    bool
}

// Go implements [runenv.Clock]. Once the world has ended, each wait of the task is cut short, and f must return.
func (w *World) Go(f func()) {
	t := &task{deadline: w.now}
	t.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
		t.yield = yield
		defer func() { t.ended = true }()
		f()
	})
	w.tasks = append(w.tasks, t)
}

// suspend pauses the current task until done returns true or limit has passed, and returns done's result. It is what
// [World.RunUntil] does inside a task.
func (w *World) suspend(limit time.Duration, done func() bool) bool {
	t := w.current
	t.done, t.deadline = done, w.now.Add(limit)
	t.yield(struct{}{})
	return done()
}

// runTasks resumes the tasks that can go on, in the order in which they were started.
func (w *World) runTasks() (ran bool) {
	defer func() { w.current = nil }() // also after a panic, so that Close can end the other tasks
	over := w.ctx.Err() != nil
	for i := 0; i < len(w.tasks); i++ { //nolint:intrange // a task may start more
		if t := w.tasks[i]; over || !t.deadline.After(w.now) || t.done() {
			w.current, ran = t, true
			t.resume()
		}
	}
	w.tasks = slices.DeleteFunc(w.tasks, func(t *task) bool { return t.ended })
	return ran
}
