// Package payload takes apart, damages and puts together what DUMP and FUNCTION DUMP return. It does not read the value inside.
package payload

import (
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/internal/rdbsum"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Payload is a serialized value, followed by the RDB version and a checksum of both.
type Payload struct {
	Body    string
	Version uint16
	// Intact is set if the checksum is right.
	Intact bool
}

// Parse reads a quoted string as a payload. ok is false if it is too short to be one.
func Parse(quoted string) (p Payload, ok bool) {
	b, err := resp.Unquote(escapeUTF8(strings.TrimSpace(quoted)))
	if err != nil {
		return p, false
	}
	return Read(b)
}

// Read is [Parse] for the bytes themselves.
func Read(b []byte) (p Payload, ok bool) {
	const versionLen, sumLen = 2, 8
	if len(b) < versionLen+sumLen {
		return p, false
	}
	end := len(b) - sumLen
	version := binary.LittleEndian.Uint16(b[end-versionLen:])
	return Payload{string(b[:end-versionLen]), version, version != 0 && rdbsum.Of(b[:end]) == binary.LittleEndian.Uint64(b[end:])}, true
}

// Sealed returns the body with its version and a valid checksum, as RESTORE takes it.
func (p Payload) Sealed() string {
	b := binary.LittleEndian.AppendUint16([]byte(p.Body), p.Version)
	return string(binary.LittleEndian.AppendUint64(b, rdbsum.Of(b)))
}

// escapeUTF8 escapes the bytes beyond ASCII. A case leaves those of a checksum unescaped where they happen to form a character.
func escapeUTF8(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		if c < utf8.RuneSelf {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	return b.String()
}
