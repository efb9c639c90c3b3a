package session

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// terminal is a window in which the report's author types. If the text names no terminals, all commands are typed in one.
type terminal struct {
	addr    string // the address of the node that its prompt shows
	machine string // the host on which its redis-cli runs; empty if the text does not say
	follows bool   // its redis-cli was started with -c, and has shown no prompt
	bare    bool   // lines without a prompt are commands
	raw     bool   // its redis-cli prints values without quotes, types or indexes (--raw)
	open    []*client
}

// client is a redis-cli that waits at a prompt, with its connection.
type client struct {
	id, machine string
	addr        Address
	last        *Action // its latest command; the fields below do not include it yet

	inMulti, subscribed bool
}

// terminals tracks the terminal windows in an imported bug report, and decides on which connection the command after each prompt is sent.
type terminals struct {
	current *terminal
	byName  map[string]*terminal
	named   bool // the text has named a terminal
	clients int
	// showsMulti is set if the text has a prompt with "(TX)", which redis-cli shows inside MULTI since Redis 6.2. A prompt without it then means that the
	// client is not in a transaction.
	showsMulti bool
	// machines holds the machine on which a command was typed, where the text says it.
	machines map[*Action]string
}

func newTerminals() terminals {
	first := &terminal{}
	return terminals{current: first, byName: map[string]*terminal{"1": first}, machines: map[*Action]string{}}
}

const terminalWord = `(?:client|terminal|session|connection|window|shell|console|tab|redis-cli|cli)`

var (
	// numbered captures the number or letter in "Client 2:". counted captures a word such as "second" or "another" in "then, in another terminal".
	numbered = lazyre.New(`(?i)(?:^\W*|\b(?:in|on|from|to|open|using|with) )` + terminalWord + `[ _#-]*(\d+|one|two|three|(?-i:[A-Z])|[a-d])\b`)
	counted  = lazyre.New(
		`(?i)(?:^\W*|\b(?:in|on|from|to|open|using|with) )(?:the |an? )?(first|original|second|third|another|other|new|separate|different) ` +
			`(?:redis )?` + terminalWord + `\b`)
	// clientPrompt captures the name in a prompt such as "client1>".
	clientPrompt = lazyre.New(`(?i)^(?:` + terminalWord + `|conn|c|t)[_-]?(\d|[a-d])$`)
)

// label switches to the terminal that a line names, as "Terminal 2:" does, and reports whether the line names one.
func (ts *terminals) label(text string) bool {
	if m := numbered.FindStringSubmatch(text); m != nil && len(text) < 100 {
		ts.switchTo(m[1])
		return true
	}
	m := counted.FindStringSubmatch(text)
	if m == nil {
		return false
	}
	name := map[string]string{"first": "1", "original": "1", "second": "2", "third": "3"}[strings.ToLower(m[1])]
	switch {
	case name != "":
	case !strings.HasSuffix(strings.ToLower(m[1]), "other"):
		name = strconv.Itoa(len(ts.byName) + 1)
	case ts.current == ts.byName["1"]:
		name = "2"
	default:
		name = "1"
	}
	ts.switchTo(name)
	return true
}

// switchTo selects a terminal. Terminal A is terminal 1, which is also the one in which the text starts.
func (ts *terminals) switchTo(name string) {
	name = strings.ToLower(name)
	if i := slices.Index([]string{"one", "two", "three"}, name); i >= 0 {
		name = strconv.Itoa(i + 1)
	} else if name[0] >= 'a' {
		name = strconv.Itoa(int(name[0]-'a') + 1)
	}
	if ts.byName[name] == nil {
		ts.byName[name] = &terminal{addr: ts.current.addr, machine: ts.current.machine}
	}
	ts.current, ts.named = ts.byName[name], true
}

func (ts *terminals) newID() string {
	ts.clients++
	return "cli" + strconv.Itoa(ts.clients)
}

// connect opens a connection to the node at a terminal's prompt.
func (ts *terminals) connect(t *terminal) *client {
	c := &client{id: ts.newID(), machine: t.machine, addr: ParseAddress(t.addr)}
	t.open = append(t.open, c)
	return c
}

// quit closes the connection that a terminal used last.
func (t *terminal) quit() { t.open = t.open[:max(0, len(t.open)-1)] }

// clientAt returns the client on which a command was typed after the prompt p. It is the terminal's most recently used client that fits the prompt in its
// node, its MULTI state and its subscriptions. If none fits, clientAt opens a new connection.
func (ts *terminals) clientAt(p promptInfo, args []string) *client {
	t, addr := ts.current, ParseAddress(ts.current.addr)
	subscribes := strings.HasSuffix(strings.ToUpper(args[0]), "SUBSCRIBE")
	for i, c := range slices.Backward(t.open) {
		waits := c.update()
		switch {
		case c.addr != addr, c.machine != t.machine && addr.IP == LoopbackIP:
		case waits && !ts.named: // a blocked client cannot send a command, so this is another window
		case ts.showsMulti && c.inMulti != p.inMulti, c.subscribed != p.subscribed && !subscribes:
		default:
			t.open = append(slices.Delete(t.open, i, i+1), c)
			return c
		}
	}
	return ts.connect(t)
}

// update applies a client's latest command to its state, and reports whether that command still waits for its reply.
func (c *client) update() (waits bool) {
	switch a := c.last; {
	case a == nil:
	case a.Is("EXEC", "DISCARD", "RESET"):
		c.inMulti, c.subscribed = false, c.subscribed && !a.Is("RESET")
	case a.Failure() != "":
	case a.Is("MULTI"):
		c.inMulti = true
	case strings.HasSuffix(a.Name(), "SUBSCRIBE"):
		c.subscribed = !strings.Contains(a.Name(), "UN") || c.subscribed && len(a.Args) > 1
	default:
		return a.Blocked && a.MayBlock() && !c.inMulti && len(a.Reply) == 0 || a.MayBlock() && a.Took > 0 && a.Reply[0] != "(nil)"
	}
	return false
}

// waiter is a blocked command for which the text has shown no answer.
type waiter struct {
	*Action
	supply int // how many elements had been written to its keys before it was sent
	// interrupted is set if the text goes on with another client.
	interrupted bool
}

// mergeRepeats removes the lines that repeat a blocked command only to show its answer, and gives that answer to the original command. For example, a
// report may show BLPOP, then an LPUSH by another client, and then the same BLPOP with its reply.
func (r *textReader) mergeRepeats() {
	if !slices.ContainsFunc(r.Actions, func(a *Action) bool { return a.Typed && a.MayBlock() }) {
		return
	}
	lastWrite := map[string]int{}
	for i, a := range r.Actions {
		if a.supplies() > 0 {
			for _, key := range a.Keys() {
				lastWrite[key] = i
			}
		}
	}
	waiting, written := map[string][]waiter{}, map[string]int{}
	var kept []*Action
	var hints Hint
	var mentions []Mention
	before := make([]int, len(r.Actions)+1) // how many of the actions before an index are kept
	for i, a := range r.Actions {
		a.Hints, hints = a.Hints|hints, 0
		a.Mentions, mentions = append(mentions, a.Mentions...), nil
		supply, writtenLater := 0, false
		for _, key := range a.Keys() {
			written[key] += a.supplies()
			supply, writtenLater = supply+written[key], writtenLater || lastWrite[key] > i
		}
		id, at := "", -1
		if a.MayBlock() && a.Typed {
			id = ParseAddress(a.Addr).String() + " " + a.Name() + " " + strings.Join(a.Args[1:], " ")
			at = r.repeated(a, waiting[id], supply, writtenLater)
		}
		switch {
		case at >= 0:
			w := waiting[id][at]
			r.Note(a.Where, "this was taken for the command that is waiting since %s, not for a new one", w.Where)
			w.Reply, w.Took, hints, mentions = a.Reply, a.Took, a.Hints, a.Mentions
			if !a.awaitsReply() {
				waiting[id] = slices.Delete(waiting[id], at, at+1)
			}
		case id != "" && a.Blocked && a.awaitsReply() && len(waiting[id]) < maxRepeats:
			waiting[id] = append(waiting[id], waiter{a, supply, i+1 < len(r.Actions) && r.Actions[i+1].Conn != a.Conn})
			fallthrough
		default:
			kept = append(kept, a)
		}
		before[i+1] = len(kept)
	}
	r.Mentions = append(mentions, r.Mentions...)
	for _, l := range r.Listings {
		l.After = before[l.After]
	}
	r.Actions = kept
}

// repeated recognizes a blocking command, such as BLPOP, that a bug report shows a second time only to show its late reply. It returns the index in
// waiting of the first showing, or -1 if the command is new. supply is how many elements have been written to the command's keys so far, and
// writtenLater is set if a later command writes more.
func (r *textReader) repeated(a *Action, waiting []waiter, supply int, writtenLater bool) int {
	if len(waiting) == 0 || a.Where == waiting[0].Where {
		return -1
	}
	// A blocked client cannot send a command, so the same command on the same connection may be a repeat.
	own := slices.IndexFunc(waiting, func(w waiter) bool { return w.Conn == a.Conn })
	if own >= 0 && waiting[own].interrupted && (!a.awaitsReply() || supply == waiting[own].supply) {
		return own
	}
	// The answer belongs to the first waiter if a new client could not have got it: the reply took time although the elements were already written and no
	// more follow, or the waiters have taken all the elements.
	fresh := supply - waiting[0].supply
	if a.Succeeded() && a.Reply[0] != "(nil)" && a.Reply[0] != "QUEUED" && fresh > 0 && !writtenLater && (a.Took > 0 || fresh <= len(waiting)) {
		return 0
	}
	if own >= 0 || !r.named && !a.awaitsReply() {
		r.Note(a.Where, "the same command is still waiting; if this line only shows its answer, delete the command here")
	}
	return -1
}

// supplies returns how many elements a command may add to a key, and so how many blocked commands it may wake. For example, it is 2 for "LPUSH k a b".
func (a *Action) supplies() int {
	switch {
	case !a.Writes() || a.MayBlock() || a.Failure() != "":
		return 0
	case a.Is("LPUSH", "RPUSH"):
		return len(a.Args) - 2
	case a.Is("ZADD"):
		return len(a.Args)/2 - 1
	}
	return 1
}

// separateMachines replaces the loopback address with the machine's name if commands on several machines go to the same loopback port. For example,
// 127.0.0.1:6379 on host1 and on host2 are two nodes.
func (r *textReader) separateMachines() {
	first, shared := map[Address]string{}, map[Address]bool{}
	for _, a := range r.Actions {
		if addr, machine := ParseAddress(a.Addr), r.machines[a]; machine != "" && addr.IP == LoopbackIP {
			if first[addr] == "" {
				first[addr] = machine
			}
			shared[addr] = shared[addr] || first[addr] != machine
		}
	}
	for a, machine := range r.machines {
		if addr := ParseAddress(a.Addr); machine != "" && shared[addr] {
			a.Addr = machine + ":" + addr.Port
		}
	}
}
