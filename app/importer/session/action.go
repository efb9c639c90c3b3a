package session

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/importer/shell"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
)

// Action is a command, or an event.
type Action struct {
	Where string // "line 3"
	Addr  string // the node's address as the input spells it; empty if it has none
	Conn  string // distinguishes the connections of a node
	Args  []string
	// Reply is the reply as redis-cli prints it.
	Reply []string
	// Event is nil for a command.
	Event *Event
	// Listing is the reply, if that lists the cluster.
	Listing *Listing
	// Took is how long redis-cli says that the reply took, and Pause how long the shell slept before the command.
	Took, Pause time.Duration
	DB          uint16 // the database that its connection has selected
	// Hints has the changes to the cluster that the report's prose mentions since the previous action or listing.
	Hints Hint
	// Mentions are the places in the report's prose, since the previous action, that mention a change to the cluster.
	Mentions []Mention

	// Blocked is set if the command may have blocked: its reply came late, or the input does not show that the reply came at once.
	Blocked bool
	// Typed is set if a person or a script wrote the command.
	Typed bool
	// ShowsDB is set if DB was read from a prompt or a MONITOR line. Both show any database other than 0, so a DB of 0 is then known, not assumed.
	ShowsDB bool
	// RESP3 is set if answers show that its connection speaks that protocol, and the input does not have the HELLO.
	RESP3 bool
	// logged is set if a server's log shows that it ran the command.
	logged bool
	// Follows is set if the command was sent by a redis-cli -c that follows redirects without printing them.
	Follows bool
	// Redirected is set if the action repeats the previous one after a redirect, which may have been MOVED or ASK.
	Redirected bool
	// filtered is set if the reply went through another program, such as grep.
	filtered bool
	// product is as in [promptInfo].
	product string

	upper string // caches the result of Name
}

// Name is the command in upper case, with its subcommand if it is a container.
func (a *Action) Name() string {
	if a.upper != "" || len(a.Args) == 0 {
		return a.upper
	}
	a.upper = strings.ToUpper(a.Args[0])
	if c := table.LookupName(strings.ToLower(a.upper)); len(a.Args) > 1 && (c != nil && c.Container() || a.upper == "DEBUG") {
		a.upper += " " + strings.ToUpper(a.Args[1])
	}
	return a.upper
}

// Is reports whether the command has one of the names.
func (a *Action) Is(names ...string) bool { return slices.Contains(names, a.Name()) }

// Arg is an argument in upper case, or "" if there are fewer.
func (a *Action) Arg(i int) string {
	if i >= len(a.Args) {
		return ""
	}
	return strings.ToUpper(a.Args[i])
}

// Command returns the command's entry in Redis's table, or nil if it is unknown or has the wrong arity.
func (a *Action) Command() (*table.Command, [][]byte) {
	argv := make([][]byte, len(a.Args))
	for i, arg := range a.Args {
		argv[i] = []byte(arg)
	}
	if len(argv) == 0 {
		return nil, nil
	}
	if c := table.Lookup(argv); c != nil && c.ArityOK(len(argv)) {
		return c, argv
	}
	return nil, nil
}

// Failure is the error that the input shows as the reply, or "".
func (a *Action) Failure() string {
	if len(a.Reply) == 0 {
		return ""
	}
	return reported.ErrorText(a.Reply[0])
}

// Succeeded reports whether the input shows that the command was run.
func (a *Action) Succeeded() bool { return a.logged || len(a.Reply) > 0 && a.Failure() == "" }

// Tokens returns the reply's values and structure.
func (a *Action) Tokens() []reported.Token {
	tokens, _ := reported.Parse(ReplyText(a.Reply))
	return tokens
}

// redirectError captures the kind, the slot and the address of a MOVED or ASK error. The slot and the address are optional, because the authors of reports
// often cut them off.
var redirectError = lazyre.New(`^(?:ERR )?(MOVED|ASK)\b(?: (\d+))?(?: (\S*:\d+))?`)

// Redirect returns the redirect that the input shows as the reply. kind is empty if there is none, and addr if it was shortened.
func (a *Action) Redirect() (kind string, s uint16, addr string) {
	m := redirectError.FindStringSubmatch(a.Failure())
	if m == nil {
		return "", 0, ""
	}
	if n, err := strconv.Atoi(m[2]); err == nil && n < slot.Count {
		return m[1], uint16(n), m[3]
	}
	if s, ok := a.Slot(); ok {
		return m[1], s, m[3]
	}
	return "", 0, ""
}

// Keys returns the keys and shard channels by which the command is routed.
func (a *Action) Keys() (keys []string) {
	if c, argv := a.Command(); c != nil {
		for _, k := range c.RoutingKeys(argv, nil) {
			keys = append(keys, a.Args[k.Pos])
		}
	}
	return keys
}

// Slot returns the slot of the command's keys. ok is false if it has none, or several.
func (a *Action) Slot() (s uint16, ok bool) {
	for i, key := range a.Keys() {
		if i > 0 && slot.Of([]byte(key)) != s {
			return 0, false
		}
		s, ok = slot.Of([]byte(key)), true
	}
	return s, ok
}

// Writes reports whether the command may change keys.
func (a *Action) Writes() bool {
	c, _ := a.Command()
	return c != nil && c.Has(table.Write) || a.Is("EVAL", "EVALSHA", "FCALL", "EXEC")
}

// SlotArguments returns the slots that a CLUSTER subcommand names. It is empty if Redis would refuse them.
func (a *Action) SlotArguments() (slots slot.Set) {
	args, ranges := a.Args[2:], strings.HasSuffix(a.Name(), "RANGE")
	if a.Is("CLUSTER SETSLOT") {
		args = args[:min(1, len(args))]
	} else if a.Is("CLUSTER MIGRATION") && a.Arg(2) == "IMPORT" {
		args, ranges = args[1:], true
	}
	for i := 0; i < len(args); i++ {
		text := args[i]
		if ranges && i+1 < len(args) {
			i++
			text += "-" + args[i]
		}
		lo, hi, err := slot.ParseRange(text)
		if err != nil || ranges != strings.Contains(text, "-") {
			return slot.Set{}
		}
		slots.AddRange(lo, hi)
	}
	return slots
}

// IDArgument returns the index of the argument that is a node id, or 0.
func (a *Action) IDArgument() int {
	switch {
	case a.Is("CLUSTER SETSLOT") && len(a.Args) > 4:
		return 4
	case a.Is("CLUSTER REPLICATE", "CLUSTER FORGET", "CLUSTER REPLICAS", "CLUSTER SLAVES", "CLUSTER COUNT-FAILURE-REPORTS") &&
		len(a.Args) > 2:
		return 2
	case a.Is("DEBUG CLUSTERLINK") && len(a.Args) > 4 && a.Arg(4) != "ALL":
		return 4
	}
	return 0
}

// HostArgument returns the index of the host that the command makes a server dial, or 0. The port follows it.
func (a *Action) HostArgument() int {
	at := 0
	switch {
	case a.Is("MIGRATE"), a.Is("REPLICAOF", "SLAVEOF") && a.Arg(1) != "NO":
		at = 1
	case a.Is("CLUSTER MEET"), a.Is("FAILOVER") && a.Arg(1) == "TO":
		at = 2
	}
	if at >= len(a.Args) {
		return 0
	}
	return at
}

// Dialed returns the address that the command makes a server dial, or "" if it has none or one that Redis refuses.
func (a *Action) Dialed() string {
	at := a.HostArgument()
	if at == 0 || at+1 >= len(a.Args) || a.Is("CLUSTER MEET") && a.Failure() != "" {
		return ""
	}
	port := a.Args[at+1]
	if n, err := strconv.ParseUint(port, 10, 16); (err != nil || n == 0) && !shell.IsPlaceholder(port) &&
		!strings.HasPrefix(port, "$") {
		return ""
	}
	return a.Args[at] + ":" + port
}

// ChangesTopology reports whether the command changes members, roles or slot owners, and is not shown to fail.
func (a *Action) ChangesTopology() bool {
	return a.Failure() == "" && (a.Is("CLUSTER SETSLOT") && a.Arg(3) == "NODE" || a.Is("CLUSTER MIGRATION") && a.Arg(2) == "IMPORT" ||
		a.Is("CLUSTER MEET", "CLUSTER REPLICATE", "CLUSTER FAILOVER", "CLUSTER FORGET", "CLUSTER RESET", "CLUSTER FLUSHSLOTS", "CLUSTER MIGRATESLOTS",
			"CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"))
}

// StopsNode reports whether the command ends the server, and is not shown to fail.
func (a *Action) StopsNode() bool {
	return a.Is("SHUTDOWN", "DEBUG SEGFAULT", "DEBUG PANIC") && a.Failure() == ""
}

// MayBlock reports whether the command waits if there is no data.
func (a *Action) MayBlock() bool {
	c, _ := a.Command()
	if c == nil || !c.Has(table.Blocking) || a.Is("WAIT", "WAITAOF") {
		return false
	}
	return !a.Is("XREAD", "XREADGROUP") || slices.ContainsFunc(a.Args, func(arg string) bool { return strings.EqualFold(arg, "BLOCK") })
}
