package matrix

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/answer/payload"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// In a [ReadsBack] row, each call stores a value. The cell then reads, dumps and deletes its key. Unless the call is refused, the cell's answer has
// those replies too, each line prefixed with its command, as in "GET: ".

// readers has, for each type, the commands that read a whole value.
var readers = map[string][][]string{
	"string":     {{"GET", Key}},
	"list":       {{"LRANGE", Key, "0", "-1"}, {"LINDEX", Key, "-1"}},
	"set":        {{"SMEMBERS", Key}},
	"hash":       {{"HGETALL", Key}},
	"sorted-set": {{"ZRANGE", Key, "0", "-1", "WITHSCORES"}, {"ZREVRANGE", Key, "0", "-1"}},
	"stream":     {{"XINFO", "STREAM", Key, "FULL"}, {"XREVRANGE", Key, "+", "-"}},
}

// readsBack reports whether the cell reads, dumps and deletes its key after the call. In a transaction, a script or a client mode such as MONITOR,
// a cell only sends its call.
func (c *Cell) readsBack() bool {
	return c.Row.Has(ReadsBack) && c.keys != nil && !c.Column.has(inMulti|inScript|anyMode)
}

// afterCall returns the commands that read, dump and delete the cell's key after the call. It returns nil if the cell does not read back.
func (c *Cell) afterCall() (commands [][]string) {
	if !c.readsBack() {
		return nil
	}
	for _, command := range slices.Concat(readers[c.Row.Type], [][]string{{"DUMP", Key}, {"DEL", Key}}) {
		command = slices.Clone(command)
		command[slices.Index(command, Key)] = c.keys[0]
		commands = append(commands, command)
	}
	return commands
}

// readBackLines returns the cell's answer. replies has the reply to the call, followed by the replies to the commands of [Cell.afterCall].
func (c *Cell) readBackLines(s Server, replies []resp.Value) []string {
	lines := c.text(s, replies[0])
	if replies[0].IsError() {
		return lines
	}
	after := c.afterCall()
	for i, command := range after {
		reply, traits := replies[1+i], Traits(0)
		switch {
		case command[0] == "SMEMBERS" || command[0] == "HGETALL":
			traits = Unordered
		case command[0] == "DUMP" && reply.Kind == resp.Bulk && !reply.IsNull():
			reply.Str = withoutOrder(reply.Str)
		}
		lines = append(lines, labeled(command[0]+": ", liveText(s, command, traits, reply))...)
	}
	for _, surplus := range replies[1+len(after):] {
		lines = append(lines, c.text(s, surplus)...)
	}
	return lines
}

// withoutOrder describes a DUMP payload by its length and the sum of its bytes, which do not depend on the order of a hash table's members.
func withoutOrder(dumped []byte) []byte {
	p, _ := payload.Read(dumped)
	sum := 0
	for _, b := range []byte(p.Body) {
		sum += int(b)
	}
	return fmt.Appendf(nil, "%d bytes whose sum is %d", len(p.Body), sum)
}

// blameReadBack compares two answers of a row that stores a value and then reads it back ([ReadsBack]), such as RESTORE followed by DUMP. It returns
// the first of those commands whose replies differ, and both replies.
func (c *Cell) blameReadBack(wanted, given []string) (command string, want, got []string) {
	if wanted[0] != given[0] {
		return c.Row.Command(), wanted[:1], given[:1]
	}
	for _, after := range c.afterCall() {
		of := func(answer []string) (lines []string) {
			for _, line := range answer {
				if own, is := strings.CutPrefix(line, after[0]+": "); is {
					lines = append(lines, own)
				}
			}
			return lines
		}
		if want, got = of(wanted), of(given); want != nil && got != nil && !slices.Equal(want, got) {
			return after[0], want, got
		}
	}
	return c.Row.Command(), wanted, given
}
