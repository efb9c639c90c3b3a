package matrix

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Some columns of a sheet first put the connection into client modes, such as MONITOR. There, each cell has its own connection. The cell sends its
// call and then a fence, a command with a known reply. The cell's answer is all that arrives before that reply, so no cell waits for a message that
// may never come.

// mode is a client mode: a state of a connection, such as MONITOR or SUBSCRIBE, that changes what its commands may do, or what it receives.
type mode struct {
	modifier modifiers
	// command, such as "CLIENT TRACKING", stands for the client mode in the names of causes.
	command string
	// enter is the command that puts a connection into the client mode. It gets exactly one reply, which shows whether the server supports the
	// mode.
	enter Helper
	// refusal is the start of the error for a command that the client mode does not allow. It is empty if the mode allows all commands.
	refusal string
}

var (
	repliesOn  = Helper{[]string{"CLIENT", "REPLY", "ON"}, "+OK"}
	repliesOff = []string{"CLIENT", "REPLY", "OFF"}
)

// modes is in the order in which a connection enters them. MONITOR is last, because its lines would come between the replies of the others.
var modes = []*mode{
	{silent, "CLIENT REPLY", repliesOn, ""},
	{tracking, "CLIENT TRACKING", Helper{[]string{"CLIENT", "TRACKING", "ON"}, "+OK"}, ""},
	// The sheet's calls publish to the channel "1".
	{subscribed, "SUBSCRIBE", Helper{Command: []string{"SUBSCRIBE", "1"}}, "-ERR Can't execute '"},
	{monitoring, "MONITOR", Helper{[]string{"MONITOR"}, "+OK"}, "-ERR Replica can't interact with the keyspace"},
}

// modes returns the client modes, such as MONITOR, in which the column sends its calls.
func (c *Column) modes() []*mode {
	return slices.DeleteFunc(slices.Clone(modes), func(m *mode) bool { return !c.has(m.modifier) })
}

// checkModes returns an error if the column's client modes cannot be combined with its other modifiers.
func (c *Column) checkModes() error {
	if c.has(anyMode) && c.has(beside) {
		return errors.New("a mode excludes beside")
	}
	isInRESP2 := c.has(subscribed) && !c.has(resp3)
	if isInRESP2 && c.has(monitoring|silent|inMulti|inScript|asking) {
		return errors.New("without resp3, subscribed excludes monitoring, silent, multi, script and asking, whose commands a subscriber may not send")
	}
	return nil
}

// NoReply is the first line of a cell's answer if the call has got no reply.
const NoReply = "no reply"

// These prefixes mark the lines of an answer that are not the reply to the call.
const (
	// also marks a push message, or a line of MONITOR.
	also = "also: "
	// deleted marks what arrives when the cell deletes its keys after the call. Those lines show which of the keys exist, and which are still
	// tracked.
	deleted = "DEL: "
)

// monitorLine matches the time and the client in a line of MONITOR.
var monitorLine = lazyre.New(`^\d+\.\d{6} \[(\d+) \S+\] `)

func isMonitorLine(v resp.Value) bool { return v.Kind == resp.SimpleString && monitorLine.Match(v.Str) }

// isReply reports whether v is the reply to a command, as opposed to a message that the server sends unasked. In RESP3, the replies of SUBSCRIBE and
// its relatives are push messages, and count as replies.
func isReply(v resp.Value) bool {
	if v.Kind == resp.Push {
		return len(v.Elems) > 0 && bytes.HasSuffix(v.Elems[0].Str, []byte("subscribe"))
	}
	return !isMonitorLine(v)
}

// sendInMode sends the cell's call on a new connection in the column's client modes, such as MONITOR, and returns the lines of the answer.
func (c *Cell) sendInMode(s Server) ([]string, error) {
	conn, err := s.Dial("")
	if err != nil {
		return nil, err
	}
	defer s.Leave(conn)
	conn.Inline = c.Column.has(inline)
	greeting := c.Greeting()
	firstMode := len(greeting) - len(c.Column.modes())
	for i, h := range greeting {
		reply, err := conn.Do(h.Command...)
		if err != nil {
			return nil, err
		}
		if reply.IsError() && i >= firstMode {
			return []string{h.Command[0] + isRefused + s.Text(h.Command, reply)[0]}, nil
		}
	}
	if c.Column.has(tracking) && c.Row.Has(Writes) && c.keys != nil { // read the keys, so that they are tracked and the call invalidates them
		if _, err := conn.Do(append([]string{"EXISTS"}, c.keys...)...); err != nil {
			return nil, err
		}
	}
	received, err := c.callInMode(conn)
	if err != nil {
		return nil, err
	}
	lines := c.linesInMode(s, c.withoutHelpers(received))
	if c.Column.has(tracking|silent) && c.keys != nil && !conn.Closed() {
		del := append([]string{"DEL"}, c.keys...)
		if received, err = c.untilFence(conn, del); err != nil {
			return nil, err
		}
		for _, v := range received {
			lines = append(lines, labeled(deleted, s.Text(del, v))...)
		}
	}
	for i, line := range lines {
		lines[i] = ownKeys.ReplaceAllString(line, anyKey)
	}
	return lines, nil
}

// callInMode sends the call, and returns what arrives for it. Under CLIENT REPLY OFF, it turns replies on again after the call, so that the fence,
// the command that marks the end of the answer, gets its reply.
func (c *Cell) callInMode(conn *client.Conn) (received []resp.Value, err error) {
	before, observed := c.request()
	commands, resume := append(commandsOf(before), observed...), repliesOn
	switch {
	case c.Column.has(silent):
		commands = slices.Insert(commands, 0, repliesOff)
		if c.Row.Name == "MULTI" || strings.HasSuffix(c.Row.Name, "SUBSCRIBE") { // the server would queue or refuse CLIENT REPLY
			resume = Helper{[]string{"RESET"}, "+RESET"}
		}
	case c.Row.Name == "CLIENT REPLY":
	case conn.Serial && !c.Row.Has(Disrupts): // on this connection, no command may be pipelined behind the call
		return conn.Pipeline(commands...)
	default:
		return c.untilFence(conn, commands...)
	}
	received, err = c.untilFence(conn, append(commands, resume.Command)...)
	for i, v := range slices.Backward(received) {
		if v.Kind == resp.SimpleString && string(v.Str) == resume.Reply[1:] {
			return received[:i], err
		}
	}
	return received, err
}

// untilFence sends commands and then the fence, a command with a known reply, and returns what arrives before that reply. A client mode may refuse
// or queue the fence, whose reply then cannot be recognized, so untilFence also counts the replies.
func (c *Cell) untilFence(conn *client.Conn, commands ...[]string) (received []resp.Value, err error) {
	var request []byte
	due := 0
	for _, command := range append(commands, fence) {
		request, due = conn.Append(request, command), due+confirmations(command)
	}
	if err := conn.Write(request); err != nil {
		return nil, err
	}
	for end := conn.Limit(); ; {
		v, err := conn.Read(end.Left())
		switch {
		case errors.Is(err, client.ErrClosed) && c.Row.Has(Disrupts):
			return append(received, remark("CLOSED by the server")), nil
		case err != nil:
			return nil, err
		case isMonitorLine(v) && bytes.HasSuffix(v.Str, []byte(strconv.Quote(fence[1]))):
			continue
		case v.IsError() && len(commands) == 1 && len(received) == 0: // a refused call gets one error, even SUBSCRIBE with several channels
			due = 1
		case isReply(v):
			due--
		}
		if due == 0 || string(v.Str) == fence[1] {
			return received, nil
		}
		received = append(received, v)
	}
}

// withoutHelpers leaves out the usual replies to the commands around the call, such as ASKING, MULTI and EXEC.
func (c *Cell) withoutHelpers(received []resp.Value) []resp.Value {
	before, _ := c.request()
	for _, h := range before {
		if i := slices.IndexFunc(received, isReply); i >= 0 && resp.Text(received[i]) == h.Reply {
			received = slices.Delete(received, i, i+1)
		}
	}
	var replies []int
	for i, v := range received {
		if isReply(v) {
			replies = append(replies, i)
		}
	}
	if !c.Column.has(inMulti) || len(replies) != 2 {
		return received
	}
	call, exec := replies[0], replies[1]
	received = slices.Replace(received, exec, exec+1, c.ofTransaction(received[call], received[exec])...)
	return slices.Delete(received, call, call+1)
}

// linesInMode returns the text of what has arrived for the call, in the order of arrival.
func (c *Cell) linesInMode(s Server, received []resp.Value) (lines []string) {
	replied := false
	for _, v := range received {
		switch {
		case isMonitorLine(v):
			line := monitorLine.ReplaceAllString(string(v.Str), mask.Any+" [$1 "+mask.Any+"] ")
			lines = append(lines, labeled(also, s.Text(fence, resp.Value{Kind: resp.SimpleString, Str: []byte(line)}))...)
		case !isReply(v):
			lines = append(lines, labeled(also, s.Text(fence, v))...)
		default:
			lines, replied = append(lines, c.text(s, v)...), true
		}
	}
	if !replied {
		return append([]string{NoReply}, lines...)
	}
	return lines
}

func labeled(label string, lines []string) (out []string) {
	for _, line := range lines {
		out = append(out, label+line)
	}
	return out
}

// ownLines returns the lines of an answer that are the reply to the call.
func ownLines(lines []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.HasPrefix(line, also) || strings.HasPrefix(line, deleted) })
}

// kindOfLine describes the first of lines in words, such as "a push message", for the name of a cause.
func kindOfLine(lines []string) string {
	switch {
	case len(lines) == 0:
		return "nothing more"
	case strings.HasPrefix(lines[0], also+"+"):
		return "a line of MONITOR"
	case strings.HasPrefix(lines[0], also):
		return "a push message"
	case strings.HasPrefix(lines[0], deleted+":"):
		return "the reply to a later DEL"
	case strings.HasPrefix(lines[0], deleted):
		return "a message at a later DEL"
	}
	return "a reply"
}

// suspect returns the one of the column's client modes that best explains why two answers differ. A server that lacks a mode then gets the same
// cause for it, whichever other mode comes with it.
func (c *Column) suspect(want, got []string) *mode {
	own := c.modes()
	for _, m := range own {
		if strings.HasPrefix(got[0], m.enter.Command[0]+isRefused) {
			return m
		}
	}
	if c.has(silent) && want[0] == NoReply && got[0] != NoReply {
		return own[0]
	}
	return own[len(own)-1]
}

// blame returns the command to blame for two different answers in this client mode, and the lines by which to name the difference. It blames the
// command that enters the mode, such as MONITOR, unless the reply to the call itself is wrong. Otherwise a server that lacks or ignores a client
// mode would get one cause for every command.
func (m *mode) blame(command string, want, got []string) (_ string, wanted, given []string) {
	if refusal, refused := strings.CutPrefix(got[0], m.enter.Command[0]+isRefused); refused {
		return m.command, []string{cmp.Or(m.enter.Reply, "*3")}, []string{refusal}
	}
	wanted, given = ownLines(want), ownLines(got)
	switch {
	case slices.Equal(wanted, given):
		same := 0
		for same < min(len(want), len(got)) && want[same] == got[same] {
			same++
		}
		expected, found := kindOfLine(want[same:]), kindOfLine(got[same:])
		if found == expected {
			found = "another one"
		}
		return m.command, []string{expected}, []string{found}
	case len(wanted) == 0 || len(given) == 0:
		return command, want, got
	case wanted[0] == NoReply:
		return m.command, []string{"silence"}, []string{"a reply"}
	case m.refusal != "" && (strings.HasPrefix(wanted[0], m.refusal) || strings.HasPrefix(given[0], m.refusal)):
		return m.command, wanted, given
	}
	return command, wanted, given
}
