package payload

import (
	"encoding/binary"
	"math"
)

// types is above the number of every type of value that a server has had so far.
const types = 32

// Damaged returns the payloads that differ from p in one place, each once. They have p's version and a valid checksum, so a server gets
// as far as parsing their values. The first byte becomes each type, so that the parsers of older encodings get a turn too.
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

// replacements returns what takes the place of the byte at an offset.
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
	if b <= maxShortLength { // only a parser knows whether the byte is a length
		out = append(out, longLength(math.MaxInt64), longLength(1<<63+uint64(b)))
	}
	return out
}

// maxShortLength is the largest length that the RDB format writes as one byte.
const maxShortLength = 0x3f

// longLength returns a length in the RDB format's form for 64 bits.
func longLength(n uint64) string { return string(binary.BigEndian.AppendUint64([]byte{0x81}, n)) }
