package cmdgen

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file makes the calls whose count, such as numkeys, does not match the arguments that follow it.

// countMark begins the placeholder that stands for a count, such as numkeys, in a generated call. The name of the count follows it.
const countMark = "\x00count"

var countName = lazyre.New(`^num|(^|[-_])count$`)

// listKeyword is the keyword that is followed by a count and that many values. The command tables of vector sets show no count, only the
// keyword and a single value.
const listKeyword = "VALUES"

// markCounts finds the counts among the arguments of a command or of a block. Only its name distinguishes a count, such as numkeys, from an
// index or a size. path names the enclosing blocks.
func markCounts(args []arg, path string) {
	for i := range args {
		a, rest := &args[i], args[i+1:]
		name := path + "/" + a.name
		hasCountName := a.kind == kindInteger && countName.MatchString(a.name)
		switch {
		case a.use == useCount, hasCountName && beginsWithList(rest), a.kind == kindToken && string(a.token) == listKeyword:
			a.count = name
		case hasCountName && a.token == nil && areChoiceOfWords(rest):
			a.count = name
			for j := range repeats {
				rest[j].counted = true
			}
		}
		markCounts(a.kids, name)
	}
}

func beginsWithList(args []arg) bool {
	return len(args) > 0 && args[0].multiple && args[0].token == nil
}

// areChoiceOfWords reports whether the arguments are several optional keywords, as after METRICS in HOTKEYS START. A single keyword is an
// option, such as WITHSCORES after the size of a reply.
func areChoiceOfWords(args []arg) bool {
	return len(args) >= repeats && !slices.ContainsFunc(args, func(a arg) bool { return a.kind != kindToken || !a.optional })
}

// wrongCounts returns the wrong values to send for a count whose right value is n. A parser may add a position to the count, double it, or
// cut it to 32 bits, so some of the values overflow in those steps, and some turn into n.
func wrongCounts(n int64) (out []string) {
	for _, count := range []int64{
		math.MaxInt32, 0, -1, n - 1, n + 1,
		1 << 30, 1 << 31, 1<<31 + n, math.MinInt32, math.MaxUint32, 1 << 32, 1<<32 + n,
		1 << 62, math.MaxInt64, math.MinInt64, math.MinInt64 + n,
	} {
		out = append(out, strconv.FormatInt(count, 10))
	}
	return append(out, strconv.FormatUint(1<<63, 10))
}

// wrongCountCalls returns calls of a command in which one count, such as numkeys, is wrong. For each count it takes the first call that has
// it, and repeats that call with each wrong value. A command that may name a network address gets no calls, because a wrong count shifts the
// later arguments, so another argument could be taken for the address.
func (c *Command) wrongCountCalls() (out [][]string) {
	if c.MayDial() {
		return nil
	}
	calls, _ := c.documented().callsIn(style{marksCounts: true, onlyComplete: true})
	seen := map[string]bool{}
	for _, marked := range calls {
		valid := slices.Clone(marked)
		var places []int
		for i, word := range marked {
			if !strings.HasPrefix(word, countMark) {
				continue
			}
			valid[i] = strconv.Itoa(repeats)
			if !seen[word] {
				seen[word], places = true, append(places, i)
			}
		}
		for _, i := range places {
			for _, count := range wrongCounts(repeats) {
				out = append(out, slices.Concat(valid[:i], []string{count}, valid[i+1:]))
			}
		}
	}
	return out
}
