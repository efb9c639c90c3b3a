package cmdgen

import "strings"

// use selects the values of an argument, by its type and name in COMMAND DOCS.
type use uint8

const (
	useWord     use = iota // a value, member or field
	useCount               // the number of repetitions of the next argument
	useIndex               // an index into a list, string or sorted set, or a small count
	useBig                 // an increment or the like: any 64-bit number, or an invalid one
	useBit                 // 0 or 1
	useBits                // a bit offset: small, so that no string grows large
	useDuration            // a TTL: longer than any episode, or invalid
	useUnixTime            // a Unix time: far ahead or long past
	useTimeout             // of a blocking command: a few milliseconds
	useCursor              // where a scan starts: 0
	useSlot                // a hash slot
	useScore               // a double
	useBound               // a bound of a range of scores or members
	useEncoding            // of BITFIELD
	useProtocol            // 2 or 3
	useScript
	useFunction
	useDigest // of a script
	useNode   // a node's id
	usePattern
	useCommand // a command's name
	useDB
	useHash // of a value, as DIGEST returns it
	useStreamID
	useMember // a name of a group, a consumer or a producer
	useIdle   // an idle time: zero, or longer than any episode
	uses
)

var useByName = map[string]use{
	"numkeys": useCount, "numfields": useCount, "numids": useCount, "numlocal": useIndex, "numreplicas": useIndex,
	"value": useWord, "increment": useBig, "decrement": useBig, "bit": useBit, "offset": useBits,
	"seconds": useDuration, "milliseconds": useDuration, "ttl": useDuration, "ms": useDuration, "timeout": useTimeout,
	"cursor": useCursor, "slot": useSlot, "start-slot": useSlot, "end-slot": useSlot, "startslot": useSlot, "endslot": useSlot,
	"min": useBound, "max": useBound, "encoding": useEncoding, "protover": useProtocol,
	"script": useScript, "function": useFunction, "sha1": useDigest, "node-id": useNode,
	"importing": useNode, "migrating": useNode, "node": useNode, "command": useCommand, "command-name": useCommand,
	"destination-db": useDB, "db": useDB, "ifdeq-digest": useHash, "ifdne-digest": useHash, "index1": useDB,
	"index2": useDB, "weight": useScore,
}

// expiryArguments describes the number after each option that sets an expiry, as Redis does for SET. A new command may give it any name. With the
// values of another number, keys would expire at random moments during later calls.
var expiryArguments = map[string]struct {
	name string
	kind kind
}{
	"EX": {"seconds", kindInteger}, "EXAT": {"unix-time-seconds", kindUnixTime},
	"PX": {"milliseconds", kindInteger}, "PXAT": {"unix-time-milliseconds", kindUnixTime},
}

func useOf(k kind, name, group string) use {
	if u, ok := streamUses[name]; ok && group == "stream" {
		return u
	}
	switch k {
	case kindUnixTime:
		return useUnixTime
	case kindPattern:
		return usePattern
	case kindDouble:
		if name == "timeout" {
			return useTimeout
		}
		if name == "min" || name == "max" {
			return useBound
		}
		return useScore
	case kindInteger:
		if name == "value" {
			return useBig
		}
		if u, ok := useByName[name]; ok {
			return u
		}
		return useIndex
	case kindString:
		if name == "start" || name == "stop" || name == "end" {
			return useBound
		}
		if u, ok := useByName[name]; ok {
			return u
		}
	}
	return useWord
}

// Family is the type of value that a key usually holds, so that most commands get keys of their own type.
type Family uint8

// The families of keys.
const (
	FamString Family = iota
	FamHash
	FamList
	FamSet
	FamZset
	FamStream
	FamAny
	families = FamAny
)

func (f Family) String() string { return [...]string{"s", "h", "l", "e", "z", "x", "a"}[f] }

// groupFamilies maps the groups of COMMAND DOCS to the type of key that their commands work on.
var groupFamilies = map[string]Family{
	"string": FamString, "bitmap": FamString, "hyperloglog": FamString, "hash": FamHash, "list": FamList, "set": FamSet,
	"sorted-set": FamZset, "geo": FamZset, "stream": FamStream,
}

func familyOf(name, group string) Family {
	if f, ok := groupFamilies[group]; ok {
		return f
	}
	if strings.HasPrefix(name, "sort") {
		return FamList
	}
	return FamAny
}
