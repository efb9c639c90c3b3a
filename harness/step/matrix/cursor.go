package matrix

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// many is how many keys and members a scan finds. That is too many for a compact encoding, which is returned at once.
const many = 600

// manyKeys returns the commands that create keys in the slots of both shards. A node refuses those of the other.
func manyKeys() (commands [][]string) {
	tags := []string{ownTag, otherOwnTag, places["migrating"][0], places["foreign"][0], places["importing"][0]}
	for i := range many {
		commands = append(commands, []string{"SET", tags[i%len(tags)] + strconv.Itoa(i), "1"})
	}
	return commands
}

// withManyMembers repeats the command that adds a member.
func withManyMembers(h Helper) (out []Helper) {
	for i := range many {
		command := slices.Clone(h.Command)
		for at := 2; at < len(command); at++ {
			command[at] = strconv.Itoa(i)
		}
		out = append(out, Helper{Command: command})
	}
	return out
}

// otherMaster is the node that is given a cursor which it has not issued.
const otherMaster = "b"

// maxRounds allows for a scan that visits one slot at a time.
const maxRounds = 20_000

var movedTo = lazyre.New(`^-MOVED \d+ \$(\w+)\.addr$`)

// follow repeats a call with each cursor that it returns, and follows redirects to the nodes of the case. Where a hash table puts an
// element is random, so the answer has what was found as a set, and the errors on the way.
func (c *Cell) follow(s Server) (lines []string, err error) {
	call, err := withValues(s, c.Call)
	if err != nil {
		return nil, err
	}
	conns := map[string]*client.Conn{}
	defer func() {
		for _, conn := range conns {
			conn.Close()
		}
	}()
	send := func(node string) (_ resp.Value, err error) {
		if conns[node] == nil {
			if conns[node], err = s.Dial(node); err != nil {
				return resp.Value{}, err
			}
		}
		return conns[node].Do(call...)
	}
	cursor, found, node := &call[slices.Index(c.Call, Cursor)], map[string]bool{}, ""
	var redirected, tried bool
	for round := range maxRounds {
		reply, err := send(node)
		if err != nil {
			return nil, err
		}
		if len(reply.Elems) != 2 {
			lines = append(lines, c.text(s, reply)...)
			m := movedTo.FindStringSubmatch(lines[len(lines)-1])
			if m == nil || redirected {
				break
			}
			node, redirected = m[1], true
			continue
		}
		for _, element := range stringsOf(reply.Elems[1]) {
			found[element] = true
		}
		if *cursor, redirected = string(reply.Elems[0].Str), false; *cursor == "0" {
			break
		}
		if !tried {
			tried = true
			other := otherMaster
			if node == otherMaster {
				other = ""
			}
			if reply, err = send(other); err != nil {
				return nil, err
			}
			if reply.IsError() {
				lines = append(lines, "on another node: "+c.text(s, reply)[0])
			}
		}
		switch round {
		case 4 * many:
			lines = append(lines, "it takes far more calls than there are elements")
		case maxRounds - 1:
			lines = append(lines, "it does not end")
		}
	}
	sum := crc32.ChecksumIEEE([]byte(strings.Join(slices.Sorted(maps.Keys(found)), "\n")))
	return append(lines, fmt.Sprintf("found %d elements, checksum %08x", len(found), sum)), nil
}
