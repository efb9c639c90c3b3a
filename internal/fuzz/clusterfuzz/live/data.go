package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/fuzz/writeledger"
	"github.com/slotdiff/slotdiff/slot"
)

// content is the state of one key.
type content struct {
	values  []string
	expires bool
}

func (a content) equal(b content) bool {
	return a.expires == b.expires && slices.Equal(a.values, b.values)
}

// dataset maps keys to their contents.
type dataset map[string]content

// readData waits until every replica has the data of its master, and returns it. The clients must have stopped.
func (c *cluster) readData(ctx context.Context, keys writeledger.Ledger) (data dataset, err error) {
	err = c.await(ctx, defaultPatience+4*c.timeout, func() *record.Violation {
		all, v := c.checkViews(ctx)
		if v != nil {
			return v
		}
		data = dataset{}
		copies := make([]dataset, len(all))
		for i, v := range all {
			master := all.masterOf(v.member)
			var err error
			if copies[i], err = read(ctx, v, &master.self.Slots, keys); err != nil {
				return record.Violated(record.Serves, "a node does not serve its keys", "%v", err)
			}
			if master.member == v.member {
				maps.Copy(data, copies[i])
			}
		}
		for i, v := range all {
			for _, key := range slices.Sorted(maps.Keys(copies[i])) {
				if got := copies[i][key]; !got.equal(data[key]) && !c.unsafe(slot.Of([]byte(key))) {
					return record.Violated(record.ReplicasSame, "a replica differs from its master", "%s on %s: %s", key, v.name, difference(got, data[key]))
				}
			}
		}
		return nil
	})
	return data, err
}

// read returns a node's copy of the keys in some slots. It is empty for a replica that has no READONLY.
func read(ctx context.Context, v memberView, slots *slot.Set, keys writeledger.Ledger) (dataset, error) {
	commands := [][]string{{"READONLY"}}
	var names []string
	for key, entry := range keys {
		if slots.Has(slot.Of([]byte(key))) {
			names = append(names, key)
			commands = append(commands, entry.Kind.Read(key), []string{"TTL", key})
		}
	}
	replies, err := v.ask(ctx, append(commands, []string{"READWRITE"})...)
	if err != nil || replies[0].IsError() && v.self.Master != "" {
		return nil, err
	}
	data := dataset{}
	for i, key := range names {
		value, ttl := replies[1+2*i], replies[2+2*i]
		if value.IsError() {
			return nil, &refusal{v.name, commands[1+2*i][0] + " " + key, string(value.Str)}
		}
		data[key] = content{keys[key].Kind.Values(value), ttl.Int > 0}
	}
	return data, nil
}

// difference describes how got differs from want.
func difference(got, want content) string {
	if slices.Equal(got.values, want.values) {
		if got.expires {
			return "it has an expiry, and should have none"
		}
		return "it has lost its expiry"
	}
	same := 0
	for same < min(len(got.values), len(want.values)) && got.values[same] == want.values[same] {
		same++
	}
	return fmt.Sprintf("after %d equal values it has %.20q, not %.20q", same, head(got.values[same:]), head(want.values[same:]))
}

func head(values []string) []string { return values[:min(4, len(values))] }

// restartAll kills every node, starts it from its files, and checks that the cluster and its data are as they were.
func (c *cluster) restartAll(ctx context.Context, keys writeledger.Ledger, before dataset) error {
	saved := true
	for _, m := range c.members {
		if err := c.await(ctx, hangLimit, func() *record.Violation { return c.checkIdle(ctx, m) }); err != nil {
			return err
		}
		if !c.durable {
			_, err := m.do(ctx, "SAVE")
			saved = saved && err == nil
		}
	}
	err := each(c.members, func(m *member) error {
		defer m.hangUp()
		if n := c.markDown(m); n != nil {
			return n.Kill()
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = c.converge(ctx, defaultPatience)
	var after dataset
	if err == nil {
		after, err = c.readData(ctx, keys)
	}
	if v, ok := errors.AsType[*record.Violation](err); ok && v.Check == record.Converges {
		return &record.Violation{Check: record.Restarts, Cause: "after a restart of all nodes, " + v.Cause, Detail: v.Detail}
	}
	if err != nil || !saved {
		return err
	}
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if !after[key].equal(before[key]) && !c.unsafe(slot.Of([]byte(key))) {
			return record.Violated(record.Restarts, "data changes in a restart of all nodes", "%s: %s", key, difference(after[key], before[key]))
		}
	}
	c.locked(func() { c.tokens["event:restart-with-data"] = true })
	return nil
}
