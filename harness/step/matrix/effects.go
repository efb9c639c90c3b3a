package matrix

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// blameEffect returns the lines that only one of two answers has, if all are of one kind of effect, and the command that shows those.
// A change in what many commands replicate or count is then one cause.
func blameEffect(wanted, given []string) (command string, want, got []string) {
	without := func(lines, others []string) []string {
		return slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) })
	}
	want, got = without(wanted, given), without(given, wanted)
	for prefix, command := range map[string]string{causekey.Counted: "INFO", causekey.Replicated: "PSYNC"} {
		other := func(line string) bool { return !strings.HasPrefix(line, prefix) }
		if lines := slices.Concat(want, got); len(lines) > 0 && !slices.ContainsFunc(lines, other) {
			orNothing := func(lines []string) []string { return append(lines, prefix+"nothing more")[:max(1, len(lines))] }
			return command, orNothing(want), orNothing(got)
		}
	}
	return "", nil, nil
}

// watcher runs the cells of one row, and adds to each answer the effects that its column compares.
type watcher struct {
	Server
	conn *client.Conn // nil until it is needed
	// drained has the effects that were read after the last cell, so that they show only what the next one does.
	drained      modifiers
	acknowledged bool // the replica has sent a sign of life during this row
	tracked      int  // how many keys the server tracked after the last cell
}

// leave ends the watcher's connection, so that no call meets it.
func (w *watcher) leave() {
	if w.conn != nil {
		w.conn.Leave(w.conn.Timeout)
		w.conn = nil
	}
}

func (w *watcher) send(commands ...[]string) ([]resp.Value, error) {
	if err := w.connect(); err != nil {
		return nil, err
	}
	return w.conn.Pipeline(commands...)
}

// connect opens the watcher's connection, unless it has one.
func (w *watcher) connect() (err error) {
	if w.conn == nil {
		w.conn, err = w.Dial("")
	}
	return err
}

func (w *watcher) answer(c *Cell) ([]string, error) {
	if c.Column.has(follows) && slices.Contains(c.Call, Cursor) {
		return c.follow(w)
	}
	wanted := c.Column.modifiers & (counts | stream | topology)
	stale := wanted &^ w.drained
	if w.drained = wanted; stale != 0 {
		if _, err := w.effects(c); err != nil {
			return nil, err
		}
	}
	lines, err := c.send(w)
	if err != nil {
		return nil, err
	}
	effects, err := w.effects(c)
	return append(lines, effects...), err
}

// effects returns what has happened since it was last called.
func (w *watcher) effects(c *Cell) (lines []string, err error) {
	if c.Row.Has(Disrupts) {
		defer w.leave()
	}
	for _, observe := range []struct {
		wanted bool
		name   string
		lines  func() ([]string, error)
	}{
		{c.Column.has(counts), causekey.Counted, func() ([]string, error) { return w.counted(c) }},
		// A replica that acknowledges nothing would delay changes of the topology.
		{c.Column.has(stream) && (!c.Row.Has(Disrupts) || c.Row.Has(Writes)), causekey.Replicated, w.replicated},
		{c.Column.has(topology), causekey.Afterwards, w.ownLine},
	} {
		if !observe.wanted {
			continue
		}
		seen, err := observe.lines()
		if err != nil {
			return nil, err
		}
		for _, line := range seen {
			lines = append(lines, observe.name+line)
		}
	}
	if c.Column.has(counts) {
		_, err = w.send([]string{"CONFIG", "RESETSTAT"})
	}
	return lines, err
}

var (
	// counters begin the fields of INFO that only commands change.
	counters = []string{"cmdstat_", "errorstat_", "keyspace_", "expired_keys:", "expired_subkeys:", "expired_fields:", "total_error_replies:"}
	duration = lazyre.New(`,usec\w*=[^,]*`)
)

// counted returns the counters that are not zero, without those of the harness's own commands.
func (w *watcher) counted(c *Cell) (lines []string, err error) {
	own := []string{"config|resetstat", "info", "echo", "replconf"}
	if c.Column.has(beside) {
		own = append(own, "ping", "del", "rpush")
	}
	replies, err := w.send([]string{"INFO", "commandstats", "errorstats", "stats"})
	if err != nil {
		return nil, err
	}
	for line := range strings.SplitSeq(string(replies[0].Str), "\r\n") {
		switch name, value, _ := strings.Cut(line, ":"); {
		case name == "tracking_total_keys":
			n, _ := strconv.Atoi(value) // what is no number counts as none
			if n != w.tracked {
				lines = append(lines, name+":"+strconv.Itoa(n-w.tracked))
			}
			w.tracked = n
		case value == "0", slices.Contains(own, strings.TrimPrefix(name, "cmdstat_")):
		case slices.ContainsFunc(counters, func(prefix string) bool { return strings.HasPrefix(line, prefix) }):
			lines = append(lines, duration.ReplaceAllString(line, ""))
		}
	}
	slices.Sort(lines)
	return lines, nil
}

// replicaConn names the connection on which the harness is a replica. No case can use such a name.
const replicaConn = "replica of the rows"

// replica returns the connection of a replica that is online and acknowledges nothing. It is closed if the server does not admit one.
func (w *watcher) replica() (*client.Conn, error) {
	if conn := w.Kept()[replicaConn]; conn != nil {
		return conn, nil
	}
	// The first request makes the server keep a backlog, so that the second needs no snapshot.
	request := []string{"PSYNC", "?", "-1"}
	for {
		conn, err := w.Dial("")
		if err != nil {
			return nil, err
		}
		w.Kept()[replicaConn] = conn
		reply, _ := conn.Do(request...) // a crash shows in the cell
		if strings.HasPrefix(string(reply.Str), "CONTINUE") {
			return conn, nil
		}
		conn.Leave(conn.Timeout)
		words := strings.Fields(string(reply.Str))
		if len(words) != 3 || words[0] != "FULLRESYNC" || request[1] != "?" {
			return conn, nil
		}
		offset, _ := strconv.Atoi(words[2]) // the server refuses a wrong one
		request = []string{"PSYNC", words[1], strconv.Itoa(offset + 1)}
	}
}

// replicated returns the commands that the replica receives before a write of the watcher's.
func (w *watcher) replicated() (lines []string, err error) {
	replica, err := w.replica()
	if err != nil || replica.Closed() {
		return []string{"no replica is connected"}, err
	}
	if !w.acknowledged { // a master drops a replica that is silent for a minute
		w.acknowledged = true
		_ = replica.Write(resp.AppendCommandStrings(nil, "REPLCONF", "ACK", "0")) // the read shows a closed connection
	}
	mark := []string{"SET", ownTag + "mark", "1"}
	replies, err := w.send(mark, []string{"TIME"})
	if err != nil || replies[0].IsError() {
		return nil, err
	}
	now, _ := strconv.ParseInt(append(stringsOf(replies[1]), "")[0], 10, 64) // without it, times are compared as they are
	for end := replica.Limit(); ; {
		v, err := replica.Read(end.Left())
		if err != nil {
			replica.Close()
			return append(lines, "the stream ends"), nil //nolint:nilerr // that is the answer
		}
		command := stringsOf(shortened(v))
		if slices.EqualFunc(command, mark, strings.EqualFold) {
			return lines, nil
		}
		for i, word := range command {
			command[i] = relative(word, now)
		}
		if line := ownKeys.ReplaceAllString(Spell(command), anyKey); !strings.EqualFold(line, "PING") {
			lines = append(lines, line)
		}
	}
}

// Duration is the time to live in the calls of a row, in seconds or in milliseconds.
const Duration = 100_000_000

// relative returns a time in milliseconds by its distance from now, which is in seconds, if a call of the last minute can have led to it.
func relative(word string, now int64) string {
	ms, err := strconv.ParseInt(word, 10, 64)
	for _, distance := range []int64{0, Duration / 1000, Duration} {
		if age := now + distance - ms/1000; err == nil && now > 0 && 0 <= age && age < 60 {
			return "now+" + strconv.FormatInt(distance, 10) + "s"
		}
	}
	return word
}

var busy = lazyre.New(`_(in_progress|scheduled):1`)

// ownLine waits for the end of a save in the background, and returns the flags, the master and the slots of the node.
func (w *watcher) ownLine() ([]string, error) {
	if err := w.connect(); err != nil {
		return nil, err
	}
	for end := w.conn.Limit(); ; time.Sleep(20 * time.Millisecond) {
		replies, err := w.send([]string{"INFO", "persistence"}, []string{"CLUSTER", "NODES"})
		if err != nil {
			return nil, err
		}
		if busy.Match(replies[0].Str) && !end.Passed() {
			continue
		}
		for line := range strings.Lines(string(replies[1].Str)) {
			if f := strings.Fields(line); len(f) > 7 && strings.Contains(f[2], "myself") {
				own := strings.Join(slices.Concat(f[2:4], f[8:]), " ")
				return w.Text(fence, resp.Value{Kind: resp.Bulk, Str: []byte(own)}), nil
			}
		}
		return nil, nil
	}
}
