package bus

import (
	"bytes"
	"context"
	"crypto/subtle"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/harness/client"
	outcomes "github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/wire/bus"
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

// meet makes the node meet the actors, which complete the handshake and then stay silent.
func (ln *lane) meet(actors []int) error {
	for _, s := range ln.sides {
		var cmds [][]string
		for _, a := range actors {
			cmds = append(cmds, ln.meetCommand(a))
		}
		if _, err := s.pipeline(cmds...); err != nil {
			return err
		}
	}
	for _, a := range actors {
		pong, greet := busgen.Handshake(a)
		for _, s := range ln.sides {
			if err := s.awaitDial(a, 1, dialTime); err != nil {
				return fmt.Errorf("%s: actor %s: %w", s.name, busgen.ActorNames[a], err)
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
				return fmt.Errorf("%s: actor %s: %w", s.name, busgen.ActorNames[a], err)
			}
			c := s.links[l.Index()]
			c.got = 0
			c.forget()
		}
	}
	if ln.gaps.uncounted {
		return nil
	}
	for _, s := range ln.sides {
		var err error
		if s.counted, err = s.received(); err != nil {
			return err
		}
	}
	return nil
}
