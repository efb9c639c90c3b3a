package counts

import (
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// kind says how far two builds must agree on a number.
type kind int

const (
	count   kind = iota // events, objects or bytes: exactly
	volume              // bytes that include a build's version and its sizes of memory: within an eighth
	measure             // a time, a rate, a size of memory, or turns of the event loop: only in whether it is always zero
	label               // an address, an id, or a trait of the allocator: not at all
)

// kinds are tried in order on the family of a name, with a blank around each of its words.
var kinds = []struct {
	words *lazyre.Regexp
	kind  kind
}{
	{lazyre.New(` (port|ip|id|pid|replid|epoch|serial|ver|version|api) `), label},
	{lazyre.New(` (allocator|fragmentation|rss overhead) `), label},
	{lazyre.New(` (disconnections|exceeded|objects) $`), count},
	{lazyre.New(` (time|uptime|[mun]?secs?|[mun]s|(milli|micro|nano)?seconds|duration|latency|ttl|lag|age|cpu|clock|timestamp) `), measure},
	{lazyre.New(` (mem|memory|rss|cow|sizes?|buf|buffers?|overhead|alloc|allocated|peak|perc|ratio|avg|instantaneous) `), measure},
	{lazyre.New(` (eventloop|reads|writes|thread|threaded|prefetch) `), measure},
	{lazyre.New(` (net (output|repl|cluster)|sync) .*bytes `), volume},
}

var (
	// instance matches what tells the counters of a family apart: a command, an error code or a number.
	instance   = lazyre.New(`^([a-z]+stat|latency_percentiles_usec)_[^.]*|\.\d.*|\d+`)
	separators = strings.NewReplacer("_", " ", "-", " ", ".", " ")
	plain      = lazyre.New(`^[\w.|-]{1,100}$`)
	// classified caches what classify returns, by name. Every node has the same few hundred.
	classified sync.Map
)

type class struct {
	family string
	kind   kind
}

func classify(name string) class {
	if c, ok := classified.Load(name); ok {
		return c.(class)
	}
	if !plain.MatchString(name) {
		return class{kind: label}
	}
	name = strings.Clone(name) // it is a part of a long reply
	c := class{family: instance.ReplaceAllString(name, "$1")}
	for _, k := range kinds {
		if k.words.MatchString(spaced(c.family)) {
			c.kind = k.kind
			break
		}
	}
	classified.Store(name, c)
	return c
}

// spaced returns the words of a name in lower case, with a blank around each.
func spaced(name string) string { return " " + separators.Replace(strings.ToLower(name)) + " " }

func kindOf(name string) kind { return classify(name).kind }

// Family names a counter without the command, error, slot or database that it is kept for: "cmdstat.calls" for "cmdstat_get.calls".
func Family(name string) string { return classify(name).family }

// IsExact reports whether two builds must have the very same value under a name.
func IsExact(name string) bool { return kindOf(name) == count }
