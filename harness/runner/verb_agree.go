package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Agree is the op of agree.
type Agree struct {
	Nodes  []string // empty means all running nodes
	Within time.Duration
	Question
}

var verbAgree = &Verb{
	Name: "agree", Where: OnLine,
	Usage: "agree [NODE ...] within=D\nCOMMAND [| FIELD ...]   or   snapshot VIEW",
	Doc: "Polls the named nodes, or all running ones, with the query on its input line until all return the expected block, for at " +
		"most D. A failure shows each node's last answer. When recording a step without an expected block, it takes the common answer " +
		"once that has been stable for a second.",
	read: func(r *reader) Op {
		r.options("within")
		return &Agree{Nodes: spell(r.words), Question: r.question(), Within: r.duration("within")}
	},
	lines: true, fixed: -1,
}

func (op *Agree) names() []string { return op.Nodes }

func (*Agree) describe() string { return verbAgree.Name }

func (op *Agree) run(ctx context.Context, c *call) (output, error) {
	names := op.Nodes
	if len(names) == 0 {
		names = c.side.running()
	}
	if len(names) == 0 {
		return output{}, fmt.Errorf("agree: no node is running")
	}
	asks := make([]func(context.Context) (output, error), len(names))
	for i, name := range names {
		ask, err := c.query(op.Question, c.side.nodes[name], "")
		if err != nil {
			return output{}, err
		}
		asks[i] = ask
	}
	return c.eventually(ctx, op.Within, nil, func(ctx context.Context, last bool) (output, error) {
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
func (c *call) poll(ctx context.Context, names []string, asks []func(context.Context) (output, error), queryAll bool) (output, error) {
	want := c.Step.Expect
	outs := make([]output, len(names))
	for i, ask := range asks {
		out, err := ask(ctx)
		if err != nil {
			return out, err
		}
		out.lines = c.side.canonical(out).Lines
		outs[i] = out
		if !queryAll && want != nil && !slices.Equal(out.lines, want) {
			return out, nil
		}
	}
	first := outs[0]
	same := func(a, b output) bool { return slices.Equal(a.lines, b.lines) && a.exact == b.exact }
	if !slices.ContainsFunc(outs[1:], func(o output) bool { return !same(o, first) }) {
		return first, nil
	}
	split := output{kind: "agree", split: true}
	for i := range outs {
		if slices.ContainsFunc(outs[:i], func(o output) bool { return same(o, outs[i]) }) {
			continue
		}
		var who []string
		for j := range outs {
			if same(outs[i], outs[j]) {
				who = append(who, names[j])
			}
		}
		split.lines = append(split.lines, strings.Join(who, " ")+":")
		for _, l := range outs[i].lines {
			split.lines = append(split.lines, "  "+l)
		}
		if outs[i].exact != "" {
			split.lines = append(split.lines, "  "+outs[i].exact)
		}
	}
	return split, nil
}
