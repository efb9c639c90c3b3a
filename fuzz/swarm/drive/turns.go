package drive

import (
	"context"
	_ "embed"
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file finds out which servers and which traces can run in virtual time.

// StartsThreads reports whether a directive's value gives a server threads that cannot take turns. I/O threads spin while they wait.
func StartsThreads(name, value string) bool {
	return strings.EqualFold(name, "io-threads") && value != "1" || strings.EqualFold(name, virtual.AllocatorThread) && value != "no"
}

// NeedsRealTime reports whether a trace has TLS, threads that cannot take turns, background load or earlier episodes.
func NeedsRealTime(t *trace.Trace) bool {
	if t.TLS || slices.ContainsFunc(t.Start, func(d [2]string) bool { return StartsThreads(d[0], d[1]) }) {
		return true
	}
	return slices.ContainsFunc(t.Steps, func(s trace.Step) bool {
		if s.Is("CONFIG", "SET") && len(s.Args) > 3 {
			return StartsThreads(s.Args[2], s.Args[3])
		}
		return s.Verb == trace.Load || s.Verb == trace.Reset
	})
}

// TakesTurns reports whether the server has a library to preload.
func (s *Server) TakesTurns() bool { return s.library != "" }

// TakeTurns lets the server run traces in virtual time, with the library that its probe has returned. Otherwise all of them run in real time.
func (s *Server) TakeTurns(library string) { s.library = library }

//go:embed probe.trace
var probeTrace string

// ProbeTrace returns the input of the probe of the clock.
func ProbeTrace() *trace.Trace {
	t, err := trace.Parse("probe.trace", probeTrace)
	if err != nil {
		panic(err)
	}
	return t
}

// Startable returns the server for a probe of the clock that only starts it.
func (s *Server) Startable(ctx context.Context) *virtual.Build {
	return &virtual.Build{Driver: s.Driver, Hook: s.Hook, TurnLimit: s.virtualConfig(ctx, 0, Patience).TurnLimit}
}

// Probeable returns the server for a probe of the clock that also runs [ProbeTrace]. report gets a run that has failed, if the probe asks for that.
func (s *Server) Probeable(ctx context.Context, report func(*Result)) *virtual.Build {
	b := s.Startable(ctx)
	b.Run = func(ctx context.Context, d oracle.Driver, library string) (string, error) {
		probed := *s
		probed.Driver, probed.library = d, library
		res, err := runInWorld(ctx, &probed, nil, ProbeTrace(), Options{Transcribe: true})
		switch {
		case err != nil || res.Complete:
			return res.Transcript.Text(), err
		case res.Violations == nil:
			return "", errors.New("a simple trace ends early there")
		}
		return "", virtual.FailedInput("a simple trace", res.Violations, res.Logs, func() { report(res) })
	}
	return b
}
