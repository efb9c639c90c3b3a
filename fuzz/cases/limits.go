package cases

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// limit is a directive of the reference, with the values at which code tends to break.
type limit struct {
	directive string
	values    []string
}

// limitsOf asks the oracle for its cluster directives, so that those of another product or release are tried too. It leaves out ports,
// which other nodes would dial, and timeouts, which have settings of their own because no case gets far with them.
func limitsOf(ctx context.Context, d oracle.Driver) (out []limit, err error) {
	reply, err := ask(ctx, d, "CONFIG", "GET", "cluster-*", "slot-migration-*")
	if err != nil {
		return nil, fmt.Errorf("fuzz sweep: ask the reference for its directives: %w", err)
	}
	for i := 0; i+1 < len(reply.Elems); i += 2 {
		name, value := string(reply.Elems[i].Str), string(reply.Elems[i+1].Str)
		_, notNumber := strconv.Atoi(value)
		switch {
		case strings.HasSuffix(name, "port") || strings.HasSuffix(name, "timeout"):
		case value == "yes":
			out = append(out, limit{name, []string{"no"}})
		case value == "no":
			out = append(out, limit{name, []string{"yes"}})
		case notNumber == nil:
			out = append(out, limit{name, []string{"0", "0", "1", "2147483647"}})
		}
	}
	slices.SortFunc(out, func(a, b limit) int { return strings.Compare(a.directive, b.directive) })
	return out, nil
}

// addLimits sets about half of the directives on every node, once it has started. A node may refuse some.
func (v *variant) addLimits() bool {
	var drawn []string
	for _, l := range v.limits {
		if v.IntN(2) == 0 {
			drawn = append(drawn, l.directive+" "+l.values[v.IntN(len(l.values))])
		}
	}
	for i, st := range slices.Backward(v.steps()) {
		if st.Actor == "node" {
			for _, d := range drawn {
				v.insert(i+1, step("%s/limits CONFIG SET %s", st.Words[0], d))
			}
		}
	}
	return drawn != nil
}

// addNearMisses repeats each CLUSTER command that names a node, with an id that is one character too long.
func (v *variant) addNearMisses() (added bool) {
	for i, st := range slices.Backward(runner.Read(v.c)) {
		_, isCommand := st.Op.(*runner.Command)
		at := slices.IndexFunc(st.Step.Words, isNodeID)
		if isCommand && at >= 0 && strings.HasPrefix(runner.Describe(v.c, st.Step), "CLUSTER ") {
			miss := st.Step.Clone()
			miss.Expect = nil
			miss.Words[at].Parts = append(slices.Clip(miss.Words[at].Parts), scenario.Part{Lit: "-"})
			v.insert(i+1, miss)
			added = true
		}
	}
	return added
}

const nodeIDLength = 40

func isNodeID(w scenario.Word) bool {
	if s, literal := w.Literal(); literal {
		return len(s) == nodeIDLength
	}
	return len(w.Parts) == 1 && w.Parts[0].Ref.Field == "id"
}

// ask sends one command to a new node.
func ask(ctx context.Context, d oracle.Driver, command ...string) (reply resp.Value, err error) {
	node, err := d.Start(ctx, oracle.NodeSpec{Name: "a"})
	if err != nil {
		return reply, err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	conn, err := client.Dial(ctx, node.Addr(), patience)
	if err != nil {
		return reply, err
	}
	defer conn.Close()
	return conn.Do(command...)
}
