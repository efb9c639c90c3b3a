package cmdgen

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// maxWords limits the numbers in a server's table from which a call is made.
const maxWords = 32

// anyValue is the value for an argument about which nothing is known. It is an integer, is not a valid port, and as a host means 127.0.0.1.
const anyValue = "2130706433"

// specs returns the key specifications that say where keys are. A server without any has the first key, the last and the step of COMMAND.
func (c *Command) specs() []commands.KeySpec {
	specs := slices.Clone(c.KeySpecs)
	if len(specs) == 0 && !slices.Contains(c.Flags, "movablekeys") {
		s := commands.KeySpec{BeginSearch: "index", Index: c.FirstKey, FindKeys: "range", LastKey: c.LastKey, KeyStep: c.KeyStep}
		if s.LastKey >= 0 {
			s.LastKey -= s.Index
		}
		specs = append(specs, s)
	}
	return slices.DeleteFunc(specs, func(s commands.KeySpec) bool {
		if slices.Contains(s.Flags, "not_key") { // a channel or a cursor, which only has a slot
			return true
		}
		begins := s.BeginSearch == "index" && s.Index >= len(c.Words) || s.BeginSearch == "keyword"
		finds := s.FindKeys == "range" || s.FindKeys == "keynum"
		tooLow := s.KeyStep < 1 || min(s.KeyNumIdx, s.FirstKey, s.Index) < 0 || s.LastKey < -maxWords
		tooHigh := max(s.Index, s.StartFrom, s.LastKey, s.KeyStep, s.Limit, s.KeyNumIdx, s.FirstKey) > maxWords
		return !begins || !finds || tooLow || tooHigh
	})
}

// markKeyCounts finds the arguments that count the keys, whatever they are called.
func (c *Command) markKeyCounts() {
	for _, s := range c.specs() {
		countsKeys := s.FindKeys == "keynum" && s.BeginSearch == "index"
		if at := s.Index + s.KeyNumIdx - len(c.Words); countsKeys && at < len(c.args) && c.args[at].kind == kindInteger {
			c.args[at].use = useCount
		}
	}
}

// keysOf returns the indexes of the keys in a call. It mirrors db.c:getKeysUsingKeySpecs.
func (c *Command) keysOf(call []string) (indexes []int) {
	for _, s := range c.specs() {
		first := s.Index
		if s.BeginSearch == "keyword" {
			first = afterKeyword(s, call)
		}
		last := first + s.LastKey
		switch {
		case first < len(c.Words) || first+s.KeyNumIdx >= len(call):
			continue
		case s.FindKeys == "keynum":
			n, _ := strconv.Atoi(call[first+s.KeyNumIdx]) // a count that is not a number means no keys
			first += s.FirstKey
			last = first + (min(n, len(call))-1)*s.KeyStep
		case s.LastKey < 0:
			last = first + (len(call)-first)/max(1, s.Limit) + s.LastKey
		}
		for i := first; i <= last && i < len(call); i += s.KeyStep {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// afterKeyword returns the index that follows the keyword of a specification, or 0. A negative start counts from the end, and the search
// then goes backwards.
func afterKeyword(s commands.KeySpec, call []string) int {
	start, step := max(1, s.StartFrom), 1
	if s.StartFrom < 0 {
		start, step = len(call)+s.StartFrom, -1
	}
	for i := start; i >= 1 && i < len(call); i += step {
		if strings.EqualFold(call[i], s.Keyword) {
			return i + 1
		}
	}
	return 0
}

// agreesWithSpecs reports whether a call that was made from the documentation has keys, and has them where the table says.
func (c *Command) agreesWithSpecs(call []string) bool {
	keys := c.keysOf(call)
	return c.ArityOK(len(call)) && matrix.CountKeys(call) > 0 && (len(keys) > 0 || len(c.specs()) == 0) &&
		!slices.ContainsFunc(keys, func(i int) bool { return call[i] != matrix.Key })
}

// callBySpecs returns a call from the table alone, with two keys where it may have any number. It is nil if the arity is absurd.
func (c *Command) callBySpecs() []string {
	if c.Arity > maxWords || c.Arity < -maxWords {
		return nil
	}
	call := Strings(c.Words)
	grow := func(words int) { call = append(call, slices.Repeat([]string{anyValue}, max(0, words-len(call)))...) }
	for i, s := range c.specs() {
		first := s.Index
		if s.BeginSearch == "keyword" && i > 0 {
			continue // it belongs to an option
		} else if s.BeginSearch == "keyword" {
			grow(s.StartFrom)
			call = append(call, s.Keyword)
			first = len(call)
		}
		switch {
		case s.FindKeys == "keynum":
			grow(first + max(s.KeyNumIdx+1, s.FirstKey+repeats*s.KeyStep))
			call[first+s.KeyNumIdx] = strconv.Itoa(repeats)
		case s.LastKey >= 0:
			grow(first + s.LastKey + 1)
		case c.Arity < 0:
			grow(first + repeats*s.KeyStep*max(1, s.Limit) - s.LastKey - 1)
		}
	}
	grow(max(c.Arity, -c.Arity))
	for _, i := range c.keysOf(call) {
		call[i] = matrix.Key
	}
	return call
}
