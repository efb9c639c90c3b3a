package importer

import (
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// connection is a client connection of the case.
type connection struct {
	host  *host
	actor string // "a" or "a/c1"

	inMulti, waiting bool
	subscriptions    [][2]string // the command and its argument
}

// mayBlock reports whether the command waits if there is no data.
func (a *action) mayBlock() bool {
	c, _ := a.command()
	if c == nil || !c.Has(table.Blocking) || a.is("WAIT", "WAITAOF") {
		return false
	}
	return !a.is("XREAD", "XREADGROUP") || slices.ContainsFunc(a.args, func(arg string) bool { return strings.EqualFold(arg, "BLOCK") })
}

// hasState reports whether the command changes or occupies its connection.
func (a *action) hasState() bool {
	return a.mayBlock() || strings.HasPrefix(a.name(), "CLIENT ") ||
		a.is("MULTI", "WATCH", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "READONLY", "ASKING", "HELLO", "AUTH", "RESET", "QUIT")
}

// planConnections gives each connection of the input one of the case. Those without any state share a node's default connection.
func (b *builder) planConnections() {
	b.bySource = map[source]*connection{}
	var all []*connection
	stateful, count, busy := map[*connection]bool{}, map[*host]int{}, map[*host]bool{}
	for _, a := range b.actions {
		if a.directives != nil {
			continue
		}
		h := b.at(a.addr)
		c := b.bySource[source{h, a.conn}]
		if c == nil {
			c = &connection{host: h, actor: h.name}
			b.bySource[source{h, a.conn}], all = c, append(all, c)
			count[h]++
		}
		stateful[c] = stateful[c] || a.hasState()
		busy[h] = busy[h] || a.blocked && a.mayBlock() || a.failure() == "" && strings.HasSuffix(a.name(), "SUBSCRIBE") || a.is("QUIT")
	}
	named := map[*host]int{}
	for _, c := range all {
		if !stateful[c] {
			continue
		}
		if b.connections = append(b.connections, c); count[c.host] > 1 || busy[c.host] { // waits use the default connection
			named[c.host]++
			c.actor += "/c" + strconv.Itoa(named[c.host])
		}
	}
}

// source identifies a connection of the input.
type source struct {
	host *host
	conn string
}

// connection returns the connection for an action. A redirect may lead to a node for which none was planned.
func (b *builder) connection(a *action, h *host) *connection {
	c := b.bySource[source{h, a.conn}]
	if c == nil {
		c = &connection{host: h, actor: h.name}
		if b.bySource[source{h, a.conn}] = c; a.hasState() {
			c.actor += "/r" + strconv.Itoa(len(b.connections)+1)
			b.connections = append(b.connections, c)
		}
	}
	return c
}

// perform writes the steps of an action.
func (b *builder) perform(a *action) {
	h := b.at(a.addr)
	switch {
	case a.directives != nil:
		if h.down {
			b.step("restart", h.name)
			h.down, h.awaited, b.unsettled[h] = false, 0, false
		}
		return
	case b.leftOut(a):
		return
	case !a.changesTopology() || a.is("CLUSTER REPLICATE", "CLUSTER FAILOVER", "CLUSTER FORGET", "CLUSTER RESET", "CLUSTER MIGRATION"):
		b.settle()
	}
	if h.down {
		b.note(a.where, "the node was down, so it is restarted for this command")
		b.perform(&action{addr: a.addr, directives: [][2]string{}})
		b.settle()
	}
	if a.is("SHUTDOWN", "DEBUG SEGFAULT", "DEBUG PANIC") && a.failure() == "" {
		b.note(a.where, "%s became kill, which saves nothing; add a wait for what the other nodes do then", a.name())
		b.step("kill", h.name)
		h.down, b.diverged = true, true
		b.commands++
		return
	}
	s, hasKeys := a.slot()
	if a.redirected && hasKeys && slices.ContainsFunc(b.hosts, func(o *host) bool { return o.migrating[s] == h }) {
		b.step(b.connection(a, h).actor, "ASKING") // redis-cli prints ASK like MOVED
	}
	owner := b.owner(s)
	if _, _, to := a.redirect(); !a.follows || !hasKeys || owner == nil || owner == h || owner.down || to != "" {
		b.send(a, h)
		return
	}
	first := *a
	first.reply, first.blocked = nil, false
	b.send(&first, h)
	b.send(a, owner)
}

// machineDirective matches the directives that would let a stranger's report write files or listen anywhere.
var machineDirective = regexp.MustCompile(
	`(?i)^(dir|dbfilename|append(file|dir)name|(log|pid|acl)file|cluster-config-file|unixsocket.*|bind|port|tls-.*|protected-mode)$`)

// leftOut reports whether a command cannot be part of a case, and says why.
func (b *builder) leftOut(a *action) bool {
	why := ""
	switch {
	case a.is("MONITOR"), a.is("SELECT") && a.arg(1) == "0" && b.showKeys:
		return true
	case a.is("SELECT") && len(a.reply) == 0 && a.arg(1) != "0":
		why = noteDatabase
	case a.is("SYNC", "PSYNC", "REPLCONF", "CLIENT REPLY"):
		why = "it changes how the connection is answered"
	case a.is("MODULE LOAD", "MODULE LOADEX", "DEBUG RESTART", "DEBUG CRASH-AND-RECOVER", "DEBUG OOM", "DEBUG ASSERT"):
		why = "it would load code or crash the server"
	case a.is("AUTH") && !b.setsPassword():
		why = "the nodes of the case have no password"
	case a.is("CONFIG SET"):
		for i := 2; i < len(a.args); i += 2 {
			if name, _, _ := strings.Cut(a.args[i], "\x00"); machineDirective.MatchString(name) {
				why = "it would change the files or ports of the server"
			}
		}
	}
	if why != "" {
		b.note(a.where, "%s was left out: %s", a.name(), why)
	}
	return why != ""
}

func (b *builder) setsPassword() bool {
	return slices.ContainsFunc(b.actions, func(a *action) bool {
		return a.is("ACL SETUSER") ||
			a.is("CONFIG SET") && a.arg(2) == "REQUIREPASS"
	})
}

// send writes one command, and the steps that read what it causes on other connections.
func (b *builder) send(a *action, h *host) {
	words, ok := b.words(a, h)
	if !ok {
		return
	}
	c := b.connection(a, h)
	b.collect(c)
	cmd, _ := a.command()
	if writer := b.unreplicated[h.master]; writer != "" && !h.master.down {
		b.step(writer, "WAIT", strconv.Itoa(b.replicas(h.master)), "4000")
		delete(b.unreplicated, h.master)
	}
	if c.waiting = a.blocked && a.mayBlock() && !c.inMulti; c.waiting {
		words = slices.Insert(words, 0, scenario.Lit("send"))
	}
	s := b.step(c.actor)
	s.Words = words
	if len(a.reply) > 0 && isReply(a.reply[0]) && !strings.HasPrefix(a.reply[0], "1) ") && a.reply[0] != "OK" && a.reply[0] != "QUEUED" {
		s.Comment = "reported: " + commentText(b.foldText(a.reply[0]))
	}
	b.commands++
	if c.waiting {
		b.wait(h, "INFO clients | blocked_clients")
	}
	if a.is("CLIENT PAUSE", "CLIENT KILL", "CLIENT LIST", "CONFIG RESETSTAT") || a.is("INFO") && strings.HasSuffix(a.arg(1), "STATS") {
		b.probeAtEnd = true
	}
	c.inMulti = a.is("MULTI") || c.inMulti && !a.is("EXEC", "DISCARD", "RESET")
	if a.failure() != "" || cmd == nil || c.inMulti {
		return
	}
	if (cmd.Has(table.Write) || a.is("EVAL", "EVALSHA", "FCALL", "EXEC")) && !c.waiting && b.replicas(h) > 0 {
		b.unreplicated[h] = c.actor
	}
	b.deliver(a, c)
	if !b.hasPuppets() {
		b.track(a, h)
	}
}

func (b *builder) hasPuppets() bool {
	return slices.ContainsFunc(b.hosts, func(h *host) bool { return h.puppet })
}

func (b *builder) replicas(master *host) (n int) {
	for _, h := range b.hosts {
		if h.master == master && !h.down && !h.puppet {
			n++
		}
	}
	return n
}

// collect reads the reply that a connection is waiting for.
func (b *builder) collect(c *connection) {
	if c.waiting {
		b.step(c.actor, "recv", "within=3s")
		c.waiting = false
		b.slowSteps++
	}
}

// deliver follows subscriptions, and reads a published message on every connection that should get it.
func (b *builder) deliver(a *action, from *connection) {
	switch name := a.name(); name {
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE":
		for _, channel := range a.args[1:] {
			if s := [2]string{name, channel}; !slices.Contains(from.subscriptions, s) {
				from.subscriptions = append(from.subscriptions, s)
			}
		}
	case "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE":
		from.subscriptions = slices.DeleteFunc(from.subscriptions, func(s [2]string) bool {
			return s[0] == strings.Replace(name, "UN", "", 1) && (len(a.args) == 1 || slices.Contains(a.args[1:], s[1]))
		})
	case "PUBLISH", "SPUBLISH":
		for _, c := range b.connections {
			for _, s := range c.subscriptions {
				matches := s[1] == a.args[1] || s[0] == "PSUBSCRIBE" && glob.Match(s[1], a.args[1], false)
				if matches && (s[0] == "SSUBSCRIBE") == (name == "SPUBLISH") && !c.host.down {
					b.step(c.actor, "recv", "within=3s")
				}
			}
		}
	}
}

// end reads what is outstanding, and looks at the state that the commands left.
func (b *builder) end() {
	b.settle()
	for _, c := range b.connections {
		if !c.host.down {
			b.collect(c)
		}
	}
	if b.showKeys {
		b.section("the keys")
		b.step("snapshot", b.hosts[0].name, "keys")
	}
}

func (b *builder) foldText(text string) string {
	folded, _ := b.fold(text).Expand(func(r scenario.Ref) (string, error) { return r.String(), nil })
	return folded
}

// words returns a command with names for ids and addresses. ok is false if it could still make a server dial another machine.
func (b *builder) words(a *action, h *host) (words []scenario.Word, ok bool) {
	cmd, _ := a.command()
	// a name would change a key's slot
	data := cmd != nil && cmd.HasKeys() || a.is("PUBLISH", "SUBSCRIBE", "SPUBLISH", "SSUBSCRIBE", "CLUSTER KEYSLOT")
	for i, arg := range a.args {
		switch named := b.byID[arg]; {
		case i == 0, data:
			words = append(words, scenario.Lit(arg))
		case i == a.idArgument() && named != nil:
			words = append(words, named.ref("id"))
		default:
			words = append(words, b.fold(arg))
		}
	}
	if !knownCommand(a.args[0]) {
		words[0] = scenario.Lit(a.arg(0)) // verbs are in lower case
	}
	var guard loopback.Guard
	if at := a.hostArgument(); at > 0 && a.dialed() != "" {
		to := b.at(a.dialed())
		words[at], words[at+1] = to.ref("ip"), to.ref("port")
		if a.is("CLUSTER MEET") {
			words = slices.Concat(words[:4], []scenario.Word{to.ref("cport")}, words[min(5, len(words)):])
		}
	} else if at > 0 && !guard.Host([]byte(a.args[at])) {
		words[at] = h.ref("ip")
		if _, err := netip.ParseAddr(a.args[at]); err != nil {
			words[at] = scenario.Lit("localhost")
		}
	}
	for i := 2; a.is("CONFIG SET") && i+1 < len(a.args); i += 2 {
		switch name := strings.ToLower(a.args[i]); {
		case guard.Directive(name, a.args[i+1]) != nil:
			words[i+1] = h.ref("ip")
		case a.args[i+1] == "0":
		case name == "cluster-announce-bus-port": // other nodes would dial whatever listens there
			words[i+1] = h.ref("cport")
		case name == "cluster-announce-port":
			words[i+1] = h.ref("freeport")
		}
	}
	words = b.withoutPassword(a, words)
	args := make([]string, len(words))
	for i, w := range words {
		args[i], _ = w.Expand(func(scenario.Ref) (string, error) { return loopbackIP, nil })
	}
	if guard.Command(args...) != nil {
		b.note(a.where, "%.40s was left out: it could make a server connect to another machine", a.name())
		return nil, false
	}
	return words, true
}

// withoutPassword removes the AUTH option of HELLO and MIGRATE.
func (b *builder) withoutPassword(a *action, words []scenario.Word) []scenario.Word {
	first := map[string]int{"HELLO": 2, "MIGRATE": 6}[a.name()]
	for i := first; first > 0 && i < len(a.args) && a.arg(i) != "KEYS"; i++ {
		n := map[string]int{"HELLO AUTH": 3, "MIGRATE AUTH": 2, "MIGRATE AUTH2": 3}[a.name()+" "+a.arg(i)]
		if n > 0 && !b.setsPassword() {
			b.note(a.where, "the password was left out: the nodes of the case have none")
			return slices.Delete(words, i, min(i+n, len(words)))
		}
	}
	return words
}
