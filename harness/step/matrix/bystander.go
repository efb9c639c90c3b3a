package matrix

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// In a column with +beside, the answer of a cell also has the next reply of the subscriber and that of the blocked client, unless the call
// has left them alone. Each of those lines begins with the client's command.

// bystanders are the commands of the two clients.
var bystanders = [2]string{"SSUBSCRIBE", "BLPOP"}

// Received is the next reply of a bystander, or what happened instead.
type Received struct {
	Reply   resp.Value
	Instead string
}

const released = "released"

// Release returns the commands that serve the blocked client after the call, if it still waits. The subscriber sends PING.
func (c *Cell) Release() [][]string {
	_, block := c.Beside()
	return [][]string{{"DEL", block[1]}, {"RPUSH", block[1], released}}
}

// undisturbed returns the replies of bystanders that the call has left alone.
func (c *Cell) undisturbed() [2][]string {
	_, block := c.Beside()
	return [2][]string{{"*2", `  "pong"`, `  ""`}, {"*2", "  " + strconv.Quote(block[1]), "  " + strconv.Quote(released)}}
}

// watches reports whether the answer has the bystanders. Whether they are old enough for MAXAGE depends on the clock; its row is counted as
// masked.
func (c *Cell) watches() bool { return c.Column.has(beside) && !slices.Contains(c.Call, "MAXAGE") }

func (c *Cell) bystanderLines(s Server) (lines []string) {
	for i, h := range s.Received() {
		own := []string{h.Instead}
		if h.Instead == "" {
			own = s.Text(bystanders[i:i+1], h.Reply)
		}
		if !slices.Equal(own, c.undisturbed()[i]) {
			for _, line := range own {
				lines = append(lines, bystanders[i]+": "+line)
			}
		}
	}
	return lines
}

// split returns the lines of an answer that belong to the call, and those of each bystander.
func (c *Cell) split(answer string) (call []string, others [2][]string) {
	for _, line := range Lines(answer) {
		name, rest, _ := strings.Cut(line, ": ")
		if i := slices.Index(bystanders[:], name); i >= 0 {
			others[i] = append(others[i], rest)
		} else {
			call = append(call, line)
		}
	}
	for i := range others {
		if others[i] == nil && c.watches() {
			others[i] = c.undisturbed()[i]
		}
	}
	return call, others
}

// Blame returns the first command whose replies differ in two answers of the cell, and those replies.
func (c *Cell) Blame(wanted, given string) (command string, want, got []string) {
	if c.Column.has(anyMode) {
		want, got = Lines(wanted), Lines(given)
		return c.Column.suspect(want, got).blame(c.Row.Command(), want, got)
	}
	if c.readsBack() {
		return c.blameReadBack(Lines(wanted), Lines(given))
	}
	want, wantOthers := c.split(wanted)
	got, gotOthers := c.split(given)
	for i, name := range bystanders {
		if slices.Equal(want, got) && !slices.Equal(wantOthers[i], gotOthers[i]) {
			return name, wantOthers[i], gotOthers[i]
		}
	}
	if name, wantEffect, gotEffect := blameEffect(want, got); name != "" && c.Row.Has(Live) {
		return name, wantEffect, gotEffect
	}
	return c.Row.Command(), want, got
}

// Reply returns the lines of an answer that the call itself got. It is nil if the call could not be prepared.
func (c *Cell) Reply(answer string) []string {
	if helper, _, refused := strings.Cut(answer, isRefused); refused && !strings.Contains(helper, " ") {
		return nil
	}
	own, _ := c.split(answer)
	return own
}
