package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
)

// Error describes what cannot be read, and at which offset of the input.
type Error struct {
	Offset int64
	Reason string
	Err    error // the read error, if any; io.ErrUnexpectedEOF for truncated input
}

func (e *Error) Error() string { return fmt.Sprintf("offset %d: %s", e.Offset, e.Reason) }
func (e *Error) Unwrap() error { return e.Err }

// input reads the primitives of RDB. It reports bad input by a panic with an *Error, which the package's exported functions recover and
// return.
type input struct {
	from io.Reader
	base int64 // offset of buf[0]
	buf  []byte
	pos  int
	err  error // the error that ended the source
	size int64 // the total length of from; zero if unknown

	sum    uint64
	summed int // the bytes of buf already included in sum
}

const chunk = 64 << 10

// fromBytes reads from b, which must not change meanwhile.
func fromBytes(b []byte) *input { return &input{buf: b, err: io.EOF} }

// catch turns the panic of an input into an error.
func catch(err *error) {
	switch p := recover().(type) {
	case nil:
	case *Error:
		*err = p
	default:
		panic(p)
	}
}

func (in *input) offset() int64 { return in.base + int64(in.pos) }

func (in *input) fail(format string, args ...any) {
	panic(&Error{Offset: in.offset(), Reason: fmt.Sprintf(format, args...)})
}

// end fails because the source has ended.
func (in *input) end() {
	err := in.err
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	panic(&Error{Offset: in.base + int64(len(in.buf)), Reason: err.Error(), Err: err})
}

// more reads at least one byte more, or fails.
func (in *input) more() {
	if in.err != nil {
		in.end()
	}
	in.sum = checksum(in.sum, in.buf[in.summed:in.pos])
	in.base += int64(in.pos)
	left := copy(in.buf, in.buf[in.pos:])
	in.pos, in.summed = 0, 0
	if cap(in.buf) < chunk {
		in.buf = append(make([]byte, 0, chunk), in.buf[:left]...)
	}
	in.buf = in.buf[:left]
	n := 0
	for n == 0 && in.err == nil {
		n, in.err = in.from.Read(in.buf[left:cap(in.buf)])
	}
	in.buf = in.buf[:left+n]
	if n == 0 {
		in.end()
	}
}

func (in *input) byte() byte {
	for in.pos == len(in.buf) {
		in.more()
	}
	c := in.buf[in.pos]
	in.pos++
	return c
}

// fixed reads n bytes, at most 16, valid until the next call.
func (in *input) fixed(n int) []byte {
	for len(in.buf)-in.pos < n {
		in.more()
	}
	b := in.buf[in.pos : in.pos+n]
	in.pos += n
	return b
}

// measure finds the length of the source, if that is possible.
func (in *input) measure() {
	if s, ok := in.from.(io.Seeker); ok {
		if at, err := s.Seek(0, io.SeekCurrent); err == nil {
			if end, err := s.Seek(0, io.SeekEnd); err == nil {
				in.size = end - at
			}
			if _, err := s.Seek(at, io.SeekStart); err != nil {
				in.err = err
			}
		}
	}
}

// long reads n bytes that are known to exist, bypassing the buffer.
func (in *input) long(n int) []byte {
	out := make([]byte, n)
	have := copy(out, in.buf[in.pos:])
	in.pos += have
	in.finish()
	in.base += int64(in.pos)
	in.buf, in.pos, in.summed = in.buf[:0], 0, 0
	for rest := out[have:]; len(rest) > 0; {
		got, err := io.ReadFull(in.from, rest[:min(len(rest), chunk)])
		in.sum = checksum(in.sum, rest[:got])
		in.base += int64(got)
		rest = rest[got:]
		if err != nil {
			in.err = err
			in.end()
		}
	}
	return out
}

// bytes reads n bytes into a new slice. Unless they are known to exist, the slice grows as they arrive.
func (in *input) bytes(n uint64) []byte {
	left := uint64(len(in.buf) - in.pos)
	if in.err != nil && n > left {
		in.end()
	}
	if n > max(left, chunk) && in.size > 0 && n <= uint64(in.size-in.offset()) {
		return in.long(int(n))
	}
	out := make([]byte, 0, min(n, max(chunk, uint64(len(in.buf)-in.pos))))
	for uint64(len(out)) < n {
		for in.pos == len(in.buf) {
			in.more()
		}
		take := min(n-uint64(len(out)), uint64(len(in.buf)-in.pos))
		out = append(out, in.buf[in.pos:in.pos+int(take)]...)
		in.pos += int(take)
	}
	return out
}

// finish is the checksum of all that was read.
func (in *input) finish() uint64 {
	in.sum = checksum(in.sum, in.buf[in.summed:in.pos])
	in.summed = in.pos
	return in.sum
}

// length reads a length, or the kind of a special encoding. Mirrors rdb.c:rdbLoadLenByRef.
func (in *input) length() (n uint64, coded bool) {
	switch c := in.byte(); {
	case c>>6 == 0:
		return uint64(c), false
	case c>>6 == 1:
		return uint64(c&63)<<8 | uint64(in.byte()), false
	case c>>6 == 3:
		return uint64(c & 63), true
	case c == 0x80:
		return uint64(binary.BigEndian.Uint32(in.fixed(4))), false
	case c == 0x81:
		return binary.BigEndian.Uint64(in.fixed(8)), false
	default:
		in.fail("unknown length encoding %#x", c)
		return 0, false
	}
}

// count reads a plain length.
func (in *input) count() uint64 {
	n, coded := in.length()
	if coded {
		in.fail("expected a length, got a special encoding")
	}
	return n
}

// string reads a string into memory of its own. Mirrors rdb.c:rdbGenericLoadStringObject.
func (in *input) string() []byte {
	n, coded := in.length()
	if !coded {
		return in.bytes(n)
	}
	switch n {
	case encInt8:
		return strconv.AppendInt(nil, int64(int8(in.byte())), 10)
	case encInt16:
		return strconv.AppendInt(nil, int64(int16(binary.LittleEndian.Uint16(in.fixed(2)))), 10)
	case encInt32:
		return strconv.AppendInt(nil, int64(int32(binary.LittleEndian.Uint32(in.fixed(4)))), 10)
	case encLZF:
		packed, size := in.count(), in.count()
		b, ok := expand(in.bytes(packed), size)
		if !ok {
			in.fail("invalid LZF compressed string")
		}
		return b
	}
	in.fail("unknown string encoding %d", n)
	return nil
}

// millis reads a time, or another number of 64 bits.
func (in *input) millis() int64 { return int64(binary.LittleEndian.Uint64(in.fixed(8))) }
