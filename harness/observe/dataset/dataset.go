// Package dataset reads all the data of a node with ordinary commands, in a form that depends on no encoding, and compares two readings.
//
// It leaves out what a correct copy need not have: the values of keys that are about to expire, idle times, and the cached count of a HyperLogLog.
package dataset

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Data has the keys of a node.
type Data map[string]*Key

// Key is what a node says about one key.
type Key struct {
	Type string
	// Volatile is set if the key or one of its fields expires soon, or if the node did not show it. Its parts are then not compared.
	Volatile bool
	Parts    []Part

	// expiries has the expiry times of the key and of its fields, in Unix milliseconds.
	expiries map[expiring]int64
	// readAt is the node's time when the reading began.
	readAt time.Time
	// unreadable is set if the node has listed the key both before and after it said that there is no such key.
	unreadable bool
}

// noType is what TYPE answers for a key that does not exist.
const noType = "none"

// lasts reports whether the node has shown the key, and no timer is about to remove it.
func (k *Key) lasts() bool { return k.Type != noType && !k.Volatile }

func (k *Key) typeText() string {
	if k.unreadable {
		return "listed, but not found"
	}
	return k.Type
}

// Part is one aspect of a key, such as its expiry time. Each consumer group repeats those of a group.
type Part struct{ Aspect, Value string }

// WithPrefix returns the keys whose names begin with a prefix.
func (d Data) WithPrefix(prefix string) Data {
	out := maps.Clone(d)
	maps.DeleteFunc(out, func(name string, _ *Key) bool { return !strings.HasPrefix(name, prefix) })
	return out
}

// Difference is the first place in which two readings differ.
type Difference struct {
	// Aspect names it without any value: "the expiry time of a list".
	Aspect    string
	Key, A, B string
	// Skipped counts the keys that were not compared.
	Skipped int
}

// Text shows both values, from shortly before the first byte that differs. a and b name the readings.
func (d *Difference) Text(a, b string) string {
	const context = 20
	at := 0
	for at+context < min(len(d.A), len(d.B)) && d.A[at:at+context+1] == d.B[at:at+context+1] {
		at++
	}
	return fmt.Sprintf("key %q: %s %.70q, %s %.70q", d.Key, a, d.A[at:], b, d.B[at:])
}

// Compare returns the first difference, in the order of the keys. The expiry times of a key may differ by up to slack, for a copy that was made
// with relative times.
func Compare(a, b Data, slack time.Duration) (d Difference, unequal bool) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		switch x, y := a.get(name), b.get(name); {
		case x.lasts() && y.unreadable, y.lasts() && x.unreadable:
			if !unequal {
				d.Aspect, d.Key, d.A, d.B, unequal = "the set of readable keys", name, x.typeText(), y.typeText(), true
			}
		case x.Volatile || y.Volatile:
			what, found := x.expiresAlone(y, slack)
			if !found {
				d.Skipped++
			} else if !unequal {
				d.Aspect, d.Key, d.A, d.B, unequal = "the "+what.aspect+" of a "+x.Type, name, x.expiryText(what), y.expiryText(what), true
			}
		case unequal:
		case x.Type != y.Type:
			d.Aspect, d.Key, d.A, d.B, unequal = "the set of keys", name, x.Type, y.Type, true
		default:
			// A part that only one build reports is left out. The names of groups and consumers come before their parts.
			xs, ys := x.sharedWith(y), y.sharedWith(x)
			for i := 0; i < min(len(xs), len(ys)) && !unequal; i++ {
				if unequal = !xs[i].matches(ys[i], slack); unequal {
					d.Aspect, d.Key, d.A, d.B = "the "+xs[i].Aspect+" of a "+x.Type, name, xs[i].Value, ys[i].Value
				}
			}
		}
	}
	return d, unequal
}

func (p Part) matches(other Part, slack time.Duration) bool {
	if p == other || p.Aspect != expiryTime {
		return p == other
	}
	at, _ := strconv.ParseInt(p.Value, 10, 64) // both were printed from integers
	later, _ := strconv.ParseInt(other.Value, 10, 64)
	return at > 0 && later > 0 && max(later-at, at-later) <= slack.Milliseconds()
}

func (d Data) get(name string) *Key {
	if k := d[name]; k != nil {
		return k
	}
	return &Key{Type: noType}
}

func (k *Key) sharedWith(other *Key) []Part {
	return slices.DeleteFunc(slices.Clone(k.Parts), func(p Part) bool {
		return !slices.ContainsFunc(other.Parts, func(o Part) bool { return o.Aspect == p.Aspect })
	})
}
