package cause

// NotExecuted is how the bundled node begins its refusal of a command that it knows but does not implement. It is a missing command
// like any other server's, and fixtures/divergences.txt lists each.
const NotExecuted = "-ERR slotnode does not execute '"
