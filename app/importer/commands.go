package importer

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/node/command/glob"
)

// connection is a client connection of the case.
type connection struct {
	host  *host
	actor string // "a" or "a/c1"

	inMulti       bool
	greeted       bool            // it has sent the HELLO 3 that the input leaves out
	blocking      *session.Action // the blocking command whose reply the case has not read yet, or nil
	db            uint16
	subscriptions [][2]string // the command and its argument
	messages      []string    // the "reported:" comments for the Pub/Sub messages that the case has yet to read on it
}

// hasState reports whether the command changes the state of its connection, as MULTI does, or may block the connection.
func hasState(a *session.Action) bool {
	return a.MayBlock() || strings.HasPrefix(a.Name(), "CLIENT ") || a.DB != 0 || a.RESP3 ||
		a.Is("SELECT", "MULTI", "WATCH", "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "READONLY", "ASKING", "HELLO", "AUTH", "RESET", "QUIT")
}

// planConnections maps each connection of the input to a connection of the case. Connections that never get any state (see [hasState]) share their node's
// default connection.
func (b *builder) planConnections() {
	b.bySource = map[source]*connection{}
	b.setsPassword = slices.ContainsFunc(b.Actions, func(a *session.Action) bool {
		return a.Is("ACL SETUSER") || a.Is("CONFIG SET") && a.Arg(2) == "REQUIREPASS"
	})
	var all []*connection
	stateful, count, busy := map[*connection]bool{}, map[*host]int{}, map[*host]bool{}
	for _, a := range b.Actions {
		if a.Event != nil || isAutomatic(a) {
			continue
		}
		h := b.at(a.Addr)
		c := b.bySource[source{h, a.Conn}]
		if c == nil {
			c = &connection{host: h, actor: h.name}
			b.bySource[source{h, a.Conn}], all = c, append(all, c)
			count[h]++
		}
		stateful[c] = stateful[c] || hasState(a) && (b.setsPassword || !a.Is("AUTH")) && (!b.ShowKeys || !a.Is("SELECT"))
		busy[h] = busy[h] || a.Blocked && a.MayBlock() || a.Failure() == "" && strings.HasSuffix(a.Name(), "SUBSCRIBE") || a.Is("QUIT")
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
func (b *builder) connection(a *session.Action, h *host) *connection {
	c := b.bySource[source{h, a.Conn}]
	if c == nil {
		c = &connection{host: h, actor: h.name}
		if b.bySource[source{h, a.Conn}] = c; hasState(a) {
			c.actor += "/r" + strconv.Itoa(len(b.connections)+1)
			b.connections = append(b.connections, c)
		}
	}
	return c
}

// perform writes the steps of an action.
func (b *builder) perform(a *session.Action) {
	h := b.at(a.Addr)
	if a.Event != nil {
		b.happen(a)
		return
	}
	wasRunning := b.wasRunning(a, h)
	h.last = a
	switch {
	case b.leftOut(a):
		return
	case couldNotConnect(a) && !a.StopsNode() && !wasRunning:
		b.Note(a.Where, "skipped: redis-cli could not connect")
		if !h.down && b.Hints&session.HintStop != 0 {
			b.stop(h)
		}
		return
	case !a.ChangesTopology() || a.Is("CLUSTER REPLICATE", "CLUSTER FAILOVER", "CLUSTER FORGET", "CLUSTER RESET", "CLUSTER MIGRATION",
		"CLUSTER MIGRATESLOTS"):
		b.settle()
	}
	if h.down {
		b.Note(a.Where, "the node was down, so it is restarted for this command")
		b.restart(h)
		b.settle()
	}
	if a.StopsNode() {
		b.Note(a.Where, "%s became kill, which saves nothing", a.Name())
		b.stop(h)
		b.count(a, "kill", []scenario.Word{scenario.Lit(h.name)})
		return
	}
	if couldNotConnect(a) {
		b.Note(a.Where, "redis-cli could not connect after this command, which is kept because it may have killed the server")
	}
	b.sleep(a, h)
	s, hasKeys := a.Slot()
	if a.Redirected && hasKeys && slices.ContainsFunc(b.hosts, func(o *host) bool { return o.migrating[s] == h }) {
		b.greet(a, b.connection(a, h))
		b.step(b.connection(a, h).actor, "ASKING") // redis-cli prints ASK like MOVED
	}
	owner := b.owner(s)
	if _, _, to := a.Redirect(); !a.Follows || !hasKeys || owner == nil || owner == h || owner.down || to != "" {
		b.send(a, h)
		return
	}
	if words, ok := b.words(a, h); ok {
		b.step(b.connection(a, h).actor, words).Comment = "redis-cli -c follows this redirect"
	}
	b.send(a, owner)
}

// expiring matches the arguments that give a key a time to live.
var expiring = lazyre.New(`(?i)^(h?p?expire|p?setex|ex|px)$`)

// maxPause is the longest pause that a case makes for a sleep in a shell script. A longer sleep is shortened.
const maxPause = 10 * time.Second

// sleep adds a pause for the time that the shell slept before a command, but only if an earlier command has set a time to live. A sleep that waits for a
// change of the cluster is not needed, because the case has its own waits for those.
func (b *builder) sleep(a *session.Action, h *host) {
	if a.Pause > maxPause && b.expires {
		b.Note(a.Where, "the sleep before this command was shortened to %v", maxPause)
	}
	if a.Pause > 0 && b.expires {
		b.step("hold", h.name+"/sleep", "for="+min(a.Pause, maxPause).String()).Input = []string{"PING"}
		b.slowSteps += 1 + int(min(a.Pause, maxPause)/(3*time.Second))
	}
	b.expires = b.expires || slices.ContainsFunc(a.Args, func(arg string) bool { return len(arg) < 9 && expiring.MatchString(arg) })
}

// isAutomatic reports whether a command of a log or a capture is one that clients send by themselves when they connect.
func isAutomatic(a *session.Action) bool {
	return !a.Typed && (a.Is("COMMAND", "CLIENT SETINFO", "CLIENT MAINT_NOTIFICATIONS") || a.Is("COMMAND DOCS") && len(a.Args) == 2)
}

// machineDirective matches the directives with which an untrusted report could make a server listen anywhere. The loopback guard finds paths.
var machineDirective = lazyre.New(`(?i)^(bind|port|tls-.*|protected-mode)$`)

const noteDatabase = "a cluster has only database 0, which is used instead"

// leftOut reports whether a command cannot be part of a case. For most such commands, it adds a note that says why.
func (b *builder) leftOut(a *session.Action) bool {
	why := ""
	switch {
	case a.Is("MONITOR"), a.Is("SELECT") && a.Arg(1) == "0" && b.ShowKeys && !b.Standalone:
		return true
	case isAutomatic(a):
		why = "clients send it by themselves"
	case a.Is("SELECT") && len(a.Reply) == 0 && a.Arg(1) != "0" && !b.Standalone:
		why = noteDatabase
	case a.Is("SYNC", "PSYNC", "REPLCONF", "CLIENT REPLY"):
		why = "it changes how the connection is answered"
	case a.Is("MODULE LOAD", "MODULE LOADEX", "DEBUG RESTART", "DEBUG CRASH-AND-RECOVER", "DEBUG OOM", "DEBUG ASSERT"):
		why = "it would load code or crash the server"
	case a.Is("AUTH") && !b.setsPassword:
		why = "the nodes of the case have no password"
	case a.Is("CONFIG SET"):
		for i := 2; i < len(a.Args); i += 2 {
			if name, _, _ := strings.Cut(a.Args[i], "\x00"); machineDirective.MatchString(name) {
				why = "it would change the ports of the server"
			}
		}
	}
	if why != "" {
		b.Note(a.Where, "%s was left out: %s", a.Name(), why)
	}
	return why != ""
}

// send writes one command, and the steps that read what it causes on other connections.
func (b *builder) send(a *session.Action, h *host) {
	words, ok := b.words(a, h)
	if !ok {
		return
	}
	c := b.connection(a, h)
	b.prepare(a, c)
	c.messages = append(c.messages, cutMessages(a)...)
	b.count(a, c.actor, words)
	if a.Blocked && a.MayBlock() && !c.inMulti {
		c.blocking = a
		b.step(c.actor, "send", words)
		b.wait(h, "INFO clients | blocked_clients")
		return
	}
	if !c.inMulti {
		words = append(words, b.stableFields(a, h)...)
	}
	b.step(c.actor, words).Comment = b.reportedAnswer(a)
	b.follow(a, c)
}

// maxListedCommand is how many characters of a command are listed.
const maxListedCommand = 120

// count counts a command of the case, and lists it with the place that it came from.
func (b *builder) count(a *session.Action, actor string, words []scenario.Word) {
	b.commands++
	text := actor
	for _, w := range words {
		if len(text) <= maxListedCommand {
			text += " " + w.String()
		}
	}
	b.listed = append(b.listed, a.Where+": "+safetext.Ellipsis(text, maxListedCommand))
}

// prepare puts a connection and its node into the state in which the report sent a command.
func (b *builder) prepare(a *session.Action, c *connection) {
	b.collect(c)
	b.greet(a, c)
	b.replicate(c.host.master)
	if a.Is("CLIENT UNBLOCK") || a.Is("CLIENT KILL") && a.Arg(2) == "ID" || a.Is("CLIENT TRACKING") && a.Arg(3) == "REDIRECT" {
		b.Note(a.Where, "%s names a client by its id, which will be another one in the case", a.Name())
	}
	b.scripts.Learn(a)
	if b.scripts.Lacks(a) && a.Failure() == "" {
		b.Note(a.Where, "the input lacks the script of %s; add the command that loads it", a.Name())
	}
	switch {
	case a.DB == c.db, a.Is("SELECT"), a.DB == 0 && !a.ShowsDB:
	case !b.Standalone:
		b.Note(a.Where, noteDatabase)
	default:
		b.step(c.actor, "SELECT", strconv.Itoa(int(a.DB)))
		c.db = a.DB
	}
}

// greet switches a connection to RESP3, if the report's answers show that protocol.
func (b *builder) greet(a *session.Action, c *connection) {
	if a.RESP3 && !c.greeted {
		b.step(c.actor, "HELLO", "3")
		c.greeted = true
	}
}

// replicate waits until the replicas of a master have its writes. master may be nil.
func (b *builder) replicate(master *host) {
	if writer := b.unreplicated[master]; writer != "" && !master.down && b.replicas(master) > 0 {
		b.step(writer, "WAIT", strconv.Itoa(b.replicas(master)), "4000")
	}
	delete(b.unreplicated, master)
}

// follow applies a command to what the builder knows of its connection, its keys and the cluster.
func (b *builder) follow(a *session.Action, c *connection) {
	if a.Is("CLIENT PAUSE", "CLIENT KILL", "CLIENT LIST", "CONFIG RESETSTAT") || a.Is("INFO") && strings.HasSuffix(a.Arg(1), "STATS") {
		b.checkAtEnd = true
	}
	c.inMulti = a.Is("MULTI") || c.inMulti && !a.Is("EXEC", "DISCARD", "RESET")
	if cmd, _ := a.Command(); a.Failure() != "" || cmd == nil && !a.Is("CLUSTER MIGRATESLOTS") {
		return
	}
	b.hasWritten = b.hasWritten || a.Writes()
	if a.Writes() && len(b.hosts) > 1 {
		holder := c.host
		if a.Is("MIGRATE") && a.Dialed() != "" {
			holder = b.at(a.Dialed())
		}
		for _, key := range a.Keys() {
			b.wrote(key, holder)
		}
	}
	if c.inMulti {
		return
	}
	if db, err := strconv.ParseUint(a.Arg(1), 10, 16); err == nil && a.Is("SELECT") && b.Standalone {
		c.db = uint16(db)
	}
	if a.Writes() && b.replicas(c.host) > 0 {
		b.unreplicated[c.host] = c.actor
	}
	b.deliver(a)
	c.subscribe(a)
	if !b.hasPuppets() {
		b.track(a, c.host)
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
	if a := c.blocking; a != nil {
		within := min(a.Took.Truncate(time.Second), 3*maxPause) + 3*time.Second
		b.step(c.actor, "recv", "within="+within.String()).Comment = b.reportedAnswer(a)
		c.blocking = nil
		b.slowSteps += int(within / (3 * time.Second))
	}
}

// subscribe follows the subscriptions of a connection.
func (c *connection) subscribe(a *session.Action) {
	switch name := a.Name(); name {
	case "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE":
		for _, channel := range a.Args[1:] {
			if s := [2]string{name, channel}; !slices.Contains(c.subscriptions, s) {
				c.subscriptions = append(c.subscriptions, s)
			}
		}
	case "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE":
		c.subscriptions = slices.DeleteFunc(c.subscriptions, func(s [2]string) bool {
			return s[0] == strings.Replace(name, "UN", "", 1) && (len(a.Args) == 1 || slices.Contains(a.Args[1:], s[1]))
		})
	}
}

// deliver reads a published message on every connection that should get it.
func (b *builder) deliver(a *session.Action) {
	if !a.Is("PUBLISH", "SPUBLISH") {
		return
	}
	for _, c := range b.connections {
		for _, s := range c.subscriptions {
			matches := s[1] == a.Args[1] || s[0] == "PSUBSCRIBE" && glob.Match(s[1], a.Args[1], false)
			if matches && (s[0] == "SSUBSCRIBE") == a.Is("SPUBLISH") && !c.host.down {
				b.receive(c)
			}
		}
	}
}

// receive reads the next message of a connection.
func (b *builder) receive(c *connection) {
	s := b.step(c.actor, "recv", "within=3s")
	if len(c.messages) > 0 {
		s.Comment, c.messages = c.messages[0], c.messages[1:]
	}
}

// end adds the last steps: they read the replies and messages that are still outstanding, and take a snapshot of the keys if the input has only writes.
func (b *builder) end() {
	b.settle()
	for _, c := range b.connections {
		if !c.host.down {
			b.collect(c)
		}
		for len(c.messages) > 0 && !c.host.down { // such as notifications
			b.receive(c)
			b.slowSteps++
		}
	}
	if b.ShowKeys && !b.Standalone {
		b.section("the keys")
		b.step("snapshot", b.hosts[0].name, "keys")
	}
}

func (b *builder) foldText(text string) string {
	folded, _ := b.fold(text).Expand(func(r scenario.Ref) (string, error) { return r.String(), nil })
	return folded
}

// words returns the words of a command for the case, with references such as $a.id in place of node IDs and addresses. ok is false if the command could
// still make a server reach another machine, or files outside its folder.
func (b *builder) words(a *session.Action, h *host) (words []scenario.Word, ok bool) {
	cmd, _ := a.Command()
	// Keys, channels and values stay as they are: a reference such as $a.addr in a key would change the key's slot.
	data := cmd != nil && cmd.HasKeys() || a.Is("PUBLISH", "SUBSCRIBE", "SPUBLISH", "SSUBSCRIBE", "CLUSTER KEYSLOT")
	for i, arg := range a.Args {
		switch {
		case i == 0, data:
			words = append(words, scenario.Lit(arg))
		case i == a.IDArgument() && b.withID(arg) != nil && !(strings.Contains(arg, ":") && unknownNode.MatchString(a.Failure())):
			words = append(words, b.withID(arg).ref("id"))
		default:
			words = append(words, b.fold(arg))
		}
	}
	at := a.HostArgument()
	if a.Dialed() != "" {
		to := b.at(a.Dialed())
		words[at], words[at+1] = to.ref("ip"), to.ref("port")
		if a.Is("CLUSTER MEET") {
			words = slices.Concat(words[:4], []scenario.Word{to.ref("cport")}, words[min(5, len(words)):])
		}
	}
	named := slices.Clone(words)
	if !session.KnownCommand(a.Args[0]) {
		words[0] = scenario.Lit(a.Arg(0)) // in lower case it could be taken for a verb of the case format
	}
	var guard loopback.Guard
	if at > 0 && a.Dialed() == "" && !guard.Host([]byte(a.Args[at])) {
		words[at] = h.ref("ip")
		if _, err := netip.ParseAddr(a.Args[at]); err != nil {
			words[at] = scenario.Lit("localhost")
		}
	}
	for i := 2; a.Is("CONFIG SET") && i+1 < len(a.Args); i += 2 {
		name := strings.ToLower(a.Args[i])
		switch _, isAbroad := errors.AsType[*loopback.Error](guard.Directive(name, a.Args[i+1])); {
		case isAbroad:
			words[i+1] = h.ref("ip")
		case a.Args[i+1] == "0":
		case name == "cluster-announce-bus-port": // other nodes would dial whatever listens there
			words[i+1] = h.ref("cport")
		case name == "cluster-announce-port":
			words[i+1] = h.ref("freeport")
		}
	}
	b.noteRewrites(a, named, words)
	words = b.withoutPassword(a, words)
	args := make([]string, len(words))
	for i, w := range words {
		args[i], _ = w.Expand(func(scenario.Ref) (string, error) { return session.LoopbackIP, nil })
	}
	if guard.Command(args...) != nil {
		b.Note(a.Where, "%.40s was left out: it could make a server reach another machine, or files outside its folder", a.Name())
		return nil, false
	}
	return words, true
}

// withoutPassword removes the AUTH option of HELLO and MIGRATE.
func (b *builder) withoutPassword(a *session.Action, words []scenario.Word) []scenario.Word {
	first := map[string]int{"HELLO": 2, "MIGRATE": 6}[a.Name()]
	for i := first; first > 0 && i < len(a.Args) && a.Arg(i) != "KEYS"; i++ {
		n := map[string]int{"HELLO AUTH": 3, "MIGRATE AUTH": 2, "MIGRATE AUTH2": 3}[a.Name()+" "+a.Arg(i)]
		if n > 0 && !b.setsPassword {
			b.Note(a.Where, "the password was left out: the nodes of the case have none")
			return slices.Delete(words, i, min(i+n, len(words)))
		}
	}
	return words
}
