// Package ownbug ends a command that has hit a bug of slotdiff itself. Go would exit with 2, which to a CI job means "inconclusive".
//
// The goroutines that run cases and episodes defer [Recover], which stops the command as an interruption does, so that the command writes its
// results. [Supervise] covers all other goroutines, and the errors of the runtime that nothing can recover. The supervisor then writes the results
// from the records of [Keep].
package ownbug

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync/atomic"
)

// Notice is the message that tells the user that slotdiff itself has a bug.
const Notice = "this is a bug in slotdiff, not in your server; please report it with the stack above. The results so far are kept"

// Panic is a recovered panic. A goroutine may panic with it again, to pass on the stack of another goroutine.
type Panic struct {
	Value any
	Stack string
}

// Error has the form in which Go prints a panic.
func (p *Panic) Error() string { return fmt.Sprintf("panic: %v\n\n%s", p.Value, p.Stack) }

// watcher cancels the command that is running. It is nil in a program that uses slotdiff as a library.
var watcher atomic.Pointer[context.CancelCauseFunc]

// Watch returns a context that ends with the first [Panic] as its cause. A program calls it once.
func Watch(parent context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(parent)
	watcher.Store(&cancel)
	return ctx
}

// first is the first panic. It is stored apart from the context's cause, because an interruption may have ended the context before the panic.
var first atomic.Pointer[Panic]

// First returns the panic that has stopped the command, or nil. Later panics are usually effects of the first.
func First() *Panic { return first.Load() }

// Recover catches a panic, and cancels the context of [Watch] with it. It must be deferred directly, as in "defer ownbug.Recover()". If the program
// has not called Watch, the panic goes on.
func Recover() {
	cancel := watcher.Load()
	if cancel == nil {
		return
	}
	value := recover()
	if value == nil {
		return
	}
	p, passedOn := value.(*Panic)
	if !passedOn {
		p = &Panic{value, string(debug.Stack())}
	}
	first.CompareAndSwap(nil, p)
	(*cancel)(p)
}
