package history

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

// searchTime bounds the search for one key's order.
const searchTime = 2 * time.Second

// state is a counter or a list.
type state struct {
	n    int64
	list []string
}

// model takes an *Op as input and ignores the output. An operation of unknown outcome fits every state.
var model = porcupine.Model{
	Init: func() any { return state{} },
	Step: func(before, input, _ any) (bool, any) {
		s, o := before.(state), input.(*Op)
		blind := o.Outcome == Unknown
		switch o.Kind {
		case Incr:
			return blind || o.N == s.n+1, state{n: s.n + 1}
		case Get:
			return o.N == s.n, s
		case Range:
			return slices.Equal(o.Values, s.list), s
		case Pop:
			taken := min(1, len(s.list))
			return blind || slices.Equal(o.Values, s.list[:taken]), state{list: s.list[taken:]}
		}
		list := slices.Concat(s.list, o.Values)
		return blind || o.N == int64(len(list)), state{list: list}
	},
	Equal: func(a, b any) bool {
		x, y := a.(state), b.(state)
		return x.n == y.n && slices.Equal(x.list, y.list)
	},
}

// linearize looks for an order of a key's operations that ends in its final content.
func (r *Result) linearize(k *Key, ops []*Op) *record.Violation {
	if len(ops) == 0 {
		return nil
	}
	queue := slices.ContainsFunc(ops, func(o *Op) bool { return o.Kind == Pop })
	final := &Op{Kind: Range, Values: k.Final, Outcome: OK}
	var list []porcupine.Operation
	for _, o := range ops {
		if o.Kind == Incr || o.Kind == Get {
			final.Kind = Get
		}
		final.Call = max(final.Call, o.Return+1)
		op := porcupine.Operation{Input: o, Call: int64(o.Call), Return: int64(o.Return)}
		switch {
		case o.Outcome == Refused, o.Kind.reads() && (o.Outcome != OK || k.inHandoff(o)):
			continue
		case o.Kind == Pop && o.Outcome == OK && len(o.Values) == 0 && k.inHandoff(o):
			continue
		case o.Outcome == Unknown && o.Kind.pushes() && !queue && !slices.Contains(k.Final, o.Values[0]):
			continue // it never happened, and leaving it out keeps the search small
		case o.Outcome == Unknown:
			op.Return = math.MaxInt64
		}
		list = append(list, op)
	}
	if final.Kind == Get && len(k.Final) > 0 {
		final.N, _ = strconv.ParseInt(k.Final[0], 10, 64) // checkCounter has parsed it
	}
	list = append(list, porcupine.Operation{Input: final, Call: int64(final.Call), Return: int64(final.Call) + 1})
	result, info := porcupine.CheckOperationsVerbose(model, list, searchTime)
	switch result {
	case porcupine.Ok:
		r.Linearized++
	case porcupine.Unknown:
		r.Undecided++
	case porcupine.Illegal:
		const cause = "the operations on a key fit no single order"
		if o := stuckAt(list, info); o != nil {
			return record.Violated(record.Linearizable, cause, "%s: no order includes %s", k.Name, o).When(o.Return)
		}
		return record.Violated(record.Linearizable, cause, "%s: no order ends in its final content", k.Name)
	}
	return nil
}

func (k *Key) inHandoff(o *Op) bool {
	return slices.ContainsFunc(k.Handoffs, func(s Span) bool { return o.Return >= s.From && o.Call <= s.To })
}

// stuckAt returns the first acknowledged operation that the longest order leaves out, or nil.
func stuckAt(list []porcupine.Operation, info porcupine.LinearizationInfo) *Op {
	var longest []int
	for _, orders := range info.PartialLinearizations() {
		for _, order := range orders {
			if len(order) > len(longest) {
				longest = order
			}
		}
	}
	for i, op := range list[:len(list)-1] {
		if o := op.Input.(*Op); o.Outcome == OK && !slices.Contains(longest, i) {
			return o
		}
	}
	return nil
}
