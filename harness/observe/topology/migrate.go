package topology

import (
	"context"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Migration asks a hook to move the keys of a slot from one node to another, which are given by their ids.
type Migration struct {
	Slot uint16 `json:"slot"`
	From string `json:"from"`
	To   string `json:"to"`
}

// Migrated is the last line of a hook that has done a [Migration]. One that does not know the request only applies the topology again.
const Migrated = "migrated"

// Migrate has the server move the keys of a slot from its owner in t to another node. The next build names the new owner.
func (h *Hook) Migrate(ctx context.Context, t Topology, to string, s uint16) error {
	last, err := h.run(ctx, t, &Migration{s, t.Owner(s).ID, t.Node(to).ID})
	if err == nil && last != Migrated {
		return &Error{Cause: causekey.HookDeclines + ": slot migration", Refused: true, Declined: true}
	}
	return err
}

// Migrate moves a slot with its keys, as redis-cli --cluster reshard does. Other nodes learn of that from the new owner.
func (b Commands) Migrate(ctx context.Context, from, to *Node, s uint16) error {
	source, err := b.dial(ctx, from)
	if err != nil {
		return err
	}
	defer source.conn.Close()
	destination, err := b.dial(ctx, to)
	if err != nil {
		return err
	}
	defer destination.conn.Close()
	for _, step := range []func() error{
		func() error { return destination.do("SETSLOT", number(s), "IMPORTING", from.ID) },
		func() error { return source.do("SETSLOT", number(s), "MIGRATING", to.ID) },
		func() error { return b.sendKeys(source, to, s) },
		func() error { return destination.do("SETSLOT", number(s), "NODE", to.ID) },
		func() error { return source.do("SETSLOT", number(s), "NODE", to.ID) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// sendKeys migrates the keys of a slot with one command. If there are more than it lists, the source refuses to give the slot up.
func (b Commands) sendKeys(source *member, to *Node, s uint16) error {
	keys, err := source.conn.Do("CLUSTER", "GETKEYSINSLOT", number(s), "100000")
	if err != nil || len(keys.Elems) == 0 {
		return err
	}
	command := []string{"MIGRATE", to.Addr.Addr().String(), number(to.Addr.Port()), "", "0", fmt.Sprint(source.conn.Timeout.Milliseconds())}
	if b.Login != nil {
		command = append(append(command, "AUTH2"), b.Login...)
	}
	command = append(command, "KEYS")
	for _, key := range keys.Elems {
		command = append(command, string(key.Str))
	}
	reply, err := source.conn.Do(command...)
	if err == nil && reply.IsError() {
		return &Error{Cause: "MIGRATE is refused", Detail: fmt.Sprintf("node %s: %+.200q", source.Name, reply.Str), Refused: true}
	}
	return err
}
