package guard

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// The fuzzers ask the codec which packets are safe to compare, so a codec that is wrong without failing could hold back the very packets that
// would show it. It must therefore keep the promises of its documentation.

// wrongCut returns the fault of a cut that does not divide its input into a packet and the rest, or nil. A caller could loop on such a result.
func wrongCut(input, frame, rest []byte) *Bug {
	if len(frame)+len(rest) == len(input) && (frame == nil || len(frame) >= bus.PrefixLen) {
		return nil
	}
	return wrong(input, "CutFrame does not divide its input", fmt.Sprintf("%d bytes give a packet of %d and a rest of %d", len(input), len(frame), len(rest)))
}

// wrong records a broken law.
func wrong(input []byte, law, how string) *Bug {
	return record(&Bug{Key: law, Kind: Wrong, Report: law + ": " + how + "\n", Input: input})
}

// encodings has the buffers in which packets are encoded again. Every generated packet is, so new memory would slow the fuzzers down.
var encodings = sync.Pool{New: func() any { return new([]byte) }}

// brokenLaw returns the promise that the codec breaks on an input, and how. Both are empty if it keeps them. p and err are from Parse.
func brokenLaw(input []byte, v bus.Verdict, p *bus.Packet, err error) (law, how string) {
	if err != nil {
		if v.Action == bus.Accept {
			return "Check accepts a packet that does not parse", err.Error()
		}
		return "", ""
	}
	buf := encodings.Get().(*[]byte)
	defer encodings.Put(buf)
	again := p.Append((*buf)[:0])
	*buf = again
	if bytes.Equal(again, input) {
		return "", ""
	}
	at := 0
	for at < min(len(again), len(input)) && again[at] == input[at] {
		at++
	}
	return "Parse and Append change a packet", fmt.Sprintf("the first difference is at offset %d", at)
}
