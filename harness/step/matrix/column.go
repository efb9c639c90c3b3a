package matrix

import (
	"fmt"
	"slices"
	"strings"
)

// Column is a situation: where the keys of a call are, whether they exist, and how it is sent.
type Column struct {
	// Letter stands for the column in answers.
	Letter byte
	// Name is the place of the keys and any of the modifiers, joined by "+": "importing+asking+keys".
	Name string

	tag, lastTag string // the hash tags of the keys, and of the last of several
	modifiers    modifiers
	// After has the commands that each connection sends first. The name has each as a modifier: "own+after CLIENT NO-TOUCH ON".
	After [][]string
}

const ownTag, otherOwnTag = "{b}", "{c}"

// places has the hash tags of each place. A sheet sets their slots up: the owned ones are 3300 and 7365, the foreign one is 15495, the
// migrating one 3168, the importing one 11298 and the unassigned one 16287.
var places = map[string][2]string{
	"own": {ownTag, ownTag}, "foreign": {"{a}", "{a}"}, "migrating": {"{f}", "{f}"}, "importing": {"{d}", "{d}"}, "unassigned": {"{x}", "{x}"},
	"two-slots": {ownTag, otherOwnTag}, "two-nodes": {ownTag, "{a}"},
}

type modifiers uint32

// The modifiers, in the order of modifierNames.
const (
	allKeys  modifiers = 1 << iota // the keys exist
	firstKey                       // only the first of several does
	asking
	readOnly
	resp3
	inMulti
	inScript
	beside      // another client has subscribed to a shard channel, and a third is blocked on the first key
	onlyPlain   // only the call without options is sent
	onlyOptions // only the complete calls with at most one option are
	monitoring  // the connection has sent MONITOR,
	subscribed  // SUBSCRIBE,
	tracking    // CLIENT TRACKING ON,
	silent      // or CLIENT REPLY OFF
	inline      // each command is a line of text
	// The others are for [Live] rows.
	expired  // the keys have expired, and are not deleted yet
	paused   // writes are paused until the call has returned or waits
	flushing // another client waits for FLUSHALL
	follows  // there are many keys and members, and a cursor is followed to its end
	counts   // the answer has what the call adds to the statistics,
	stream   // what a replica receives,
	topology // and the role and the slots that the node has afterwards
	large    // a string has 100 KB, and a collection a member of that size

	anyMode = monitoring | subscribed | tracking | silent
)

var modifierNames = []string{
	"keys", "first-key", "asking", "readonly", "resp3", "multi", "script", "beside", "plain", "options",
	"monitoring", "subscribed", "tracking", "silent", "inline",
	"expired", "paused", "flushing", "follow", "counts", "stream", "topology", "large",
}

func (c *Column) has(m modifiers) bool { return c.modifiers&m != 0 }

// ParseColumns reads words such as "A=own+keys". The letters begin with A and have no gaps.
func ParseColumns(words []string) ([]*Column, error) {
	if len(words) == 0 || len(words) > 26 {
		return nil, fmt.Errorf("want 1 to 26 columns, not %d", len(words))
	}
	columns := make([]*Column, len(words))
	for i, word := range words {
		c := &Column{Letter: byte('A' + i)}
		var lettered bool
		if c.Name, lettered = strings.CutPrefix(word, string(c.Letter)+"="); !lettered {
			return nil, fmt.Errorf("%s: want %c=SITUATION", word, c.Letter)
		}
		parts := strings.Split(c.Name, "+")
		tags, known := places[parts[0]]
		if !known {
			return nil, fmt.Errorf("%s: want own, foreign, migrating, importing, unassigned, two-slots or two-nodes first", word)
		}
		c.tag, c.lastTag = tags[0], tags[1]
		for _, part := range parts[1:] {
			if command, is := strings.CutPrefix(part, "after "); is {
				c.After = append(c.After, strings.Split(command, " "))
				continue
			}
			if !slices.Contains(modifierNames, part) {
				return nil, fmt.Errorf("%s: %q is not one of: %s", word, part, strings.Join(modifierNames, " "))
			}
			c.modifiers |= 1 << slices.Index(modifierNames, part)
		}
		if err := c.checkModes(); err != nil {
			return nil, fmt.Errorf("%s: %w", word, err)
		}
		columns[i] = c
	}
	return columns, nil
}

// takes reports whether a call of a row has a cell in the column.
func (c *Column) takes(r *Row, index int) bool {
	call := r.Calls[index]
	keys := CountKeys(call)
	switch {
	case c.has(onlyPlain) && index > 0: // the first call is the plain one
		return false
	case c.has(onlyOptions) && index >= r.Options: // the calls with options come first
		return false
	case r.Has(Kills) && !c.has(beside): // there is no client to kill
		return false
	case c.has(paused) && strings.HasPrefix(call[0], "WAIT"): // it waits for a moment in any case
		return false
	case c.has(silent) && (r.Name == "QUIT" || r.Name == "CLUSTER SYNCSLOTS"): // Redis would wait forever to close after the reply
		return false
	case c.has(inMulti) && c.has(resp3) && strings.HasSuffix(r.Name, "SUBSCRIBE"): // Redis puts a push into EXEC's reply, which is not RESP
		return false
	case !c.has(follows) && slices.Contains(call, Cursor) && slices.Contains(call, "COUNT"): // where it stops is random
		return false
	case keys < 2 && (c.tag != c.lastTag || c.has(firstKey)), keys == 0 && c.tag != ownTag:
		return false // another column has the same cell
	}
	return !c.has(inMulti) || confirmations(call) == 1 // EXEC's reply would have more elements than it announces
}

// confirmations returns how many replies a call gets unless it is refused.
func confirmations(call []string) int {
	if strings.HasSuffix(call[0], "SUBSCRIBE") {
		return max(1, len(call)-1)
	}
	return 1
}
