package cause

import (
	"slices"
	"strings"
)

// NotExecuted is how the bundled node begins its refusal of a command that it knows but does not implement. It is a missing command
// like any other server's, and fixtures/divergences.txt lists each.
const NotExecuted = "-ERR slotnode does not execute '"

// beforeRunning are the prefixes of the errors that reject a command before it runs.
var beforeRunning = []string{
	"MOVED ", "ASK ", "TRYAGAIN ", "CROSSSLOT ", "CLUSTERDOWN ", "READONLY ", "NOAUTH ", "NOPERM ", "MASTERDOWN ", "EXECABORT ",
	"ERR unknown command", "ERR unknown subcommand '", "ERR wrong number of arguments", "ERR Command not allowed inside a transaction",
}

// BeforeItRan reports whether a reply, which begins with its type, refuses a command before it runs.
func BeforeItRan(reply string) bool {
	text, isError := strings.CutPrefix(reply, "-")
	return isError && slices.ContainsFunc(beforeRunning, func(e string) bool { return strings.HasPrefix(text, e) })
}
