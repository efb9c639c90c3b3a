package guard

import (
	"bytes"
	"fmt"
	"sync"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// The fuzzers ask the codec which packets are safe to compare, so a codec that is wrong without failing could suppress the very packets that would
// show its bug. This file therefore checks the codec's laws, which are the promises of its documentation.

// wrongCut returns a bug if frame and rest do not add up to input, or if frame is too short for a packet. A caller could loop on such a result.
func wrongCut(input, frame, rest []byte) *Bug {
	if len(frame)+len(rest) == len(input) && (frame == nil || len(frame) >= bus.PrefixLen) {
		return nil
	}
	return wrong(input, "CutFrame does not divide its input", fmt.Sprintf("%d bytes give a packet of %d and a rest of %d", len(input), len(frame), len(rest)))
}

// wrong records and returns a bug for a documented promise, law, that the codec has broken on an input.
func wrong(input []byte, law, how string) *Bug {
	return record(&Bug{Key: law, Kind: Wrong, Report: law + ": " + how + "\n", Input: input})
}

// encodings has the buffers in which parsed packets are encoded again. That happens to every generated packet, so allocating each time would slow the
// fuzzers down.
var encodings = sync.Pool{New: func() any { return new([]byte) }}

// brokenLaw returns the promise that the codec breaks on an input, and how. Both results are empty if the codec keeps all promises. v is from Check,
// and p and err are from Parse.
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
