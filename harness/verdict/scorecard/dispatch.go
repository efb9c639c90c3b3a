package scorecard

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// dispatchGroup is the group of rows in the compatibility table for the answers that a server gives before it executes a command, such as -MOVED.
// Such an answer says nothing about the command itself.
const dispatchGroup = "before the command"

// RepliesOff is the compatibility table's row for the calls that get no reply because of CLIENT REPLY OFF.
const RepliesOff = "replies off"

// dispatch has the compatibility table's rows for answers that come before a command is executed, other than RepliesOff. Each has a pattern for the
// reference's answers that belong to the row (server.c:processCommand, script.c:scriptCall).
var dispatch = []struct {
	row    string
	answer *lazyre.Regexp
}{
	{"redirect", lazyre.New(`^-(MOVED|ASK) `)},
	{"two slots", lazyre.New(`^-CROSSSLOT `)},
	{"slot not served", lazyre.New(`^-(CLUSTERDOWN|TRYAGAIN) `)},
	{"server state", lazyre.New(`^-(LOADING|MASTERDOWN|READONLY|BUSY|OOM|MISCONF|NOREPLICAS) `)},
	{"permission", lazyre.New(`^-(NOAUTH Authentication|NOPERM |ERR \w+ command not allowed\. If )`)},
	{"argument count", lazyre.New(`^-ERR (wrong number of arguments for '|Wrong number of args calling )`)},
	{"client mode", lazyre.New(`^-ERR (Can't execute '|Replica can't interact with the keyspace)`)},
	{"in a transaction", lazyre.New(`^\+QUEUED$|^-ERR Command not allowed inside a transaction`)},
	{"in a script", lazyre.New(`^-ERR (Script attempted to |This \w+ command is not allowed from script|Unable to execute command '|Command '\S+' in script )`)},
}

// DispatchRow returns the compatibility table's row for an answer that the reference has given before executing the command, such as "redirect" for
// -MOVED. It returns "" for an answer of the command itself.
func DispatchRow(firstLine string) string {
	if !strings.HasPrefix(firstLine, "-") && !strings.HasPrefix(firstLine, "+") {
		return ""
	}
	firstLine = strings.Replace(firstLine, `-"`, "-", 1) // an error with awkward bytes is quoted
	for _, d := range dispatch {
		if d.answer.MatchString(firstLine) {
			return d.row
		}
	}
	return ""
}

// IsDispatchRow reports whether a row of the compatibility table counts answers that a server gives before it executes the command.
func IsDispatchRow(name string) bool {
	for _, d := range dispatch {
		if d.row == name {
			return true
		}
	}
	return name == RepliesOff
}
