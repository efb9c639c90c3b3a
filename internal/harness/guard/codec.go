package guard

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Layer is a part of the codec. An input on which one layer loops may still be given to the other.
type Layer byte

const (
	// Framing finds the end of a packet, and the addresses in it.
	Framing Layer = iota
	// Parsing checks, decodes and prints a packet.
	Parsing
)

// exercise gives an input to every function of the layer that takes any bytes.
func (l Layer) exercise(input []byte) {
	for _, d := range bus.Dialects() {
		if l == Parsing {
			_ = parse(d, input) // it is recorded
			d.FrameText(input)
		} else {
			_ = split(d, input)
		}
	}
}

// split returns the fault of a broken law, or nil.
func split(d bus.Dialect, input []byte) *Bug {
	for range bus.Addresses(input) { // only a fault matters
	}
	_, _, _ = bus.CutAnyFrame(input)
	frame, rest, _ := d.CutFrame(input)
	return wrongCut(input, frame, rest)
}

// parse returns the fault of a broken law, or nil.
func parse(d bus.Dialect, input []byte) *Bug {
	v := d.Check(input)
	p, err := d.Parse(input)
	if law, how := brokenLaw(input, v, p, err); law != "" {
		return wrong(input, law, how)
	}
	if p == nil {
		return nil
	}
	if ping, ok := p.Body.(*bus.Ping); ok {
		for i := range ping.Exts {
			ping.ExtText(i)
			ping.ExtID(i)
			ping.ExtForgotten(i)
		}
	}
	return nil
}

// calls lets one call run at a time, so that a loop catches only one goroutine before the screen is up.
var calls struct {
	sync.Mutex
	looped [Parsing + 1]*Bug
	screen screen
}

// Do is [Run] for a short call that gives one input to a layer. call must not use this package.
func (l Layer) Do(input []byte, call func()) *Bug {
	return tryLayers(input, l, l, func(Layer) *Bug {
		call()
		return nil
	})
}

// Try gives an input to the functions that frame, check and decode it, and returns their fault, or nil.
func Try(d bus.Dialect, input []byte) *Bug {
	return tryLayers(input, Framing, Parsing, func(l Layer) *Bug {
		if l == Framing {
			return split(d, input)
		}
		return parse(d, input)
	})
}

// tryLayers is [Layer.Do] for each layer from first to last, with a call that may find a broken law. It stops at the first fault. The calls
// share one [Run], whose goroutine costs more than they do.
func tryLayers(input []byte, first, last Layer, call func(Layer) *Bug) *Bug {
	calls.Lock()
	defer calls.Unlock()
	for l := first; l <= last; l++ {
		if loop := calls.looped[l]; loop != nil && calls.screen.loops(l, input) {
			return loop
		}
	}
	var running atomic.Uint32 // the layer
	var broken *Bug
	f := Run(func(p *Progress) {
		p.Next(input)
		for l := first; l <= last && broken == nil; l++ {
			running.Store(uint32(l))
			broken = call(l)
		}
	})
	if f == nil {
		return broken
	}
	if f.Kind == Loop && !f.Stateful {
		calls.looped[running.Load()] = f
	}
	return f
}

// Check is [bus.Dialect.Check]. After a fault, the frame is ignored and no rule is named.
func Check(d bus.Dialect, frame []byte) bus.Verdict {
	var v bus.Verdict
	if Parsing.Do(frame, func() { v = d.Check(frame) }) != nil {
		return bus.Verdict{Action: bus.Ignore}
	}
	return v
}

// Parse is [bus.Dialect.Parse]. Its error may be a [*Bug].
func Parse(d bus.Dialect, frame []byte) (*bus.Packet, error) {
	var p *bus.Packet
	var err error
	if f := Parsing.Do(frame, func() { p, err = d.Parse(frame) }); f != nil {
		return nil, f
	}
	return p, err
}

// Build is [bus.Build]. Its error may be a [*Bug], which the caller must report or count: there are no bytes that a finding could replay.
func Build(header bus.Header, words, lines []string) ([]byte, error) {
	var frame []byte
	var err error
	if f := supervise(func(*Progress) { frame, err = bus.Build(header, words, lines) }); f != nil {
		return nil, f
	}
	return frame, err
}

// FrameText is [bus.Dialect.FrameText]. After a fault, it shows the bytes.
func FrameText(d bus.Dialect, frame []byte) string {
	var text string
	if f := Parsing.Do(frame, func() { text = d.FrameText(frame) }); f != nil {
		return fmt.Sprintf("BYTES len=%d # %s\n  raw %s\n", len(frame), f, hex.EncodeToString(frame))
	}
	return text
}

// FrameLen calls a function such as [bus.AnyFrameLen]. Its error may be a [*Bug].
func FrameLen(frameLen func([]byte) (int, error), b []byte) (int, error) {
	var n int
	var err error
	if f := Framing.Do(b, func() { n, err = frameLen(b) }); f != nil {
		return 0, f
	}
	return n, err
}

// CutFrame calls a function such as [bus.CutAnyFrame]. Its error may be a [*Bug].
func CutFrame(cut func([]byte) (frame, rest []byte, err error), b []byte) (_, _ []byte, _ error) {
	var frame, rest []byte
	var err error
	f := tryLayers(b, Framing, Framing, func(Layer) *Bug {
		frame, rest, err = cut(b)
		return wrongCut(b, frame, rest)
	})
	if f != nil {
		return nil, b, f
	}
	return frame, rest, err
}

// PeekPrefix is [bus.PeekPrefix], which cannot run under the guard as a whole, because it waits.
func PeekPrefix(r *bufio.Reader) ([]byte, error) {
	b, err := r.Peek(bus.PrefixLen)
	if n, invalid := FrameLen(bus.AnyFrameLen, b); err == nil && invalid == nil && n == 0 {
		return r.Peek(bus.Valkey.PrefixLen())
	}
	return b, err
}

// Exercise gives an input to all functions of the codec that take any bytes. It is for inputs that are sent anyway, so it only records a fault.
func Exercise(input []byte) {
	for _, l := range []Layer{Framing, Parsing} {
		_ = l.Do(input, func() { l.exercise(input) })
	}
}
