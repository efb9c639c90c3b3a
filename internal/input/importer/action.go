package importer

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/input/reported"
	"github.com/slotdiff/slotdiff/internal/input/shell"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/slot"
)

// action is a command, or an event.
type action struct {
	where string // "line 3"
	addr  string // the node's address as the input spells it; empty if it has none
	conn  string // distinguishes the connections of a node
	args  []string
	// reply is the reply as redis-cli prints it.
	reply []string
	// event is nil for a command.
	event *event
	// listing is the reply, if that lists the cluster.
	listing *listing
	// took is how long redis-cli says that the reply took, and pause how long the shell slept before the command.
	took, pause time.Duration
	db          uint16 // the database that its connection has selected
	// hints are what the prose since the previous action or listing speaks of.
	hints hint

	// blocked is set if the reply did not come at once, or is not known to.
	blocked bool
	// typed is set if a person or a script wrote the command.
	typed bool
	// showsDB is set if db is from a prompt or a log, which would show any other than 0.
	showsDB bool
	// logged is set if a server's log shows that it ran the command.
	logged bool
	// follows is set for redis-cli -c where it follows redirects without saying so.
	follows bool
	// redirected is set if the action repeats the previous one after a redirect, which may have been MOVED or ASK.
	redirected bool
	// filtered is set if the reply went through another program, such as grep.
	filtered bool

	upper string // the result of name, once it is known
}

// name is the command in upper case, with its subcommand if it is a container.
func (a *action) name() string {
	if a.upper != "" || len(a.args) == 0 {
		return a.upper
	}
	a.upper = strings.ToUpper(a.args[0])
	if c := table.LookupName(strings.ToLower(a.upper)); len(a.args) > 1 && (c != nil && c.Container() || a.upper == "DEBUG") {
		a.upper += " " + strings.ToUpper(a.args[1])
	}
	return a.upper
}

func (a *action) is(names ...string) bool { return slices.Contains(names, a.name()) }

// arg is an argument in upper case, or "" if there are fewer.
func (a *action) arg(i int) string {
	if i >= len(a.args) {
		return ""
	}
	return strings.ToUpper(a.args[i])
}

// command returns the command's entry in Redis's table, or nil if it is unknown or has the wrong arity.
func (a *action) command() (*table.Command, [][]byte) {
	argv := make([][]byte, len(a.args))
	for i, arg := range a.args {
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

// failure is the error that the input shows as the reply, or "".
func (a *action) failure() string {
	if len(a.reply) == 0 {
		return ""
	}
	return reported.ErrorText(a.reply[0])
}

// succeeded reports whether the input shows that the command was run.
func (a *action) succeeded() bool { return a.logged || len(a.reply) > 0 && a.failure() == "" }

// tokens returns the reply's values and structure.
func (a *action) tokens() []reported.Token {
	tokens, _ := reported.Parse(replyText(a.reply))
	return tokens
}

// redirectError captures the kind, the slot and the target. People shorten the last two.
var redirectError = regexp.MustCompile(`^(?:ERR )?(MOVED|ASK)\b(?: (\d+))?(?: (\S*:\d+))?`)

// redirect returns the redirect that the input shows as the reply. kind is empty if there is none, and addr if it was shortened.
func (a *action) redirect() (kind string, s uint16, addr string) {
	m := redirectError.FindStringSubmatch(a.failure())
	if m == nil {
		return "", 0, ""
	}
	if n, err := strconv.Atoi(m[2]); err == nil && n < slot.Count {
		return m[1], uint16(n), m[3]
	}
	if s, ok := a.slot(); ok {
		return m[1], s, m[3]
	}
	return "", 0, ""
}

// keys returns the keys and shard channels by which the command is routed.
func (a *action) keys() (keys []string) {
	if c, argv := a.command(); c != nil {
		for _, k := range c.RoutingKeys(argv, nil) {
			keys = append(keys, a.args[k.Pos])
		}
	}
	return keys
}

// slot returns the slot of the command's keys. ok is false if it has none, or several.
func (a *action) slot() (s uint16, ok bool) {
	for i, key := range a.keys() {
		if i > 0 && slot.Of([]byte(key)) != s {
			return 0, false
		}
		s, ok = slot.Of([]byte(key)), true
	}
	return s, ok
}

// writes reports whether the command may change keys.
func (a *action) writes() bool {
	c, _ := a.command()
	return c != nil && c.Has(table.Write) || a.is("EVAL", "EVALSHA", "FCALL", "EXEC")
}

// slotArguments returns the slots that a CLUSTER subcommand names. It is empty if Redis would refuse them.
func (a *action) slotArguments() (slots slot.Set) {
	args, ranges := a.args[2:], strings.HasSuffix(a.name(), "RANGE")
	if a.is("CLUSTER SETSLOT") {
		args = args[:min(1, len(args))]
	} else if a.is("CLUSTER MIGRATION") && a.arg(2) == "IMPORT" {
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

// idArgument returns the index of the argument that is a node id, or 0.
func (a *action) idArgument() int {
	switch {
	case a.is("CLUSTER SETSLOT") && len(a.args) > 4:
		return 4
	case a.is("CLUSTER REPLICATE", "CLUSTER FORGET", "CLUSTER REPLICAS", "CLUSTER SLAVES", "CLUSTER COUNT-FAILURE-REPORTS") &&
		len(a.args) > 2:
		return 2
	case a.is("DEBUG CLUSTERLINK") && len(a.args) > 4 && a.arg(4) != "ALL":
		return 4
	}
	return 0
}

// hostArgument returns the index of the host that the command makes a server dial, or 0. The port follows it.
func (a *action) hostArgument() int {
	at := 0
	switch {
	case a.is("MIGRATE"), a.is("REPLICAOF", "SLAVEOF") && a.arg(1) != "NO":
		at = 1
	case a.is("CLUSTER MEET"), a.is("FAILOVER") && a.arg(1) == "TO":
		at = 2
	}
	if at >= len(a.args) {
		return 0
	}
	return at
}

// dialed returns the address that the command makes a server dial, or "" if it has none or one that Redis refuses.
func (a *action) dialed() string {
	at := a.hostArgument()
	if at == 0 || at+1 >= len(a.args) || a.is("CLUSTER MEET") && a.failure() != "" {
		return ""
	}
	port := a.args[at+1]
	if n, err := strconv.ParseUint(port, 10, 16); (err != nil || n == 0) && !shell.IsPlaceholder(port) &&
		!strings.HasPrefix(port, "$") {
		return ""
	}
	return a.args[at] + ":" + port
}

func (a *action) changesTopology() bool {
	return a.failure() == "" && (a.is("CLUSTER SETSLOT") && a.arg(3) == "NODE" || a.is("CLUSTER MIGRATION") && a.arg(2) == "IMPORT" ||
		a.is("CLUSTER MEET", "CLUSTER REPLICATE", "CLUSTER FAILOVER", "CLUSTER FORGET", "CLUSTER RESET", "CLUSTER FLUSHSLOTS", "CLUSTER MIGRATESLOTS",
			"CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE", "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE"))
}

func (a *action) stopsNode() bool {
	return a.is("SHUTDOWN", "DEBUG SEGFAULT", "DEBUG PANIC") && a.failure() == ""
}
