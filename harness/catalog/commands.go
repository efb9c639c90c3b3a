package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// Sending returns the cases that send one of the commands, such as GET, CLUSTER or CLUSTER NODES. Without any, it returns them all.
// The error names a command that no case sends, and the cases of the others are still returned.
func Sending(list []*scenario.Case, commands []string) ([]*scenario.Case, error) {
	if len(commands) == 0 {
		return list, nil
	}
	var err error
	for _, command := range commands {
		if !slices.ContainsFunc(list, func(c *scenario.Case) bool { return sends(c, command) }) {
			err = fmt.Errorf("none of the selected cases sends %q", command)
		}
	}
	return slices.DeleteFunc(slices.Clone(list), func(c *scenario.Case) bool {
		return !slices.ContainsFunc(commands, func(command string) bool { return sends(c, command) })
	}), err
}

func sends(c *scenario.Case, command string) bool {
	name := strings.Fields(command)
	is := func(words []scenario.Word) bool {
		return slices.EqualFunc(words[:min(len(words), len(name))], name, func(w scenario.Word, n string) bool { return strings.EqualFold(w.String(), n) })
	}
	return slices.ContainsFunc(verb.Read(c), func(st *verb.Reading) bool {
		switch op := st.Op.(type) {
		case *verb.Command:
			return is(op.Words)
		case *verb.Wait:
			return is(op.Words)
		case *verb.Send:
			return slices.ContainsFunc(op.Commands, is)
		}
		return matrix.IsRow(st.Step) && is(st.Step.Words[1:])
	})
}
