package rdb

import (
	"encoding/binary"
	"errors"

	"github.com/slotdiff/slotdiff/node/store"
)

// AppendFunctions appends what FUNCTION DUMP answers for these libraries. Mirrors functions.c:createFunctionDumpPayload.
func AppendFunctions(b []byte, libraries [][]byte) []byte {
	return NewEncoder().AppendFunctions(b, libraries)
}

// AppendFunctions is [AppendFunctions] with the settings of an encoder.
func (e *Encoder) AppendFunctions(b []byte, libraries [][]byte) []byte {
	start := len(b)
	for _, l := range libraries {
		b = e.appendString(append(b, opFunction), l)
	}
	b = binary.LittleEndian.AppendUint16(b, Version)
	return binary.LittleEndian.AppendUint64(b, checksum(0, b[start:]))
}

// ErrNoFunction reports, in Redis's wording, that a payload contains something other than libraries.
var ErrNoFunction = errors.New("given type is not a function")

// ParseFunctions reads the libraries of a payload for which [DumpOK] holds.
func ParseFunctions(b []byte) (libraries [][]byte, err error) {
	defer catch(&err)
	in := fromBytes(b[:len(b)-10])
	for in.pos < len(in.buf) {
		if op := in.byte(); op != opFunction {
			return nil, ErrNoFunction
		}
		libraries = append(libraries, in.string())
	}
	return libraries, nil
}

// AppendBareDump is AppendDump without the checksum, for payloads that never leave the process.
func (e *Encoder) AppendBareDump(b []byte, o *store.Object) []byte {
	b = binary.LittleEndian.AppendUint16(e.Append(b, o), Version)
	return append(b, 0, 0, 0, 0, 0, 0, 0, 0)
}
