package rdb

import (
	"encoding/binary"
	"math"
	"slices"
	"weak"

	"github.com/slotdiff/slotdiff/node/listpack"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Encoder writes values. The zero Encoder is not usable; use [NewEncoder]. It is not safe for concurrent use.
type Encoder struct {
	// Limits decides the encoding in which Redis would hold, and therefore save, a value.
	Limits store.Limits
	// Compress is rdbcompression.
	Compress bool

	lzf     *compressor
	scratch []byte // memory for compressed strings
	pack    []byte // memory for listpacks and intsets
	// payload is the memory for [Encoder.Dump]. It may be large, so the garbage collector is free to take it.
	payload weak.Pointer[[]byte]
}

// NewEncoder returns an encoder with the default settings of Redis.
func NewEncoder() *Encoder { return &Encoder{Limits: store.DefaultLimits, Compress: true} }

// appendLength mirrors rdb.c:rdbSaveLen.
func appendLength(b []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(b, byte(n))
	case n < 1<<14:
		return append(b, 0x40|byte(n>>8), byte(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, 0x80), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0x81), n)
}

// appendString mirrors rdb.c:rdbSaveRawString.
func (e *Encoder) appendString(b, s []byte) []byte {
	if len(s) <= 11 {
		if n, ok := resp.ParseInt(s); ok {
			switch {
			case n >= math.MinInt8 && n <= math.MaxInt8:
				return append(b, special+encInt8, byte(n))
			case n >= math.MinInt16 && n <= math.MaxInt16:
				return binary.LittleEndian.AppendUint16(append(b, special|encInt16), uint16(n))
			case n >= math.MinInt32 && n <= math.MaxInt32:
				return binary.LittleEndian.AppendUint32(append(b, special|encInt32), uint32(n))
			}
		}
	}
	if packed, ok := e.compress(s); ok {
		b = appendLength(append(b, special|encLZF), uint64(len(packed)))
		return append(appendLength(b, uint64(len(s))), packed...)
	}
	return append(appendLength(b, uint64(len(s))), s...)
}

// compress returns s in LZF, valid until the next call. ok is false if s must be written uncompressed.
func (e *Encoder) compress(s []byte) (packed []byte, ok bool) {
	if !e.Compress || len(s) <= 20 {
		return nil, false
	}
	if e.lzf == nil {
		e.lzf = &compressor{}
	}
	packed, ok = e.lzf.compress(e.scratch[:0], s, len(s)-4)
	e.scratch = reusable(packed)
	return packed, ok
}

// Append appends the type and the value of o. Mirrors rdb.c:rdbSaveObjectType and rdbSaveObject.
func (e *Encoder) Append(b []byte, o *store.Object) []byte {
	kind, body := e.form(o)
	return e.appendBody(append(b, kind), o, kind, body)
}

// form returns the RDB type of o and, for a packed encoding, its bytes, which are valid until the next call.
func (e *Encoder) form(o *store.Object) (kind byte, packed []byte) {
	encoding := o.EncodingName(&e.Limits)
	switch o.Kind {
	case store.String:
		return typeString, nil
	case store.Stream:
		return typeStream4, nil
	case store.List:
		return typeListQuicklist2, nil
	case store.Set:
		switch encoding {
		case "intset":
			return typeSetIntset, e.packInts(o.Dict())
		case "listpack":
			return typeSetListpack, e.packDict(o.Dict(), 1)
		}
		return typeSet, nil
	case store.SortedSet:
		if encoding != "listpack" {
			return typeZSet2, nil
		}
		b := listpack.Reopen(e.pack)
		for m := range o.ZSet().Range(0, o.Len()) {
			b = listpack.AppendScore(listpack.Append(b, []byte(m.Member)), m.Score)
		}
		return typeZSetListpack, e.reuse(listpack.Close(b, 2*o.Len()))
	}
	switch {
	case encoding == "listpackex":
		return typeListpackTTL, e.packDict(o.Dict(), 3)
	case encoding == "hashtable" && o.Dict().Next() != store.Never:
		return typeHashTTL, nil
	case encoding == "hashtable":
		return typeHash, nil
	}
	return typeHashListpack, e.packDict(o.Dict(), 2)
}

// packDict returns a listpack with the first few of these for each field: its name, its value and its expiry time.
func (e *Encoder) packDict(d *store.Dict, columns int) []byte {
	b := listpack.Reopen(e.pack)
	for i := range d.Len() {
		name, value := d.At(i)
		b = listpack.Append(b, []byte(name))
		if columns > 1 {
			b = listpack.Append(b, value)
		}
		if columns > 2 {
			b = listpack.AppendInt(b, d.TimeAt(i))
		}
	}
	return e.reuse(listpack.Close(b, columns*d.Len()))
}

// reuse returns packed, and keeps its memory for the next value.
func (e *Encoder) reuse(packed []byte) []byte {
	e.pack = reusable(packed)
	return packed
}

func (e *Encoder) appendBody(b []byte, o *store.Object, kind byte, packed []byte) []byte {
	switch {
	case kind == typeListpackTTL:
		return e.appendString(binary.LittleEndian.AppendUint64(b, uint64(o.NextField())), packed)
	case kind == typeHashTTL:
		return e.appendTimedHash(b, o.Dict())
	case packed != nil:
		return e.appendString(b, packed)
	case kind == typeString:
		return e.appendString(b, o.Str)
	case kind == typeStream4:
		return e.appendStream(b, o.Stream())
	case kind == typeListQuicklist2:
		return e.appendQuicklist(b, o)
	case kind == typeZSet2:
		b = appendLength(b, uint64(o.ZSet().Len()))
		for member := range o.ZSet().Backward() {
			b = e.appendString(b, []byte(member.Member))
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(member.Score))
		}
		return b
	}
	b = appendLength(b, uint64(o.Dict().Len()))
	o.Dict().All(func(name string, value []byte) {
		b = e.appendString(b, []byte(name))
		if kind == typeHash {
			b = e.appendString(b, value)
		}
	})
	return b
}

// appendQuicklist writes the nodes of a list.
func (e *Encoder) appendQuicklist(b []byte, o *store.Object) []byte {
	nodes := 0
	start := len(b)
	buf := o.Nodes(&e.Limits, e.pack, func(node []byte, plain bool) {
		nodes++
		if plain {
			b = appendLength(b, nodePlain)
		} else {
			b = appendLength(b, nodePacked)
		}
		b = e.appendString(b, node)
	})
	e.pack = reusable(buf)
	return slices.Insert(b, start, appendLength(nil, uint64(nodes))...)
}

// reusable returns a buffer emptied, or nil if it is too large to keep.
func reusable(b []byte) []byte {
	if cap(b) > chunk {
		return nil
	}
	return b[:0]
}

// AppendDump appends the payload that DUMP answers. Mirrors cluster.c:createDumpPayload.
func (e *Encoder) AppendDump(b []byte, o *store.Object) []byte {
	start := len(b)
	b = binary.LittleEndian.AppendUint16(e.Append(b, o), Version)
	return binary.LittleEndian.AppendUint64(b, checksum(0, b[start:]))
}

// Dump returns the payload of [Encoder.AppendDump], which is valid until the next call.
func (e *Encoder) Dump(o *store.Object) []byte {
	b := e.payload.Value()
	if b == nil {
		b = new([]byte)
		e.payload = weak.Make(b)
	}
	*b = e.AppendDump((*b)[:0], o)
	return *b
}

// DumpOK reports whether a payload has a supported version and the right checksum. A checksum of 0 is not verified. Mirrors
// cluster.c:verifyDumpPayload.
func DumpOK(b []byte) bool {
	if !DumpReadable(b) {
		return false
	}
	sum := binary.LittleEndian.Uint64(b[len(b)-8:])
	return sum == 0 || sum == checksum(0, b[:len(b)-8])
}

// DumpReadable reports whether a payload has a version that can be read; its checksum may be wrong.
func DumpReadable(b []byte) bool {
	return len(b) >= 10 && binary.LittleEndian.Uint16(b[len(b)-10:]) <= Version
}

// ParseDump returns the value in a payload that passes DumpOK. Like Redis, it reads on into the version and checksum if the value is too
// short, and ignores anything after the value.
func ParseDump(b []byte) (o *store.Object, err error) {
	defer catch(&err)
	in := fromBytes(b)
	kind := in.byte()
	if o = in.value(kind); o == empty {
		in.fail("a value without elements")
	}
	return o, nil
}
