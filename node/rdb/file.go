package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
)

// Head holds the metadata of an RDB file.
type Head struct {
	RedisVersion string // redis-ver
	Created      int64  // ctime, seconds of Unix time
	UsedMemory   int64  // used-mem, bytes
	// ReplID and ReplOffset are the replication position at which the file was made. ReplID is empty if there is none.
	ReplID     string
	ReplOffset int64
	AOFBase    bool // aof-base: it is the base of an append-only file
	// Functions are the libraries of FUNCTION LOAD, as source.
	Functions [][]byte
	// SlotTask is the active atomic slot migration, if any.
	SlotTask string
	// Size is the length of the file in bytes. It is set by Read.
	Size int64
}

// Key is a key of a file.
type Key struct {
	Name   []byte
	Value  *store.Object // nil for an empty collection, which Redis skips
	Expire int64         // ms of Unix time, 0: never
}

// Read reads a file up to the end of its checksum and passes every key to take. verify is rdbchecksum. The error is an [Error], or the
// first one that take returns. Mirrors rdb.c:rdbLoadRio.
func Read(from io.Reader, verify bool, take func(Key) error) (h Head, err error) {
	defer catch(&err)
	in := &input{from: from}
	in.measure()
	magic := string(in.fixed(9))
	version, e := strconv.Atoi(strings.TrimLeft(magic[5:], "0"))
	switch {
	case magic[:5] != "REDIS":
		in.pos = 0
		in.fail("wrong signature: not an RDB file")
	case e != nil || version < 1 || version > Version:
		in.pos = 5
		in.fail("can't handle RDB format version %s", magic[5:])
	}
	expire := int64(0)
	for {
		switch op := in.byte(); op {
		case opExpire:
			expire = int64(int32(binary.LittleEndian.Uint32(in.fixed(4)))) * 1000
		case opExpireMS:
			expire = in.millis()
		case opFreq:
			in.byte()
		case opIdle:
			in.count()
		case opSelectDB:
			if n := in.count(); n != 0 {
				in.fail("keys of database %d: slotnode has only database 0", n)
			}
		case opResizeDB:
			in.count()
			in.count()
		case opSlotInfo:
			in.count()
			in.count()
			in.count()
		case opAux:
			name, value := in.string(), in.string()
			h.learn(string(name), string(value))
		case opFunction:
			h.Functions = append(h.Functions, in.string())
		case opFunctionPreGA:
			in.fail("a function in a pre-release format")
		case opModuleAux:
			in.fail("data of the module %q; slotnode does not support modules", moduleName(in.count()))
		case opKeyMeta:
			in.fail("a key with module metadata; slotnode does not support modules")
		case opEOF:
			in.checkSum(version, verify)
			h.Size = in.offset()
			return h, nil
		default:
			k := Key{Name: in.string(), Expire: expire}
			if k.Value = in.value(op); k.Value == empty {
				k.Value = nil
			}
			if err := take(k); err != nil {
				return h, err
			}
			expire = 0
		}
	}
}

func (in *input) checkSum(version int, verify bool) {
	if version < 5 {
		return
	}
	want := in.finish()
	got := binary.LittleEndian.Uint64(in.fixed(8))
	if verify && got != 0 && got != want {
		in.pos -= 8
		in.fail("wrong checksum: want %016x, got %016x (RDB CRC error)", want, got)
	}
}

func (h *Head) learn(name, value string) {
	n, _ := strconv.ParseInt(value, 10, 64) // 0 for a non-number, as with atoi
	switch strings.ToLower(name) {
	case "redis-ver":
		h.RedisVersion = value
	case "ctime":
		h.Created = n
	case "used-mem":
		h.UsedMemory = n
	case "repl-id":
		if len(value) == 40 {
			h.ReplID = value
		}
	case "repl-offset":
		h.ReplOffset = n
	case "cluster-asm-task":
		h.SlotTask = value
	case "aof-base", "aof-preamble":
		h.AOFBase = n != 0
	}
}

// Writer writes a file. Its methods must be called in the order Start, any number of Slot and Key, End.
type Writer struct {
	*Encoder
	// Checksum is rdbchecksum.
	Checksum bool

	to      io.Writer
	buf     []byte
	sum     uint64
	written int64
	err     error
}

// NewWriter returns a writer with the default settings of Redis.
func NewWriter(to io.Writer) *Writer { return &Writer{Encoder: NewEncoder(), Checksum: true, to: to} }

// Start writes the header, with the expected numbers of keys and of keys with an expiry. Mirrors rdb.c:rdbSaveRio.
func (w *Writer) Start(h Head, keys, expires int) {
	w.buf = fmt.Appendf(w.buf, "REDIS%04d", Version)
	aux := func(name, value string) {
		w.buf = w.appendString(w.appendString(append(w.buf, opAux), []byte(name)), []byte(value))
	}
	number := func(name string, n int64) { aux(name, strconv.FormatInt(n, 10)) }
	aux("redis-ver", h.RedisVersion)
	number("redis-bits", 64)
	number("ctime", h.Created)
	number("used-mem", h.UsedMemory)
	if h.ReplID != "" {
		number("repl-stream-db", 0)
		aux("repl-id", h.ReplID)
		number("repl-offset", h.ReplOffset)
	}
	number("aof-base", int64(b2i(h.AOFBase)))
	aux("cluster-asm-task", h.SlotTask)
	for _, f := range h.Functions {
		w.buf = w.appendString(append(w.buf, opFunction), f)
	}
	if keys > 0 {
		w.buf = append(w.buf, opSelectDB, 0, opResizeDB)
		w.buf = appendLength(appendLength(w.buf, uint64(keys)), uint64(expires))
	}
}

// Slot says that the keys of a slot follow, and how many.
func (w *Writer) Slot(s uint16, keys, expires int) {
	if s >= slot.Count {
		panic("rdb: no such slot")
	}
	w.buf = appendLength(append(w.buf, opSlotInfo), uint64(s))
	w.buf = appendLength(appendLength(w.buf, uint64(keys)), uint64(expires))
}

// Key writes a key. Once writing has failed it does nothing; End returns the error. Mirrors rdb.c:rdbSaveKeyValuePair.
func (w *Writer) Key(name string, o *store.Object, expire int64) {
	if w.err != nil {
		return
	}
	if expire != 0 {
		w.buf = binary.LittleEndian.AppendUint64(append(w.buf, opExpireMS), uint64(expire))
	}
	kind, packed := w.form(o)
	w.buf = w.appendString(append(w.buf, kind), []byte(name))
	if kind == typeString && len(o.Str) > chunk {
		w.long(o.Str)
		return
	}
	w.buf = w.appendBody(w.buf, o, kind, packed)
	if len(w.buf) >= chunk {
		w.flush()
	}
}

// long writes a string without buffering a copy.
func (w *Writer) long(s []byte) {
	packed, ok := w.compress(s)
	if !ok {
		w.buf, packed = appendLength(w.buf, uint64(len(s))), s
	} else {
		w.buf = appendLength(appendLength(append(w.buf, special|encLZF), uint64(len(packed))), uint64(len(s)))
	}
	w.flush()
	for part := range slices.Chunk(packed, 16*chunk) {
		w.put(part)
	}
}

func (w *Writer) put(b []byte) {
	if w.Checksum {
		w.sum = checksum(w.sum, b)
	}
	if w.err == nil {
		var n int
		n, w.err = w.to.Write(b)
		w.written += int64(n)
	}
}

func (w *Writer) flush() {
	w.put(w.buf)
	if w.buf = w.buf[:0]; cap(w.buf) > 16*chunk {
		w.buf = nil
	}
}

// End writes the end and returns how many bytes the file has.
func (w *Writer) End() (size int64, err error) {
	w.buf = append(w.buf, opEOF)
	w.flush()
	w.buf = binary.LittleEndian.AppendUint64(w.buf, w.sum)
	w.flush()
	return w.written, w.err
}

// SetOutput changes the destination. It must be called before anything is written.
func (w *Writer) SetOutput(to io.Writer) { w.to = to }

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}
