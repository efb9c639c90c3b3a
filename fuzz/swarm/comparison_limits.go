package swarm

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
)

// This file lets the seed of a rerun move the limits on the memory of clients. A harmless change can make a client, or a reply such as INFO, a few
// bytes larger, which decides whether a client near its limit is closed. A preload library cannot vary those sizes.

// A seed raises a limit by less than these amounts.
const (
	// clientsRoom is twice the least maxmemory-clients that Redis enforces.
	clientsRoom = 256 << 10
	// outputRoom is two blocks of a client's output buffer, which grows by whole blocks.
	outputRoom = 32 << 10
)

// reseeded returns the trace with another seed, and with its limits raised by a random amount or lifted.
func (c *comparison) reseeded(by int) *trace.Trace {
	t := c.trace.InVirtualTime(c.trace.Seed + uint64(by))
	steps, drawn := slices.Clone(t.Steps), rand.New(rand.NewPCG(t.Seed, 0)).Int64N(clientsRoom)
	for i, s := range steps {
		steps[i] = withLimits(s, func(limit, room int64) int64 {
			if c.unlimited {
				return 0
			}
			return limit + drawn%room
		})
	}
	return t.With(steps)
}

// withLimits returns a step in which move has changed each limit that clients can reach. Any other step stays as it is.
func withLimits(s trace.Step, move func(limit, room int64) int64) trace.Step {
	if len(s.Args) != 4 {
		return s
	}
	words := strings.Split(s.Args[3], " ")
	moveAt := func(i int, room int64) {
		if limit, err := strconv.ParseInt(words[i], 10, 32); err == nil && limit > 0 {
			words[i] = strconv.FormatInt(move(limit, room), 10)
		}
	}
	switch {
	case s.Is("CONFIG", "SET", "maxmemory-clients"):
		moveAt(0, clientsRoom)
	case s.Is("CONFIG", "SET", "client-output-buffer-limit"):
		for i := 0; i+3 < len(words); i += 4 { // a class, its hard and soft limits, and seconds
			moveAt(i+1, outputRoom)
			moveAt(i+2, outputRoom)
		}
	default:
		return s
	}
	s.Args = append(s.Args[:3:3], strings.Join(words, " "))
	return s
}

func (c *comparison) WithoutLimits() answers.Input {
	other := *c
	other.unlimited = true
	return &other
}
