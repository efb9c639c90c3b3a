package commands

import (
	"fmt"
	"slices"
)

// checkOnly returns an error for the first name in [Options].Only that the generated streams would never execute. A campaign for such a name would
// pass without testing anything.
func (e *Engine) checkOnly() error {
	for _, name := range e.opts.Only {
		if why := e.whyNotExecuted(name); why != "" {
			return fmt.Errorf("--only %s would not be sent: %s", name, why)
		}
	}
	return nil
}

// whyNotExecuted returns why streams never execute the command or the group of commands called name. It returns "" if they execute the command, or
// any command of the group.
func (e *Engine) whyNotExecuted(name string) (why string) {
	why = "it is no group, and no command of the reference that streams can execute; write a subcommand as xinfo|stream"
	for i := range e.catalog.All {
		switch c := &e.catalog.All[i]; {
		case !c.IsCalled(name):
		case !e.bed.support.Skipped[i]:
			return ""
		case c.Handling.Reason != "":
			why = fmt.Sprintf("streams never execute %s, because %s", c.MaskName(), c.Handling.Reason)
		case slices.ContainsFunc(e.missing, func(m missingCommand) bool { return m.name == c.MaskName() }):
			why = "the target lacks " + c.MaskName()
		default:
			why = fmt.Sprintf("a server lacks %s, or a feature that it needs", c.MaskName())
		}
	}
	return why
}
