package payload

import (
	"encoding/binary"
	"math"
)

// types is greater than the RDB type number of every kind of value that a server has had so far.
const types = 32

// Damaged returns the distinct payloads that differ from p in one place. They have p's version and a valid checksum, so that a server gets as far as
// parsing the value. The first byte, which is the RDB type, takes every type number, so that the parsers of older encodings are tested too.
func (p Payload) Damaged() (out []Payload) {
	seen := map[string]bool{p.Body: true}
	for at := range len(p.Body) {
		for _, replacement := range replacements(at, p.Body[at]) {
			if body := p.Body[:at] + replacement + p.Body[at+1:]; !seen[body] {
				seen[body], out = true, append(out, Payload{Body: body, Version: p.Version, Intact: true})
			}
		}
	}
	return out
}

// replacements returns the byte strings that Damaged puts in the place of byte b at offset at.
func replacements(at int, b byte) (out []string) {
	if at == 0 {
		for t := range byte(types) {
			out = append(out, string([]byte{t}))
		}
		return out
	}
	for _, other := range []byte{b + 1, b - 1, 0, 0x7f, 0xff} {
		out = append(out, string([]byte{other}))
	}
	if b <= maxShortLength { // the byte may be a length; only a parser could tell
		out = append(out, longLength(math.MaxInt64), longLength(1<<63+uint64(b)))
	}
	return out
}

// maxShortLength is the largest length that the RDB format writes as one byte.
const maxShortLength = 0x3f

// longLength returns a length in the RDB format's form for 64 bits.
func longLength(n uint64) string { return string(binary.BigEndian.AppendUint64([]byte{0x81}, n)) }
