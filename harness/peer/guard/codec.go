package guard

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Layer is a part of the bus codec. The layers are guarded separately, so an input on which one layer loops may still be given to the other.
type Layer byte

const (
	// Framing finds the end of a packet, and the addresses in it.
	Framing Layer = iota
	// Parsing checks, decodes and prints a packet.
	Parsing
)

// exercise gives an input to each function in this layer of the bus codec that must cope with arbitrary bytes.
func (l Layer) exercise(input []byte) {
	for _, d := range bus.Dialects() {
		if l == Parsing {
			_ = parse(d, input) // parse has already recorded any bug
			d.FrameText(input)
		} else {
			_ = split(d, input)
		}
	}
}

// split runs the framing functions on an input. It returns a bug if their results break a documented promise of the codec (law.go), and otherwise
// nil.
func split(d bus.Dialect, input []byte) *Bug {
	for range bus.Addresses(input) { // only a panic or a loop matters
	}
	_, _, _ = bus.CutAnyFrame(input)
	frame, rest, _ := d.CutFrame(input)
	return wrongCut(input, frame, rest)
}

// parse runs the parsing functions on an input. It returns a bug if their results break a documented promise of the codec (law.go), and otherwise
// nil.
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

// calls lets only one call into the codec run at a time, so that an endless loop traps only one goroutine. Once a layer of the codec has looped, a
// child process tries each input first (screen.go).
var calls struct {
	sync.Mutex
	looped [Parsing + 1]*Bug
	screen screen
}

// Do runs call, which gives one input to this layer of the codec, and returns the bug if it panics or loops; see [Run]. call must be short, and
// must not use this package, whose lock it runs under.
func (l Layer) Do(input []byte, call func()) *Bug {
	return tryLayers(input, l, l, func(Layer) *Bug {
		call()
		return nil
	})
}

// Try gives an input to the functions that frame, check and decode packets. It returns the first bug that they show, or nil.
func Try(d bus.Dialect, input []byte) *Bug {
	return tryLayers(input, Framing, Parsing, func(l Layer) *Bug {
		if l == Framing {
			return split(d, input)
		}
		return parse(d, input)
	})
}

// tryLayers is [Layer.Do] for each layer from first to last. call may return a bug if a result breaks a promise of the codec. tryLayers stops at
// the first bug. All calls share one [Run], because starting its goroutine costs more than the calls do.
func tryLayers(input []byte, first, last Layer, call func(Layer) *Bug) *Bug {
	calls.Lock()
	defer calls.Unlock()
	for l := first; l <= last; l++ {
		if loop := calls.looped[l]; loop != nil && calls.screen.loops(l, input) {
			return loop
		}
	}
	var running atomic.Uint32 // the layer that is running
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

// Check calls [bus.Dialect.Check], and survives a panic or an endless loop in it. The verdict is then to ignore the frame, and names no rule.
func Check(d bus.Dialect, frame []byte) bus.Verdict {
	var v bus.Verdict
	if Parsing.Do(frame, func() { v = d.Check(frame) }) != nil {
		return bus.Verdict{Action: bus.Ignore}
	}
	return v
}

// Parse calls [bus.Dialect.Parse], and returns a panic or an endless loop in it as a [*Bug].
func Parse(d bus.Dialect, frame []byte) (*bus.Packet, error) {
	var p *bus.Packet
	var err error
	if f := Parsing.Do(frame, func() { p, err = d.Parse(frame) }); f != nil {
		return nil, f
	}
	return p, err
}

// Build calls [bus.Build], and returns a panic or an endless loop in it as a [*Bug]. The caller must report or count that bug: there are no bytes
// that a finding could replay.
func Build(header bus.Header, words, lines []string) ([]byte, error) {
	var frame []byte
	var err error
	if f := supervise(func(*Progress) { frame, err = bus.Build(header, words, lines) }); f != nil {
		return nil, f
	}
	return frame, err
}

// FrameText calls [bus.Dialect.FrameText]. If that panics or loops, the text shows the raw bytes.
func FrameText(d bus.Dialect, frame []byte) string {
	var text string
	if f := Parsing.Do(frame, func() { text = d.FrameText(frame) }); f != nil {
		return fmt.Sprintf("BYTES len=%d # %s\n  raw %s\n", len(frame), f, hex.EncodeToString(frame))
	}
	return text
}

// FrameLen calls a function such as [bus.AnyFrameLen], and returns a panic or an endless loop in it as a [*Bug].
func FrameLen(frameLen func([]byte) (int, error), b []byte) (int, error) {
	var n int
	var err error
	if f := Framing.Do(b, func() { n, err = frameLen(b) }); f != nil {
		return 0, f
	}
	return n, err
}

// CutFrame calls a function such as [bus.CutAnyFrame], and returns a panic, an endless loop or an impossible result as a [*Bug].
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

// PeekPrefix is [bus.PeekPrefix], but survives a bug of the codec. That function waits for the network, so only its call of the codec is watched
// for panics and loops.
func PeekPrefix(r *bufio.Reader) ([]byte, error) {
	b, err := r.Peek(bus.PrefixLen)
	if n, invalid := FrameLen(bus.AnyFrameLen, b); err == nil && invalid == nil && n == 0 {
		return r.Peek(bus.Valkey.PrefixLen())
	}
	return b, err
}

// Exercise gives an input to all functions of the codec that must cope with arbitrary bytes. It is for inputs that are sent in any case, so a bug is
// only recorded, not returned.
func Exercise(input []byte) {
	for _, l := range []Layer{Framing, Parsing} {
		_ = l.Do(input, func() { l.exercise(input) })
	}
}
