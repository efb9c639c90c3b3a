package bus

import (
	"bytes"
	"context"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// prepare gives both sides a node that knows only itself. If one must be restarted, both are, so that their resets leave the same state.
func (ln *lane) prepare(ctx context.Context, fresh bool) error {
	if !ln.gaps.resets() {
		for i, s := range ln.sides {
			if err := s.restart(ctx, fmt.Sprintf("bus%c%d", s.name[0], i)); err != nil {
				return err
			}
		}
		return nil
	}
	fresh, ln.oracleFailed = fresh || ln.oracleFailed || ln.corrupts.Load(), false
	for _, s := range ln.sides {
		fresh = fresh || s.node == nil || client.Ended(s.node) != nil || !ln.clean && s.reset() != nil
	}
	ln.clean = false
	if !fresh {
		return nil
	}
	ln.headerDiff = nil
	began := time.Now()
	for i, s := range ln.sides {
		ln.started++
		if err := s.start(ctx, fmt.Sprintf("bus%c%d", s.name[0], i)); err != nil {
			return err
		}
	}
	for _, s := range ln.sides {
		if !ln.skipsWarmUp {
			if err := s.awaitReady(ctx); err != nil {
				return err
			}
		}
		if err := s.reset(); err != nil {
			return err
		}
	}
	ln.renewAt = time.Now().Add(lifetime * time.Since(began))
	return nil
}

// drifted reports whether the nodes' packet headers now differ in other bits than when the nodes were new. A reset keeps some state that only
// packets show, such as the flag migrate_to, so after one race every later episode would differ, and none would replay.
func (ln *lane) drifted(met []int) bool {
	if len(met) == 0 || !ln.gaps.resets() {
		return false
	}
	headerDiff := make([]byte, bus.HeaderLen)
	for _, s := range ln.sides {
		first := s.links[busgen.Link{Actor: met[0], Which: busgen.In}.Index()] // the node sent its first packet here before any actor answered
		subtle.XORBytes(headerDiff, headerDiff, s.blank(ln.omit.Apply(first.greeting)))
	}
	if ln.headerDiff == nil {
		ln.headerDiff = headerDiff
	}
	return !bytes.Equal(headerDiff, ln.headerDiff)
}

// lifetime is how many times longer the first lane uses its servers than they took to start. The other lanes keep theirs.
const lifetime = 20

// renew makes the next episode start new servers if these are old enough, because a fault may appear on only some starts.
func (ln *lane) renew() {
	if time.Now().After(ln.renewAt) {
		ln.sides[1].stop()
	}
}

// cleanUp resets both nodes after a run. A crash during the reset, or when the links close, is a failure of that run.
func (ln *lane) cleanUp(op int) *failure {
	ln.messages = len(ln.sides[0].sub.messages)
	if !ln.gaps.resets() {
		return nil
	}
	ln.clean = true
	for _, s := range ln.sides {
		if err := s.reset(); err != nil {
			ln.clean = false
			if f := ln.health(op, err.Error()); f != nil {
				return f
			}
			ln.facts.Add(outcomes.AfterReset, 1)
		}
	}
	return nil
}

// meet makes the node meet the actors, which complete the handshake and then stay silent. An error comes with the side that has it.
// The oracle takes each step first, so it has passed the step at which the target fails.
func (ln *lane) meet(actors []int) (*side, error) {
	for _, s := range ln.sides {
		var cmds [][]string
		for _, a := range actors {
			cmds = append(cmds, ln.meetCommand(a))
		}
		replies, err := s.pipeline(cmds...)
		if err != nil {
			return s, err
		}
		if at := slices.IndexFunc(replies, resp.Value.IsError); at >= 0 {
			return s, fmt.Errorf("CLUSTER MEET: %s", resp.Text(replies[at]))
		}
	}
	for _, a := range actors {
		pong, greet := busgen.Handshake(a)
		for _, s := range ln.sides {
			if err := s.awaitDial(a, 1, s.within); err != nil {
				return s, fmt.Errorf("actor %s: %w", busgen.ActorNames[a], err)
			}
			s.queue(&pong)
			s.queue(&greet)
			s.flush()
		}
	}
	for _, a := range actors {
		for _, s := range ln.sides {
			l := busgen.Link{Actor: a, Which: busgen.In}
			if err := s.await(l, 1, false, s.within); err != nil {
				return s, fmt.Errorf("actor %s: %w", busgen.ActorNames[a], err)
			}
			c := s.links[l.Index()]
			c.got = 0
			c.forget()
		}
	}
	if ln.gaps.uncounted {
		return nil, nil
	}
	for _, s := range ln.sides {
		var err error
		if s.counted, err = s.received(); err != nil {
			return s, err
		}
	}
	return nil, nil
}

// errNoHandshake means that a new node of the oracle did not complete the handshake with the actors, so no episode can start.
var errNoHandshake = errors.New("a node does not complete a handshake")

// failedHandshake ends an episode in which a side has not met the actors. A handshake that only the target fails is a difference, and the judge
// decides whether to repeat it. wasReset says that the nodes have run an earlier episode.
func (ln *lane) failedHandshake(ctx context.Context, s *side, err error, wasReset bool) (*failure, error) {
	err = fmt.Errorf("%s: handshake: %w", s.name, err)
	if f := ln.health(0, err.Error()); f != nil {
		return f, nil
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	s.stop() // its state is unknown, so the next episode gets new nodes
	switch {
	case s == ln.sides[1]:
		return &failure{causekey.Divergence, difference{about: "handshake", text: err.Error()}, 0}, nil
	case wasReset: // the oracle has kept some state that the model does not know
		ln.cut = err.Error()
		return nil, nil
	}
	return nil, fmt.Errorf("%w: %w", errNoHandshake, err)
}
