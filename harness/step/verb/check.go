package verb

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// hint returns " (did you mean ...)" if got is close to one of the space-separated names, and "" otherwise.
func hint(got, names string) string {
	if near := suggest.DidYouMean(got, strings.Fields(names)); near != "" {
		return " (" + near + ")"
	}
	return ""
}

// Check validates a case without running it. It reports unknown verbs, views, conditions and needs, and arguments or input lines that a
// verb does not take. Each error starts with the file and line. Package scenario has already checked that every actor is declared before
// use.
func Check(c *scenario.Case) error {
	var errs []error
	at := func(line int, format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s:%d: %s", c.Path, line, fmt.Sprintf(format, args...)))
	}
	if err := declared(c.Header.Needs).Err; err != nil {
		at(1, "%v", err)
	}
	if _, err := bus.ParseOmit(c.Header.Omit); err != nil {
		at(1, "omit: %v", err)
	}
	steps := Read(c)
	r := newDryRun(steps)
	behind := Relayed(steps)
	started := map[string]bool{}
	for _, st := range steps {
		for _, cond := range st.Step.Conds {
			if _, _, err := ParseNeed(cond.Name); err != nil {
				at(st.Step.Line, "condition %s: %v", cond, err)
			}
		}
		err := st.Err
		if err == nil {
			if err = r.check(st, started, behind); err != nil {
				err = fmt.Errorf("%s: %w", st.Name(), err)
			}
		}
		if err != nil {
			at(st.Step.Line, "%v", err)
		}
	}
	return errors.Join(errs...)
}

// check validates a parsed step. started holds the nodes and puppets started so far, and relayed the nodes whose bus links the case cuts
// or delays.
func (r *dryRun) check(st *Reading, started, relayed map[string]bool) error {
	if _, err := r.names.ExpandAll(st.Step.Words); err != nil {
		return err
	}
	if op, ok := st.Op.(checker); ok {
		if err := op.check(r, st.Actor); err != nil {
			return err
		}
	}
	switch op := st.Op.(type) {
	case *StartPuppet:
		started[op.Name] = true
	case *Dial:
		if !started[op.To] { // a puppet may be dialed too
			return fmt.Errorf("no actor %q is started by this case", op.To)
		}
	case *StartNode:
		started[op.Name] = true
		if relayed[op.Name] && slices.ContainsFunc(op.Directives, func(d Directive) bool { return d.Key == AnnounceBusPort }) {
			return fmt.Errorf("%s: cannot set %s: cut, heal and delay put a relay in front of this node, which needs that directive",
				op.Name, AnnounceBusPort)
		}
	}
	for _, name := range NodesOf(st.Op) {
		if !started[name] || r.puppets[name] != nil {
			return fmt.Errorf("no node %q is started by this case", name)
		}
	}
	return nil
}

// Validate formats and reparses an edited case, which gives its steps line numbers, and then checks it.
func Validate(c *scenario.Case) (*scenario.Case, error) {
	out, err := c.Reparse()
	if err != nil {
		return nil, err
	}
	if err := Check(out); err != nil {
		return nil, err
	}
	return out, nil
}
