package commands

import (
	"bytes"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/varies"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// outcome is the result of comparing two replies whose bytes differ.
type outcome uint8

const (
	outcomeEqual outcome = iota
	outcomeDiffers
	outcomeNotRun // the target declined to execute the command
)

// clockSlack is the allowed difference between two times that were computed from the same TTL, in the unit of the reply.
const clockSlack = 20_000

// compareReplies compares two replies whose bytes differ. For EXEC, queue holds the commands that it ran.
func compareReplies(c *command, oracle, target []byte, fold [2]folder, queue []*command) outcome {
	if bytes.HasPrefix(target, []byte(cause.NotExecuted)) {
		if cause.BeforeItRan(string(oracle)) {
			return outcomeDiffers
		}
		return outcomeNotRun
	}
	o, _, errO := resp.Parse(oracle)
	t, _, errT := resp.Parse(target)
	if errO != nil || errT != nil {
		return outcomeDiffers
	}
	return compareValues(c, o, t, fold, queue)
}

func compareValues(c *command, o, t resp.Value, fold [2]folder, queue []*command) outcome {
	if c == nil {
		return equal(o.Equal(t))
	}
	if c.Name == "exec" && o.Kind == resp.Array && t.Kind == resp.Array && len(o.Elems) == len(t.Elems) && len(queue) == len(o.Elems) {
		worst := outcomeEqual
		for i := range queue {
			switch {
			case o.Elems[i].Equal(t.Elems[i]):
			case notExecuted(t.Elems[i]):
				worst = outcomeNotRun
			case compareValues(queue[i], o.Elems[i], t.Elems[i], fold, nil) == outcomeDiffers:
				return outcomeDiffers
			}
		}
		return worst
	}
	if c.handling.clock && near(o, t) {
		return outcomeEqual
	}
	if c.handling.order {
		o, t = inOrder(c, o), inOrder(c, t)
		if o.Equal(t) {
			return outcomeEqual
		}
	}
	if c.handling.elapsed {
		o, t = withoutTimes(o), withoutTimes(t)
	}
	kind := c.kind()
	return equal(slices.Equal(canonical(kind, o, fold[oracleSide]), canonical(kind, t, fold[targetSide])))
}

// notExecuted reports whether a reply says that the target does not execute the command.
func notExecuted(v resp.Value) bool {
	return v.IsError() && bytes.HasPrefix(v.Str, []byte(cause.NotExecuted[1:]))
}

func equal(b bool) outcome {
	if b {
		return outcomeEqual
	}
	return outcomeDiffers
}

// canonical returns a reply as lines of text, with ids and ports replaced by names, and with masks applied.
func canonical(kind string, v resp.Value, fold folder) []string {
	text := resp.Text(v)
	if fold != nil {
		text = fold.replace(text)
	}
	lines, _ := mask.Apply(mask.Context{Kind: kind}, strings.Split(strings.TrimSuffix(varies.Hide(kind, text), "\n"), "\n"))
	return lines
}

// near reports whether two times, or two arrays of times, are within clockSlack.
func near(o, t resp.Value) bool {
	if o.Kind != t.Kind || len(o.Elems) != len(t.Elems) {
		return false
	}
	for i := range o.Elems {
		if !near(o.Elems[i], t.Elems[i]) {
			return false
		}
	}
	if o.Kind != resp.Integer {
		return o.Kind == resp.Array || o.Equal(t)
	}
	if o.Int < 0 || t.Int < 0 {
		return o.Int == t.Int
	}
	return max(o.Int, t.Int)-min(o.Int, t.Int) <= clockSlack
}

// inOrder sorts the elements of an unordered reply. Pairs in a flat list stay together.
func inOrder(c *command, v resp.Value) resp.Value {
	if !v.Kind.IsAggregate() {
		return v
	}
	step := 1
	if v.Kind == resp.Map || c.Name == "hgetall" || c.Name == "config|get" {
		step = 2
	}
	if len(v.Elems)%step != 0 {
		return v
	}
	groups := slices.Collect(slices.Chunk(v.Elems, step))
	slices.SortStableFunc(groups, func(a, b []resp.Value) int {
		return strings.Compare(resp.Text(a[0]), resp.Text(b[0]))
	})
	v.Elems = slices.Concat(groups...)
	return v
}
