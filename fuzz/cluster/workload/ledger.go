package workload

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file keeps track of what clients have added to keys, so that a server's data can be compared with it afterwards. It builds commands and
// reads replies, and leaves connections to its callers.

// Kind is the data type of a key.
type Kind uint8

// The kinds. Kinds is their number.
const (
	List Kind = iota
	Set
	Hash
	SortedSet
	String
	Kinds
)

// Add returns the command that adds a value to a key. Except in lists and strings, values must be increasing decimal numbers.
func (k Kind) Add(key, value string) []string {
	switch k {
	case Set:
		return []string{"SADD", key, value}
	case Hash:
		return []string{"HSET", key, value, value}
	case SortedSet:
		return []string{"ZADD", key, value, value}
	case String:
		return []string{"APPEND", key, value + " "}
	}
	return []string{"RPUSH", key, value}
}

// Read returns the command whose reply [Kind.Values] takes.
func (k Kind) Read(key string) []string {
	switch k {
	case Set:
		return []string{"SMEMBERS", key}
	case Hash:
		return []string{"HKEYS", key}
	case SortedSet:
		return []string{"ZRANGE", key, "0", "-1"}
	case String:
		return []string{"GET", key}
	}
	return []string{"LRANGE", key, "0", "-1"}
}

// Values returns the values of a key in the order in which they were added.
func (k Kind) Values(reply resp.Value) (values []string) {
	if k == String {
		return strings.Fields(string(reply.Str))
	}
	for _, e := range reply.Elems {
		values = append(values, string(e.Str))
	}
	if k == Set || k == Hash {
		slices.SortFunc(values, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	}
	return values
}

// Entry is what one key must hold.
type Entry struct {
	Kind   Kind
	Values []string
}

// Ledger maps keys to the values that a server has acknowledged.
type Ledger map[string]Entry

// Add records an acknowledged write.
func (l Ledger) Add(key string, kind Kind, value string) {
	l[key] = Entry{kind, append(l[key].Values, value)}
}

// tags has the results of [Tag], whose search takes about a millisecond.
var tags sync.Map

// Tag returns a hash tag of a slot, with its braces.
func Tag(s uint16) string {
	tag, found := tags.Load(s)
	for i := 0; !found; i++ {
		if slot.Of([]byte(strconv.Itoa(i))) == s {
			tag, found = "{"+strconv.Itoa(i)+"}", true
			tags.Store(s, tag)
		}
	}
	return tag.(string)
}
