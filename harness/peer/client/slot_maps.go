package client

import (
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Member returns the value of a map, or of an array of names and values. It is zero if there is none.
func Member(v resp.Value, name string) resp.Value {
	member, _ := v.Lookup(name)
	return member
}

// Owners returns the slots of each master, by id, in the reply to CLUSTER with the subcommand NODES, SLOTS or SHARDS. It leaves out what
// it cannot read.
func Owners(subcommand string, reply resp.Value) map[string]*slot.Set {
	owners := map[string]*slot.Set{}
	add := func(id resp.Value, bounds []resp.Value) {
		for ; len(bounds) > 1 && 0 <= bounds[0].Int && bounds[0].Int <= bounds[1].Int && bounds[1].Int < slot.Count; bounds = bounds[2:] {
			if owners[string(id.Str)] == nil {
				owners[string(id.Str)] = new(slot.Set)
			}
			owners[string(id.Str)].AddRange(uint16(bounds[0].Int), uint16(bounds[1].Int))
		}
	}
	for _, l := range NodeLines(Listing(reply)) {
		if !l.Slots.Empty() {
			owners[l.ID] = &l.Slots
		}
	}
	for _, entry := range reply.Elems {
		if e := entry.Elems; subcommand == "SLOTS" && len(e) > 2 && len(e[2].Elems) > 2 {
			add(e[2].Elems[2], e[:2])
		}
		for _, n := range Member(entry, "nodes").Elems {
			if string(Member(n, "role").Str) == "master" {
				add(Member(n, "id"), Member(entry, "slots").Elems)
			}
		}
	}
	return owners
}
