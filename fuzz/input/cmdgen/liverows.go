package cmdgen

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// This file makes rows for the commands of a live server, which are known only from its command table.

// maxNewCalls limits the calls of such a row.
const maxNewCalls = 300

// NewRow returns the calls of a command with keys that the recorded row does not have, or nil if there are none. Their values are compared,
// unless the table says that they vary. Any other variation shows in the reference's own runs.
func (c *Command) NewRow() *matrix.Row {
	recorded := LoadCatalog().ByName[c.Name]
	if !c.Keyed || slices.Contains(c.Flags, "module") && recorded != nil {
		return nil
	}
	r := c.Row()
	switch {
	case recorded != nil:
		old, _ := recorded.Calls()
		words := slices.Concat(old...)
		// Servers document the same arguments in different ways, so a call is new only if it has a new keyword.
		keywords := slices.DeleteFunc(tokensOf(c.args), func(token string) bool { return token == "*" || slices.Contains(words, token) })
		isOld := func(call []string) bool {
			return !slices.ContainsFunc(call, func(word string) bool { return slices.Contains(keywords, word) })
		}
		r.Options = len(slices.DeleteFunc(slices.Clone(r.Calls[:r.Options]), isOld))
		r.Calls = slices.DeleteFunc(r.Calls, isOld)
	case r.Held != "":
		return r
	case c.Blocks:
		return &matrix.Row{Name: r.Name, Held: "it may block for an unknown time"}
	}
	if r.Options == 0 || r.MostKeys() == 0 {
		return nil
	}
	if recorded == nil && slices.Contains(c.Tips, "nondeterministic_output_order") { // no mask sorts its reply
		r.Traits |= matrix.Varies
	}
	r.Calls, r.Options = r.Calls[:min(maxNewCalls, len(r.Calls))], min(maxNewCalls, r.Options)
	return r
}

// SpecifiedRow returns the row that checks a command against its key specification, or nil if that names no key.
func (c *Command) SpecifiedRow() *matrix.Row {
	call := c.call()
	if !c.agreesWithSpecs(call) || namesAddress(c.args) {
		call = c.callBySpecs()
	}
	if matrix.CountKeys(call) == 0 || !c.ArityOK(len(call)) {
		return nil
	}
	return &matrix.Row{Name: c.MaskName(), Calls: [][]string{call}, Options: 1, Type: "string", Traits: matrix.Specified | matrix.Writes}
}
