package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"syscall"
)

// notes collects what happens in each phase.
type notes struct {
	mu     sync.Mutex
	phase  string
	report Report
	// remaining is how many more calls must finish before progress is closed.
	remaining int
	progress  chan struct{}
}

// enter starts a phase. The channel is closed when 500 calls have finished in it, with or without an error.
func (n *notes) enter(phase string) <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.phase, n.remaining, n.progress = phase, 500, make(chan struct{})
	return n.progress
}

// add notes a call and reports whether it succeeded.
func (n *notes) add(what string, err error) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.remaining--; n.remaining == 0 {
		close(n.progress)
	}
	if err == nil {
		n.report.Done[what]++
		return true
	}
	if what == "pipeline" || what == "transaction" {
		what = "several keys"
	} else if what != "subscription" {
		what = "one key"
	}
	n.report.Errors[fmt.Sprintf("%s: %s: %s", n.phase, what, kind(err))]++
	return false
}

func (n *notes) wrong(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.report.Wrong = append(n.report.Wrong, fmt.Sprintf(format, args...))
}

var (
	addresses = regexp.MustCompile(`\S*127\.0\.0\.1\S*`)
	numbers   = regexp.MustCompile(`\b[0-9a-f]{40}\b|\d+`)
	wrapping  = regexp.MustCompile(`^.* returned (error|from Conn): `) // radix's prefix to a server error
)

// kind returns an error's text without the parts that vary. All ways of losing a connection are one kind, because they depend on timing.
func kind(err error) string {
	text := err.Error()
	var timeout net.Error
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return "timeout"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, net.ErrClosed),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), errors.Is(err, syscall.ECONNREFUSED), text == "closed",
		strings.Contains(text, "connection refused"), strings.Contains(text, "connection reset"), strings.HasSuffix(text, "EOF"):
		return "connection lost"
	}
	return numbers.ReplaceAllString(addresses.ReplaceAllString(wrapping.ReplaceAllString(text, ""), "ADDR"), "N")
}
