package datacmd

import (
	"crypto/sha1"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/node/stream"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// dataDigest is a checksum that is equal on servers with the same data. Mirrors debug.c:computeDatasetDigest.
type dataDigest [sha1.Size]byte

// add folds in data so that order does not matter.
func (d *dataDigest) add(data []byte) {
	for i, b := range sha1.Sum(data) {
		d[i] ^= b
	}
}

// mix folds in data so that order matters.
func (d *dataDigest) mix(data []byte) {
	d.add(data)
	*d = sha1.Sum(d[:])
}

// typeNumbers are Redis's OBJ_* constants.
var typeNumbers = map[store.Kind]uint32{store.String: 0, store.List: 1, store.Set: 2, store.SortedSet: 3, store.Hash: 4, store.Stream: 6}

// mixValue mixes the type, the value and whether it expires. Mirrors debug.c:xorObjectDigest.
func (d *dataDigest) mixValue(o *store.Object) {
	d.mix(binary.BigEndian.AppendUint32(nil, typeNumbers[o.Kind]))
	pair := func(a, b []byte, when int64) {
		var p dataDigest
		p.mix(a)
		p.mix(b)
		if when != 0 {
			p.add([]byte("!!hexpire!!"))
		}
		d.add(p[:])
	}
	switch o.Kind {
	case store.String:
		d.mix(o.Str)
	case store.List:
		for _, it := range o.AllItems() {
			d.mix(it)
		}
	case store.Set:
		o.Dict().All(func(member string, _ []byte) { d.add([]byte(member)) })
	case store.Hash:
		for i := range o.Dict().Len() {
			field, value := o.Dict().At(i)
			pair([]byte(field), value, o.Dict().TimeAt(i))
		}
	case store.SortedSet:
		for _, m := range o.ZSet().All() {
			pair([]byte(m.Member), resp.FormatShort(nil, m.Score), 0)
		}
	case store.Stream:
		for it := o.Stream().Range(stream.ID{}, stream.ID{MS: math.MaxUint64, Seq: math.MaxUint64}, false); it.Next(); {
			d.mix(fmt.Appendf(nil, "%d.%d", it.ID.MS, it.ID.Seq))
			for range it.Fields {
				field, value := it.Pair()
				d.mix(field.Bytes())
				d.mix(value.Bytes())
			}
		}
	}
	if o.Expire() != 0 {
		d.add([]byte("!!expire!!"))
	}
}

// DebugDigest is DEBUG DIGEST: the digest of the whole keyspace.
func (ks *Keyspace) DebugDigest(c *client.Conn) {
	var all dataDigest
	if ks.DB.Len() > 0 {
		all.mix(make([]byte, 4)) // the number of the database
	}
	ks.DB.Each(0, func(o *store.Object) {
		var d dataDigest
		d.mix([]byte(o.Key()))
		d.mixValue(o)
		all.add(d[:])
	})
	c.Status(hex.EncodeToString(all[:]))
}

// DebugDigestValue is DEBUG DIGEST-VALUE: the digest of each key's value, or zeros for a missing key.
func (ks *Keyspace) DebugDigestValue(c *client.Conn) {
	c.Array(len(c.Argv) - 2)
	for _, k := range c.Argv[2:] {
		var d dataDigest
		if o := ks.DB.Peek(k, ks.now()); o != nil {
			d.mixValue(o)
		}
		c.Status(hex.EncodeToString(d[:]))
	}
}
