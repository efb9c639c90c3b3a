package matrix

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// These values stand for the bounds that the server has named when it refused an earlier value.
const lowest, highest = "@min", "@max"

// boundaries are the values that every directive is set to.
var boundaries = []string{
	"0", "1", "-1", "-2", "2147483647", "2147483648", "9223372036854775807", "9223372036854775808", "18446744073709551615",
	"1kb", "yes", "no", "", lowest, highest,
}

// heldDirectives are not set. They are matched by the words of their names, joined by hyphens, so that those of other servers are too.
var heldDirectives = []struct {
	name   *lazyre.Regexp
	reason string
}{
	{
		lazyre.New(`(^|-)(ports?|bind|addr|ips?|ipv[46]|ur[il]s?|rdma|mptcp|unixsocket|replicaof|slaveof)(-|$)|(host|addr|address|endpoint)(e?s)?$`),
		"it makes the server listen or connect elsewhere",
	},
	{lazyre.New(`(^|-)tls(-|$)`), "it depends on how the server was built; --profile tls covers it"},
	{lazyre.New(`^appendonly$|(^|-)(dir|directory|folder|path)(-|$)|(file|dir|path)(name)?$`), "it makes the server write files"},
	{lazyre.New(`^(maxclients|locale-collate|activedefrag)$|^(oom-score|jemalloc)`), "it depends on the machine or the allocator"},
	{lazyre.New(`^watchdog-period$|threads$`), "it starts signals or threads"},
	{lazyre.New(`^(vset|search|ts|bf|cf|json|lua)-[a-z]+-`), "a module provides it"},
}

var hyphens = strings.NewReplacer("_", "-", ".", "-")

// Directive returns the row that sets a directive to each boundary, and reads it back.
func Directive(name string) *Row {
	r := &Row{Name: name, Options: 1, Traits: directive}
	for _, held := range heldDirectives {
		if held.name.MatchString(hyphens.Replace(strings.ToLower(name))) {
			r.Held = held.reason
			return r
		}
	}
	for _, value := range boundaries {
		r.Calls = append(r.Calls, []string{"CONFIG", "SET", name, value})
	}
	return r
}

// texts are values that a file, a line of CLUSTER NODES or a C string cannot hold as they are.
var texts = []string{"x\r\n\xffy", "x\x00y", "x\x01y", "x,y=z", "x y", `x"y\`, strings.Repeat("x", 300)}

// TextDirective is [Directive] with awkward texts in place of the boundaries, for two builds.
func TextDirective(name string) *Row {
	r := Directive(name)
	r.Calls, r.Traits = nil, r.Traits|Live
	for _, text := range texts {
		r.Calls = append(r.Calls, []string{"CONFIG", "SET", name, text})
	}
	return r
}

var bounds = lazyre.New(`between (-?\d+) and (-?\d+)`)

// resolve puts a bound into the call of a directive. earlier are the answers of the cells before it. It reports whether there is a call.
func (c *Cell) resolve(earlier []string) bool {
	which := slices.Index([]string{lowest, highest}, c.Call[len(c.Call)-1])
	if which < 0 || !c.Row.Has(directive) {
		return true
	}
	for _, answer := range earlier {
		if m := bounds.FindStringSubmatch(answer); m != nil {
			c.Call = append(slices.Clone(c.Call[:len(c.Call)-1]), m[1+which])
			return true
		}
	}
	return false
}
