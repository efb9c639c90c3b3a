// Package fullsync writes and reads what a master sends for a full synchronization, so that a case can act as the master or the replica.
// It knows only strings and function libraries, and does no I/O.
//
//	b := fullsync.Snapshot{Keys: []fullsync.Key{{"k", "v"}}, End: fullsync.Mark}.Bytes()
//	m, n := fullsync.Next(b)     // n is zero until b has a complete message
//	lines := m.Lines(false)      // "snapshot that ends with a mark", `  "k" "v"`
package fullsync

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/rdbsum"
)

// End says how a replica finds the end of a snapshot.
type End string

// With WrongMark, the bytes after the snapshot are not those that its header has announced.
const (
	Length    End = "length"
	Mark      End = "mark"
	WrongMark End = "wrong-mark"
)

// Damage is a reason for a replica to refuse a snapshot. The empty string is none.
type Damage string

// A replica notices BadVersion before the first key, and Truncated after the last.
const (
	BadVersion Damage = "version"
	Truncated  Damage = "truncated"
)

// Key is a key with a string as its value.
type Key struct{ Name, Value string }

// Snapshot is the data of a scripted master.
type Snapshot struct {
	Keys []Key
	// Libraries each have one function, which has the library's name and returns it.
	Libraries []string
	// StreamDB is the database that the stream after the snapshot has selected.
	StreamDB int
	End      End
	Damage   Damage
}

// These are the opcodes of the RDB format.
const (
	opString   = 0
	opSlotInfo = 244
	opLibrary  = 245
	opAux      = 250
	opResize   = 251
	opExpireMs = 252
	opSelect   = 254
	opEOF      = 255
)

// markLen is the length of the mark that ends a snapshot of unknown size.
const markLen = 40

// Bytes returns the snapshot as it is sent, from its header line to its mark.
func (s Snapshot) Bytes() []byte {
	file, mark := s.file(), strings.Repeat("0123456789", markLen/10)
	switch s.End {
	case Mark:
		return fmt.Appendf(nil, "$EOF:%s\r\n%s%[1]s", mark, file)
	case WrongMark:
		return fmt.Appendf(nil, "$EOF:%s\r\n%s%sx", mark, file, mark[:markLen-1])
	}
	return fmt.Appendf(nil, "$%d\r\n%s", len(file), file)
}

// file returns the snapshot in version 10 of the RDB format, the first with libraries.
func (s Snapshot) file() []byte {
	b := []byte("REDIS0010")
	if s.Damage == BadVersion {
		b = []byte("REDIS9999")
	}
	b = appendStrings(append(b, opAux), "repl-stream-db", strconv.Itoa(s.StreamDB))
	for _, name := range s.Libraries {
		code := fmt.Sprintf("#!lua name=%s\nredis.register_function{function_name='%[1]s',callback=function()return'%[1]s'end,flags={'no-writes'}}", name)
		b = appendStrings(append(b, opLibrary), code)
	}
	b = append(b, opSelect, 0)
	for _, k := range s.Keys {
		b = appendStrings(append(b, opString), k.Name, k.Value)
	}
	if s.Damage == Truncated {
		return b
	}
	b = append(b, opEOF)
	return binary.LittleEndian.AppendUint64(b, rdbsum.Of(b))
}

func appendStrings(b []byte, list ...string) []byte {
	for _, s := range list {
		if len(s) < 1<<6 {
			b = append(b, byte(len(s)))
		} else {
			b = binary.BigEndian.AppendUint32(append(b, 0x80), uint32(len(s)))
		}
		b = append(b, s...)
	}
	return b
}
