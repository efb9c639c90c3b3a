package check

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/workload/record"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Redirect checks the reply of a node that must not serve a command. codes are the errors that it may answer with. A MOVED or ASK must name
// one of ports.
func Redirect(node, command string, reply resp.Value, ports []uint16, codes ...string) *record.Violation {
	words := strings.Fields(string(reply.Str))
	var cause string
	switch {
	case !reply.IsError() || len(words) == 0:
		return record.Violated(record.Routes, "a node serves a key that it must redirect", "%s runs %s", node, command)
	case !slices.Contains(codes, words[0]):
		cause = "a node redirects with the wrong error"
	case words[0] != "MOVED" && words[0] != "ASK":
		return nil
	case !slices.ContainsFunc(ports, func(port uint16) bool { return strings.HasSuffix(string(reply.Str), ":"+strconv.Itoa(int(port))) }):
		cause = "a node redirects to the wrong node"
	default:
		return nil
	}
	return record.Violated(record.Routes, cause, "%s answers %s with %.80q, not with %s and port %d", node, command, reply.Str, codes[0], ports[0])
}

// SlotMap checks that a reply to CLUSTER SLOTS has a slot on a master with one of ports.
func SlotMap(node string, reply resp.Value, slot uint16, ports []uint16) *record.Violation {
	var port int64
	for _, r := range reply.Elems {
		if e := r.Elems; len(e) > 2 && len(e[2].Elems) > 1 && e[0].Int <= int64(slot) && int64(slot) <= e[1].Int {
			port = e[2].Elems[1].Int
		}
	}
	if reply.IsError() || slices.Contains(ports, uint16(port)) {
		return nil
	}
	return record.Violated(record.Routes, "CLUSTER SLOTS disagrees with CLUSTER NODES", "%s has slot %d at port %d, not %d", node, slot, port, ports[0])
}
