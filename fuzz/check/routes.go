package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Redirect checks the reply of a node that must not serve a command. codes are the errors that it may answer with. A MOVED or ASK must name
// the owner.
func Redirect(node, command string, reply resp.Value, owner Endpoint, codes ...string) *record.Violation {
	words := strings.Fields(string(reply.Str))
	var cause string
	switch {
	case !reply.IsError() || len(words) == 0:
		return record.Violated(record.Routes, "a node serves a key that it must redirect", "%s runs %s", node, command)
	case !slices.Contains(codes, words[0]):
		cause = "a node redirects with the wrong error"
	case words[0] != "MOVED" && words[0] != "ASK":
		return nil
	case !owner.IsAt(words[len(words)-1]):
		cause = "a node redirects to the wrong node"
	default:
		return nil
	}
	return record.Violated(record.Routes, cause, "%s answers %s with %.80q, not with %s and %s", node, command, reply.Str, codes[0], owner.Announced)
}

// SlotMap checks that a reply to CLUSTER SLOTS has a slot at the address of its owner.
func SlotMap(node string, reply resp.Value, slot uint16, owner Endpoint) *record.Violation {
	var address string
	for _, r := range reply.Elems {
		if e := r.Elems; len(e) > 2 && len(e[2].Elems) > 1 && e[0].Int <= int64(slot) && int64(slot) <= e[1].Int {
			address = fmt.Sprintf("%s:%d", e[2].Elems[0].Str, e[2].Elems[1].Int)
		}
	}
	if reply.IsError() || owner.IsAt(address) {
		return nil
	}
	return record.Violated(record.Routes, "CLUSTER SLOTS disagrees with CLUSTER NODES", "%s has slot %d at %.80q, not at %s", node, slot, address, owner.Announced)
}
