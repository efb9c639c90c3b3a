package stream

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
)

// ID identifies an entry: a time in ms, and a sequence number within that millisecond.
type ID struct{ MS, Seq uint64 }

// MaxID is the largest possible ID.
var MaxID = ID{math.MaxUint64, math.MaxUint64}

// Compare orders IDs.
func (id ID) Compare(other ID) int {
	if c := cmp.Compare(id.MS, other.MS); c != 0 {
		return c
	}
	return cmp.Compare(id.Seq, other.Seq)
}

// Zero reports whether the ID is 0-0, which no entry has.
func (id ID) Zero() bool { return id == ID{} }

// Next returns the ID after id. For MaxID it returns 0-0 and false.
func (id ID) Next() (ID, bool) {
	switch {
	case id == MaxID:
		return ID{}, false
	case id.Seq == math.MaxUint64:
		return ID{id.MS + 1, 0}, true
	}
	return ID{id.MS, id.Seq + 1}, true
}

// Prev returns the ID before id. For 0-0 it returns MaxID and false.
func (id ID) Prev() (ID, bool) {
	switch {
	case id.Zero():
		return MaxID, false
	case id.Seq == 0:
		return ID{id.MS - 1, math.MaxUint64}, true
	}
	return ID{id.MS, id.Seq - 1}, true
}

// Append appends the text of the ID to b.
func (id ID) Append(b []byte) []byte {
	b = append(strconv.AppendUint(b, id.MS, 10), '-')
	return strconv.AppendUint(b, id.Seq, 10)
}

func (id ID) String() string { return string(id.Append(nil)) }

// Bytes returns the saved form of the ID, which sorts bytewise. Mirrors t_stream.c:streamEncodeID.
func (id ID) Bytes() []byte { return id.AppendBytes(nil) }

// AppendBytes appends [ID.Bytes] to b.
func (id ID) AppendBytes(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, id.MS), id.Seq)
}

// ParseID is the inverse of Bytes.
func ParseID(b []byte) ID { return ID{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])} }
