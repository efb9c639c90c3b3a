package execute

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) agree(ctx context.Context, op *verb.Agree) (Output, error) {
	names := op.Nodes
	if len(names) == 0 {
		names = c.side.running()
	}
	if len(names) == 0 {
		return Output{}, fmt.Errorf("agree: no node is running")
	}
	asks := make([]func(context.Context) (Output, error), len(names))
	for i, name := range names {
		ask, err := c.query(op.Question, c.side.nodes[name], "")
		if err != nil {
			return Output{}, err
		}
		asks[i] = ask
	}
	return c.eventually(ctx, op.Within, nil, func(ctx context.Context, last bool) (Output, error) {
		return c.poll(ctx, names, asks, last)
	})
}

// running returns the case's nodes that are neither down nor paused.
func (s *side) running() (names []string) {
	for _, name := range s.order {
		if n := s.nodes[name]; !n.down && !n.frozen && !n.peer {
			names = append(names, name)
		}
	}
	return names
}

// poll queries every node and returns their common answer. If they disagree, it returns each distinct answer under the names of the nodes
// that gave it. Unless queryAll is set, it returns at the first answer that is not the expected one.
func (c *call) poll(ctx context.Context, names []string, asks []func(context.Context) (Output, error), queryAll bool) (Output, error) {
	want := c.Step.Expect
	outs := make([]Output, len(names))
	for i, ask := range asks {
		out, err := ask(ctx)
		if err != nil {
			return out, err
		}
		out.Lines = c.side.canonical(out).Lines
		outs[i] = out
		if !queryAll && want != nil && !slices.Equal(out.Lines, want) {
			return out, nil
		}
	}
	first := outs[0]
	same := func(a, b Output) bool { return slices.Equal(a.Lines, b.Lines) && a.exact == b.exact }
	if !slices.ContainsFunc(outs[1:], func(o Output) bool { return !same(o, first) }) {
		return first, nil
	}
	split := Output{Kind: "agree", split: true}
	for i := range outs {
		if slices.ContainsFunc(outs[:i], func(o Output) bool { return same(o, outs[i]) }) {
			continue
		}
		var who []string
		for j := range outs {
			if same(outs[i], outs[j]) {
				who = append(who, names[j])
			}
		}
		split.Lines = append(split.Lines, strings.Join(who, " ")+":")
		for _, l := range outs[i].Lines {
			split.Lines = append(split.Lines, "  "+l)
		}
		if outs[i].exact != "" {
			split.Lines = append(split.Lines, "  "+outs[i].exact)
		}
	}
	return split, nil
}
