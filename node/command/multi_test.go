package command

import "testing"

// The reply to EXEC ends with the command that closes the connection, and the rest of the transaction still runs.
func TestTransactionThatClosesItsConnection(t *testing.T) {
	newRig(t).run(`
		a MULTI => +OK
		a CLUSTER SYNCSLOTS nosuch => +QUEUED
		a SET b v => +QUEUED
		a EXEC => *2|-ERR CLUSTER SYNCSLOTS subcommands are only allowed for internal clients
		b GET b => $1|v
	`)
}
