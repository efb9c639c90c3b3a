package rdb

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/slotdiff/slotdiff/node/store"
)

// empty stands for a collection without elements. Old versions of Redis wrote such keys, and Redis skips them.
var empty = &store.Object{}

// value reads a value of a type. Mirrors rdb.c:rdbLoadObject.
func (in *input) value(kind byte) *store.Object {
	switch kind {
	case typeString:
		return &store.Object{Str: in.string()}
	case typeList, typeSet, typeHash:
		return in.plain(kind)
	case typeZSet, typeZSet2:
		return in.sortedSet(kind)
	case typeListQuicklist, typeListQuicklist2:
		return in.quicklist(kind)
	case typeHashZipmap, typeListZiplist, typeSetIntset, typeZSetZiplist, typeHashZiplist, typeHashListpack, typeZSetListpack, typeSetListpack:
		return in.packed(kind)
	case typeStream, typeStream2, typeStream3, typeStream4:
		return in.stream(kind)
	case typeHashTTL, typeHashTTLPreGA:
		return in.timedHash(kind)
	case typeListpackTTL, typeListpackTTLPreGA:
		return in.timedListpack(kind)
	case typeModulePreGA:
		in.fail("a module value in a pre-release format")
	case typeModule2:
		in.fail("a value of the module type %q; slotnode does not support modules", moduleName(in.count()))
	}
	in.fail("unknown value type %d", kind)
	return nil
}

// plain reads a list, set or hash that is saved element by element.
func (in *input) plain(kind byte) *store.Object {
	n := in.count()
	if n == 0 {
		return empty
	}
	var elements [][]byte
	if kind == typeHash {
		if n > math.MaxInt64/2 {
			in.fail("a hash with too many fields (%d)", n)
		}
		n *= 2
	}
	for ; n > 0; n-- {
		elements = append(elements, in.string())
	}
	return in.collection(map[byte]store.Kind{typeList: store.List, typeSet: store.Set, typeHash: store.Hash}[kind], elements)
}

// packedNames are the names of the packed types in Redis's log.
var packedNames = map[byte]string{
	typeHashZipmap: "Zipmap", typeListZiplist: "List ziplist", typeSetIntset: "Intset", typeZSetZiplist: "Zset ziplist",
	typeHashZiplist: "Hash ziplist", typeHashListpack: "Hash listpack", typeZSetListpack: "Zset listpack", typeSetListpack: "Set listpack",
}

// packed reads a small collection, which is one string.
func (in *input) packed(kind byte) *store.Object {
	b := in.string()
	var elements [][]byte
	var wrong string
	switch kind {
	case typeHashZipmap:
		if elements, wrong = zipmap(b); wrong == "" && len(elements) == 0 {
			wrong = "no fields"
		}
	case typeListZiplist, typeZSetZiplist, typeHashZiplist:
		elements, wrong = ziplist(b)
	case typeSetIntset:
		elements, wrong = intset(b)
	default:
		elements, wrong = unpack(b)
	}
	if wrong != "" {
		in.fail("%s integrity check failed: %s", packedNames[kind], wrong)
	}
	switch kind {
	case typeListZiplist:
		return in.collection(store.List, elements).AsQuicklist()
	case typeSetIntset:
		return in.collection(store.Set, elements)
	case typeSetListpack:
		return in.collection(store.Set, elements).AsListpack()
	case typeZSetZiplist, typeZSetListpack:
		return in.collection(store.SortedSet, elements).AsListpack()
	case typeHashZipmap:
		return in.collection(store.Hash, elements)
	}
	return in.collection(store.Hash, elements).AsListpack()
}

// collection builds a value from its elements, copying those that it keeps.
func (in *input) collection(kind store.Kind, elements [][]byte) *store.Object {
	if len(elements) == 0 {
		return empty
	}
	if (kind == store.Hash || kind == store.SortedSet) && len(elements)%2 != 0 {
		in.fail("integrity check failed: an odd number of elements in a %s", kind)
	}
	switch kind {
	case store.List:
		return store.NewItems(elements)
	case store.Set:
		d := store.NewDict(kind)
		for _, m := range elements {
			if !d.Set(m, nil) {
				in.fail("duplicate set members")
			}
		}
		return d.Object()
	case store.Hash:
		d := store.NewDict(kind)
		for i := 0; i < len(elements); i += 2 {
			if !d.Set(elements[i], elements[i+1]) {
				in.fail("Hash integrity check failed: duplicate hash fields")
			}
		}
		return d.Object()
	}
	z := store.NewLarge() // which keeps a score of -0
	for i := 0; i < len(elements); i += 2 {
		score, err := strconv.ParseFloat(string(elements[i+1]), 64)
		if err != nil {
			in.fail("a score that is not a number")
		}
		in.score(z, elements[i], score)
	}
	return z.Object()
}

func (in *input) score(z *store.ZSet, member []byte, score float64) {
	if _, twice := z.Score(member); twice || math.IsNaN(score) {
		in.fail("a sorted set with a duplicate member or a score that is not a number")
	}
	z.Set(member, score)
}

func (in *input) sortedSet(kind byte) *store.Object {
	n := in.count()
	if n == 0 {
		return empty
	}
	z := store.NewLarge() // keeps a score of -0
	for ; n > 0; n-- {
		member := in.string()
		if kind == typeZSet2 {
			in.score(z, member, math.Float64frombits(binary.LittleEndian.Uint64(in.fixed(8))))
		} else {
			in.score(z, member, in.decimal())
		}
	}
	return z.Undecided().Object()
}

// decimal reads a score of RDB before version 8. Mirrors rdb.c:rdbLoadDoubleValue.
func (in *input) decimal() float64 {
	switch n := in.byte(); n {
	case 255:
		return math.Inf(-1)
	case 254:
		return math.Inf(1)
	case 253:
		return math.NaN()
	default:
		f, err := strconv.ParseFloat(string(in.bytes(uint64(n))), 64)
		if err != nil {
			in.fail("a score that is not a number")
		}
		return f
	}
}

func (in *input) quicklist(kind byte) *store.Object {
	var items [][]byte
	nodes, plain := 0, false
	for n := in.count(); n > 0; n-- {
		container := uint64(nodePacked)
		if kind == typeListQuicklist2 {
			if container = in.count(); container != nodePlain && container != nodePacked {
				in.fail("a quicklist with a node of kind %d", container)
			}
		}
		b := in.string()
		if len(b) == 0 {
			in.fail("Quicklist integrity check failed: an empty node")
		}
		if container == nodePlain {
			items, plain = append(items, b), true
			continue
		}
		parse := unpack
		if kind == typeListQuicklist {
			parse = ziplist
		}
		elements, wrong := parse(b)
		if wrong != "" {
			in.fail("Quicklist integrity check failed: %s", wrong)
		}
		items = append(items, elements...)
		nodes += min(len(elements), 1)
	}
	if nodes > 1 || plain {
		return in.collection(store.List, items).AsQuicklist()
	}
	return in.collection(store.List, items)
}

// moduleName decodes a module id: nine 6-bit characters above a 10-bit version. Mirrors module.c:moduleTypeNameByID.
func moduleName(id uint64) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	var name [9]byte
	for i := range name {
		name[i] = letters[id>>(64-6*(i+1))&63]
	}
	return string(name[:])
}
