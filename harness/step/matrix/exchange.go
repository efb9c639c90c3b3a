package matrix

import (
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Exchange sends commands of the cell on its connection, and returns their replies. The last command gets that many, unless it is refused.
func (c *Cell) Exchange(s Server, conn *client.Conn, commands [][]string, last int) (replies []resp.Value, err error) {
	if c.Row.Has(Live) {
		commands = slices.Clone(commands)
		for i := range commands {
			if commands[i], err = withValues(s, commands[i]); err != nil {
				return nil, err
			}
		}
	}
	conn.Inline = c.Column.has(inline)
	switch {
	case c.Column.has(flushing):
		return whileFlushing(s, conn, commands)
	case c.Row.Has(Disrupts):
		return firstReplies(conn, commands)
	case c.Column.After != nil && c.Column.has(resp3) && len(commands) == 1:
		return withPushes(conn, commands[0])
	case c.Column.has(paused) && len(commands) == 1 && last == 1:
		return whilePaused(s, conn, commands[0])
	}
	replies, err = conn.Pipeline(commands...)
	for ; err == nil && last > 1 && !replies[len(replies)-1].IsError(); last-- {
		var more resp.Value
		more, err = conn.Read(conn.Timeout)
		replies = append(replies, more)
	}
	if err == nil && conn.Surplus(false) {
		replies = append(replies, remark("SURPLUS a further reply followed"))
		conn.Close()
	}
	return replies, err
}

// remark stands among the replies for something that happened.
func remark(text string) resp.Value { return resp.Value{Kind: resp.Error, Str: []byte(text)} }

// firstReplies takes it as an answer if a command gets no reply. What is not RESP counts as none, because a snapshot may or may not be
// preceded by an empty line.
func firstReplies(conn *client.Conn, commands [][]string) (replies []resp.Value, err error) {
	for _, command := range commands {
		var reply resp.Value
		if err = conn.Write(conn.Append(nil, command)); err == nil {
			reply, err = conn.Read(conn.Timeout / 2)
		}
		switch _, malformed := errors.AsType[*resp.FormatError](err); {
		case errors.Is(err, client.ErrClosed):
			reply = remark("CLOSED by the server")
		case malformed || client.IsTimeout(err):
			reply = remark("NOTHING in RESP was received")
		case err != nil:
			return nil, err
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

// fence is a command whose reply marks a place among the messages of a connection.
var fence = []string{"ECHO", "fence"}

// withPushes returns the reply to a call with the push messages that it causes, in their order. Some are sent only when the server is idle.
func withPushes(conn *client.Conn, call []string) ([]resp.Value, error) {
	if _, err := upToFence(conn); err != nil { // other cells have caused these
		return nil, err
	}
	replies, err := upToFence(conn, call)
	if err != nil {
		return nil, err
	}
	late, err := upToFence(conn)
	if replies = append(replies, late...); replies == nil {
		replies = append(replies, remark("NOTHING was received"))
	}
	return replies, err
}

// upToFence sends commands and the fence, and returns what arrives before the reply to that.
func upToFence(conn *client.Conn, commands ...[]string) (received []resp.Value, err error) {
	var request []byte
	for _, command := range append(commands, fence) {
		request = conn.Append(request, command)
	}
	if err := conn.Write(request); err != nil {
		return nil, err
	}
	for due, end := len(commands)+1, conn.Limit(); ; {
		v, err := conn.Read(end.Left())
		if err != nil {
			return nil, err
		}
		if v.Kind != resp.Push {
			due--
		}
		if due == 0 || string(v.Str) == fence[1] { // a transaction queues the fence, and SUBSCRIBE has only pushes
			return received, nil
		}
		received = append(received, v)
	}
}

// whilePaused pauses writes until a call has returned or is counted as blocked. A remark follows the reply of one that had to wait.
func whilePaused(s Server, conn *client.Conn, call []string) (replies []resp.Value, err error) {
	admin, err := s.Dial("")
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	if _, err := admin.Do("CLIENT", "PAUSE", "60000", "WRITE"); err != nil {
		return nil, err
	}
	replies = []resp.Value{{}}
	err = conn.Write(conn.Append(nil, call))
	for end := conn.Limit(); err == nil && len(replies) == 1 && !conn.Waiting() && !conn.Closed(); {
		var info resp.Value
		if info, err = admin.Do("INFO", "clients"); strings.Contains(string(info.Str), "\nblocked_clients:1") {
			replies = append(replies, remark("PAUSED it waited for the end of the pause"))
		} else if end.Passed() {
			err = os.ErrDeadlineExceeded
		}
	}
	if _, resumed := admin.Do("CLIENT", "UNPAUSE"); err != nil || resumed != nil {
		return nil, errors.Join(err, resumed)
	}
	replies[0], err = conn.Read(conn.Timeout)
	return replies, err
}

// whileFlushing sends commands right behind another client's FLUSHALL. The server sleeps while they arrive, so it reads them before a flush
// in the background can end. The reply to FLUSHALL follows theirs.
func whileFlushing(s Server, conn *client.Conn, commands [][]string) ([]resp.Value, error) {
	other, err := s.Dial("")
	if err != nil {
		return nil, err
	}
	defer other.Close()
	if _, err := other.Do("PING"); err != nil { // the server has now accepted both connections
		return nil, err
	}
	if err := other.Write(resp.AppendCommandStrings(resp.AppendCommandStrings(nil, "DEBUG", "SLEEP", "0.01"), "FLUSHALL")); err != nil {
		return nil, err
	}
	replies, err := firstReplies(conn, commands)
	var flushed resp.Value
	for i := 0; i < 2 && err == nil; i++ {
		flushed, err = other.Read(other.Timeout)
	}
	if errors.Is(err, client.ErrClosed) && replies != nil {
		flushed, err = remark("CLOSED by the server"), nil
	}
	return append(replies, flushed), err
}
