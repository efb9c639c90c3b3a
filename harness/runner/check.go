package runner

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// hint proposes what is near a word among others, with a blank before it, or nothing.
func hint(got, names string) string {
	if near := suggest.DidYouMean(got, strings.Fields(names)); near != "" {
		return " (" + near + ")"
	}
	return ""
}

// Check finds what is wrong with a case without running it: unknown verbs, views,
// conditions and needs, words and input lines that a verb does not take. Each error begins with the file and the line. That every
// actor is declared before it is used, package scenario has checked.
func Check(c *scenario.Case) error {
	var errs []error
	at := func(line int, format string, args ...any) {
		errs = append(errs, fmt.Errorf("%s:%d: %s", c.Path, line, fmt.Sprintf(format, args...)))
	}
	if _, err := Needs(c); err != nil {
		at(1, "%v", err)
	}
	if _, err := bus.ParseOmit(c.Header.Omit); err != nil {
		at(1, "omit: %v", err)
	}
	steps := Read(c)
	r := newRehearsal(steps)
	behind := relayed(steps)
	started := map[string]bool{}
	for _, st := range steps {
		for _, cond := range st.Step.Conds {
			if _, _, err := parseNeed(cond.Name); err != nil {
				at(st.Step.Line, "condition %s: %v", cond, err)
			}
		}
		err := st.Err
		if err == nil {
			if err = r.check(st, started, behind); err != nil {
				err = fmt.Errorf("%s: %w", st.name(), err)
			}
		}
		if err != nil {
			at(st.Step.Line, "%v", err)
		}
	}
	return errors.Join(errs...)
}

// Sound gives an edited case as its text has it, with lines; the error is what is wrong with it.
func Sound(c *scenario.Case) (*scenario.Case, error) {
	out, err := c.Reparse()
	if err != nil {
		return nil, err
	}
	if err := Check(out); err != nil {
		return nil, err
	}
	return out, nil
}

// check finds what is wrong with a step that could be read. started are the actors that there are by then, behind those with a relay.
func (r *rehearsal) check(st *Reading, started, behind map[string]bool) error {
	if _, err := r.names.expandAll(st.Step.Words); err != nil {
		return err
	}
	if op, ok := st.Op.(checking); ok {
		if err := op.check(r, st.Actor); err != nil {
			return err
		}
	}
	switch op := st.Op.(type) {
	case *StartPuppet:
		started[op.Name] = true
	case *Dial:
		if !started[op.To] { // a puppet may be dialled, too
			return fmt.Errorf("no actor %q is started by this case", op.To)
		}
	case *StartNode:
		started[op.Name] = true
		if behind[op.Name] && slices.ContainsFunc(op.Directives, func(d Directive) bool { return d.Key == announceBusPort }) {
			return fmt.Errorf("%s: %s is taken by its relay, which the case's cut, heal or delay asks for", op.Name, announceBusPort)
		}
	case naming:
		for _, name := range op.names() {
			if !started[name] || r.puppets[name] != nil {
				return fmt.Errorf("no node %q is started by this case", name)
			}
		}
	}
	return nil
}
