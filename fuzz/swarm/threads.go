package swarm

import (
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
)

// wakeThreads has the commands with which a server uses its I/O threads under any load. Valkey has replaced the second by the first.
var wakeThreads = [][]string{
	{"CONFIG", "SET", awakeThreads, "yes"},
	{"CONFIG", "SET", "events-per-io-thread", "0"},
}

// wakeCommandOf returns nil for a server that has no command to wake its I/O threads.
func wakeCommandOf(s *drive.Server) []string {
	for _, command := range wakeThreads {
		if _, listed := s.Directives[command[2]]; listed {
			return command
		}
	}
	return nil
}

func wakesThreads(s trace.Step) bool {
	return slices.ContainsFunc(wakeThreads, func(command []string) bool { return s.Is(command...) })
}

// withWakeCommandOf returns a trace that wakes the I/O threads of a build with its own command. Otherwise a bug in the threads of both builds
// would show on only one, and count as new or as fixed.
func (e *Engine) withWakeCommandOf(build runner, t *trace.Trace) *trace.Trace {
	if !slices.ContainsFunc(t.Steps, wakesThreads) {
		return t
	}
	server := e.opts.Target
	if build == e.reference {
		server = e.opts.Reference
	}
	own, out := wakeCommandOf(server), *t
	out.Steps = slices.Clone(t.Steps)
	for i, s := range out.Steps {
		if own != nil && wakesThreads(s) {
			out.Steps[i].Args = own
		}
	}
	return &out
}
