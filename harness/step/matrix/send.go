package matrix

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Server is the node that a row is sent to.
type Server interface {
	// Send sends commands on the connection of a cell, and returns their replies. The last command gets that many, unless it is refused.
	Send(c *Cell, commands [][]string, last int) ([]resp.Value, error)
	// Received returns what the subscriber and the blocked client of the last cell got after its commands and [Cell.Release].
	Received() [2]Received
	// Text returns the folded and masked lines of a reply to a call.
	Text(call []string, reply resp.Value) []string
	// Lacks reports whether a reply is this server's own way to refuse a command that it does not have.
	Lacks(call, reply []string) bool
	// Dial returns a new connection to the node of the case that has a name, or to this one if the name is empty.
	Dial(node string) (*client.Conn, error)
	// Leave closes such a connection, so that the next cell does not meet its subscriptions or its blocked command.
	Leave(conn *client.Conn)
	// Lookup returns the value of a reference such as $p.id. This node stands in for an actor that the case does not have.
	Lookup(ref scenario.Ref) (string, error)
	// Kept holds connections to this node by name, and closes them when the case ends.
	Kept() map[string]*client.Conn
}

// These begin the answers of cells that have no reply.
const (
	notSent    = "not sent: "
	notReached = "not reached"
	noBounds   = "no bounds"
)

// isRefused follows the name of a helper in the answer of a cell whose call it could not prepare.
const isRefused = " is refused: "

const queued, aborted = "+QUEUED", "-EXECABORT"

// Send sends the cells of a row, one after another, and returns an answer for each. Nothing is sent that triggers a bug of the reference.
// After an error, the answers end before the cell that had it; see [Abort].
func Send(s Server, cells []Cell, reference bugs.Detectors) (answers []string, err error) {
	w := &watcher{Server: s}
	defer w.leave()
	for i := range cells {
		c := cells[i]
		if why := c.held(reference); why != "" {
			answers = append(answers, notSent+why)
			continue
		}
		if !c.resolve(answers) {
			answers = append(answers, noBounds)
			continue
		}
		lines, err := w.answer(&c)
		if err != nil {
			return answers, err
		}
		if c.Number == 1 && (unknown.MatchString(lines[0]) || s.Lacks(c.Call, lines[:1])) {
			return slices.Repeat([]string{translate(c.Row, missingWord, expand)}, len(cells)), nil
		}
		answers = append(answers, strings.Join(lines, lineBreak))
	}
	return answers, nil
}

// Abort completes the answers of a row whose next cell got no reply. what says what happened instead.
func Abort(cells []Cell, answers []string, what string) []string {
	return slices.Concat(answers, []string{what}, slices.Repeat([]string{notReached}, len(cells)-len(answers)-1))
}

// unknown matches how Redis and its forks refuse a command that they do not have.
var unknown = lazyre.New(`(?i)^-"?ERR (unknown command|unknown subcommand '|Unknown \w+ command called from script)`)

// held returns why a cell is not sent, or "".
func (c *Cell) held(reference bugs.Detectors) string {
	if c.Row.Held != "" {
		return c.Row.Held
	}
	bug := cmp.Or(reference.Cell(bytesOf(c.Call), c.Column.Name), reference.Command(bytesOf(c.Call)))
	if bug == "" && c.Column.has(inScript) {
		_, observed := c.request()
		bug = reference.Command(bytesOf(observed[0]))
	}
	if bug == "" && c.Alone() { // only such a cell does more than read and write keys
		bug = reference.Case(c.bare())
	}
	if bug != "" {
		return "the reference has bug " + bug
	}
	return ""
}

func bytesOf(words []string) [][]byte {
	argv := make([][]byte, len(words))
	for i, word := range words {
		argv[i] = []byte(word)
	}
	return argv
}

func (c *Cell) send(s Server) (lines []string, err error) {
	if c.Row.Has(directive) {
		return c.configure(s)
	}
	if c.Column.has(anyMode) {
		return c.sendInMode(s)
	}
	before, observed := c.request()
	commands := append(commandsOf(before), observed...)
	replies, err := s.Send(c, commands, confirmations(commands[len(commands)-1]))
	if err != nil {
		return nil, err
	}
	for i, h := range before {
		if replies[i].IsError() {
			return []string{h.Command[0] + isRefused + resp.Quote(replies[i].Str)}, nil
		}
	}
	replies = replies[len(before):]
	if c.readsBack() {
		return c.readBackLines(s, replies), nil
	}
	if c.Column.has(inMulti) {
		replies = c.ofTransaction(replies[0], replies[1])
	}
	for _, reply := range replies {
		lines = append(lines, c.text(s, reply)...)
	}
	if c.watches() {
		lines = append(lines, c.bystanderLines(s)...)
	}
	return lines, nil
}

// ofTransaction returns the reply that a call has in that of EXEC. If it has none there, it returns both replies.
func (c *Cell) ofTransaction(call, exec resp.Value) []resp.Value {
	commands := 1
	if c.Column.has(beside) {
		commands++
	}
	if call.Kind == resp.SimpleString && string(call.Str) == queued[1:] && exec.Kind == resp.Array && len(exec.Elems) == commands {
		return exec.Elems[commands-1:]
	}
	if call.IsError() && exec.IsError() && strings.HasPrefix(string(exec.Str), aborted[1:]+" ") {
		exec.Str = []byte(aborted[1:])
	}
	return []resp.Value{call, exec}
}

// text returns the lines of a reply, or only its type if its value varies.
func (c *Cell) text(s Server, reply resp.Value) []string {
	if c.Row.Has(Varies) && !reply.IsError() && !reply.IsNull() && (reply.Kind != resp.SimpleString || len(reply.Str) > len(queued)) {
		return []string{string(reply.Kind) + mask.Any}
	}
	if c.Row.Has(Live) {
		return liveText(s, c.Call, c.Row.Traits, reply)
	}
	return s.Text(c.Call, reply)
}

// configure sets a directive, reads it back and restores it. That is one transaction, so that the value has no time to take effect. The
// answer has what was read only if that is not what was set.
func (c *Cell) configure(s Server) ([]string, error) {
	get := []string{"CONFIG", "GET", c.Row.Name}
	replies, err := s.Send(c, [][]string{get}, 1)
	if err != nil {
		return nil, err
	}
	if len(replies[0].Elems) != 2 {
		return []string{noDirective}, nil
	}
	restore := []string{"CONFIG", "SET", c.Row.Name, string(replies[0].Elems[1].Str)}
	if replies, err = s.Send(c, [][]string{{"MULTI"}, c.Call, get, restore, {"EXEC"}}, 1); err != nil {
		return nil, err
	}
	exec := replies[len(replies)-1]
	if len(exec.Elems) != 3 {
		return s.Text(c.Call, replies[1]), nil
	}
	lines, read := s.Text(c.Call, exec.Elems[0]), exec.Elems[1]
	if !exec.Elems[0].IsError() && (len(read.Elems) != 2 || string(read.Elems[1].Str) != c.Call[3]) {
		lines = append(lines, s.Text(get, read)...)
	}
	return lines, nil
}

// noDirective is the answer of a server whose CONFIG GET does not know a directive.
const noDirective = "no such directive"
