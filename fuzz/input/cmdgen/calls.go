package cmdgen

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// This file enumerates the calls of a command for the matrix; fill.go draws random ones.

// awkward is a value with a line end, which splits an error that echoes it, a NUL, which ends a C string, and a byte that is not UTF-8.
const awkward = "x\r\n\xff\x00y"

// repeats is how often a repeatable argument is given.
const repeats = 2

// option is one way to give an argument of the top level.
type option struct {
	position int
	words    []string
}

// Calls returns the calls of a command: the plain one and one for each option. These are the complete calls, and complete is their count. Then
// come all pairs of optional arguments in both orders, every truncation of the complete calls, and each of their values replaced by awkward bytes.
func (c *Command) Calls() (calls [][]string, complete int) {
	seen := map[string]bool{}
	add := func(call []string) {
		if text := strings.Join(call, "\x01"); !seen[text] {
			seen[text], calls = true, append(calls, call)
		}
	}
	var options []option
	for i := range c.args {
		for _, words := range c.forms(&c.args[i]) {
			options = append(options, option{i, words})
		}
	}
	add(c.call())
	for _, o := range options {
		add(c.call(o))
	}
	if complete = len(calls); c.style != nil && c.style.onlyComplete {
		return calls, complete
	}
	options = slices.DeleteFunc(options, func(o option) bool { return !c.given(o.position).optional && c.style == nil })
	for i, first := range options {
		for j, second := range options {
			bothOptional := c.given(first.position).optional && c.given(second.position).optional
			if i != j && (bothOptional || first.position < second.position) {
				add(c.call(first, second))
			}
		}
	}
	for _, call := range calls[:complete] {
		for n := len(call) - 1; n >= len(c.Words); n-- {
			add(call[:n])
		}
	}
	if c.style == nil || !c.style.mayDial {
		c.addAwkward(calls[:complete], add)
	}
	return calls, complete
}

// addAwkward adds calls with awkward bytes: after the plain call, in each of its arguments, and in the last value of each option.
func (c *Command) addAwkward(complete [][]string, add func([]string)) {
	plain := complete[0]
	if c.Arity > 0 || c.LastKey >= 0 && matrix.CountKeys(plain) < repeats { // otherwise it may be one more key, in a slot of its own
		add(append(slices.Clone(plain), awkward))
	}
	for n, call := range complete {
		for i := len(c.Words); i < len(call); i++ {
			if n > 0 && (i != len(call)-1 || len(call) < len(plain)+2) {
				continue
			}
			changed := slices.Clone(call)
			if changed[i] = awkward; call[i] == matrix.Key {
				changed[i] = matrix.Key + awkward
			}
			add(changed)
		}
	}
}

// given returns the top-level argument at a position. Keys that follow a count are treated as required, and so are words that follow a marked count.
func (c *Command) given(position int) arg {
	a := c.args[position]
	a.optional = a.optional && (position == 0 || c.args[position-1].use != useCount || a.kind != kindKey)
	if a.counted && c.style.showsCounts() {
		a.optional = false
	}
	return a
}

// call returns a call with some options. They fill their documented positions in the order given, so two options can be swapped.
func (c *Command) call(options ...option) (call []string) {
	call = Strings(c.Words)
	places := make([]int, len(options))
	for i, o := range options {
		places[i] = o.position
	}
	slices.Sort(places)
	for position := range c.args {
		if a := c.given(position); !a.optional && !slices.Contains(places, position) {
			call = append(call, c.forms(&a)[0]...)
		}
		for i, place := range places {
			if place == position {
				call = append(call, options[i].words...)
			}
		}
	}
	return call
}

// forms returns the ways to give an argument. The first has none of its own options, and each of the others has one.
func (c *Command) forms(a *arg) (out [][]string) {
	times := 1
	if a.multiple && a.kind != kindOneOf {
		times = c.style.repeats(a)
	}
	for n := range times {
		for i, words := range c.once(a, n) {
			if n == 0 {
				out = append(out, nil)
			}
			if a.token != nil && (n == 0 || a.repeat) {
				out[i] = append(out[i], strings.Replace(string(a.token), "*", "7-*", 1)) // "*" would make the ID depend on the clock
			}
			out[i] = append(out[i], words...)
		}
	}
	return out
}

// once returns the forms of repetition n of an argument, without its token.
func (c *Command) once(a *arg, n int) (out [][]string) {
	switch a.kind {
	case kindToken:
		if a.count != "" && c.style.showsCounts() { // the next argument is the last of the values
			return [][]string{append([]string{countMark + a.count}, slices.Repeat([]string{"1"}, repeats-1)...)}
		}
		return [][]string{nil}
	case kindOneOf:
		for i := range a.kids {
			out = append(out, c.forms(&a.kids[i])...)
		}
		return out
	case kindBlock:
		block := Command{args: a.kids, Blocks: c.Blocks, Keyed: c.Keyed, style: c.style.inRepetition(n)}
		out = append(out, block.call())
		for i := range a.kids {
			for j, words := range block.forms(&a.kids[i]) {
				if j > 0 || a.kids[i].optional {
					out = append(out, block.call(option{i, words}))
				}
			}
		}
		return out
	}
	for _, value := range c.style.values(c, a, n) {
		out = append(out, []string{value})
	}
	if out != nil {
		return out
	}
	if a.use == useDB {
		return [][]string{{"0"}, {"1"}} // the client's own database, and another
	}
	return [][]string{{c.plainValue(a, n)}}
}

// plainValues are valid, and make no reply depend on the clock. Any other value is 1, which the keys of the matrix have too.
var plainValues = map[use]string{
	useCount: strconv.Itoa(repeats), useDuration: strconv.Itoa(matrix.Duration), useUnixTime: "4102444800", useTimeout: "0.001", useCursor: "0",
	useEncoding: "u8", useProtocol: "3", useScript: "return 1", useDigest: strings.Repeat("0", 40), useHash: "0123456789abcdef",
	useCommand: "GET", usePattern: "nosuch*", useIdle: "0",
}

func (c *Command) plainValue(a *arg, n int) string {
	switch value := plainValues[a.use]; {
	case a.kind == kindKey || a.name == "shardchannel" && c.Keyed:
		return matrix.Key
	case a.use == useDuration && c.Blocks: // XREAD BLOCK
		return "1"
	case a.use == useUnixTime && strings.Contains(a.name, "milliseconds"):
		return value + "000"
	case value != "":
		return value
	}
	return strconv.Itoa(n + 1)
}
