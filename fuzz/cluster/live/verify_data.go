package live

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/workload"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/slot"
)

// readData waits until every replica has the data of its master, and returns it. The clients must have stopped.
func (ob *observer) readData(ctx context.Context, keys workload.Ledger) (data check.Dataset, err error) {
	err = ob.await(ctx, defaultPatience+4*ob.timeout, func() *record.Violation {
		all, v := ob.checkViews(ctx)
		if v != nil {
			return v
		}
		data = check.Dataset{}
		copies := make([]check.Dataset, len(all))
		for i, v := range all {
			master := all.masterOf(v.member)
			var err error
			if copies[i], err = read(ctx, v, &master.Self.Slots, keys); err != nil {
				return record.Violated(record.Serves, "a node does not serve its keys", "%v", err)
			}
			if master.member == v.member {
				maps.Copy(data, copies[i])
			}
		}
		for i, v := range all {
			for _, key := range slices.Sorted(maps.Keys(copies[i])) {
				if how := copies[i][key].Differs(data[key]); how != "" && !ob.unsafe(slot.Of([]byte(key))) {
					return record.Violated(record.ReplicasSame, "a replica differs from its master", "%s on %s: %s", key, v.name, how)
				}
			}
		}
		return ob.compareSizes(ctx, all)
	})
	return data, err
}

// compareSizes checks that no replica has more keys than its master, such as those that have expired.
func (ob *observer) compareSizes(ctx context.Context, all views) *record.Violation {
	var unsafe slot.Set
	ob.locked(func() { unsafe = ob.exposure.unsafeSlots() })
	for _, v := range all {
		master := all.masterOf(v.member)
		if master.member == v.member || !unsafe.Empty() || ob.mayNotSync(v.member, master.member) {
			continue
		}
		want, _ := master.do(ctx, "INFO", "keyspace") // the next poll reports a node that does not answer
		got, _ := v.do(ctx, "INFO", "keyspace")
		if want, got := countKeys(want), countKeys(got); got > want && want > 0 {
			return record.Violated(record.ReplicasSame, "a replica has more keys than its master", "%s has %d, and %s has %d", v.name, got, master.name, want)
		}
	}
	return nil
}

// read returns a node's copy of the keys in some slots. It is empty for a replica that has no READONLY.
func read(ctx context.Context, v memberView, slots *slot.Set, keys workload.Ledger) (check.Dataset, error) {
	commands := [][]string{{"READONLY"}}
	var names []string
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if slots.Has(slot.Of([]byte(key))) {
			names = append(names, key)
			commands = append(commands, keys[key].Kind.Read(key), []string{"TTL", key})
		}
	}
	replies, err := v.ask(ctx, append(commands, []string{"READWRITE"})...)
	if err != nil || replies[0].IsError() && v.Self.Master != "" {
		return nil, err
	}
	data := check.Dataset{}
	for i, key := range names {
		value, ttl := replies[1+2*i], replies[2+2*i]
		if value.IsError() {
			return nil, &refusal{v.name, commands[1+2*i][0] + " " + key, string(value.Str)}
		}
		data[key] = check.Content{Values: keys[key].Kind.Values(value), TTL: time.Duration(max(0, ttl.Int)) * time.Second}
	}
	return data, nil
}

// checkRestored compares the data after a restart with that before. The keys of a master that was once reset have a cause of their own, because
// its append-only file may begin with what it had before.
func (ob *observer) checkRestored(before views, after check.Dataset) *record.Violation {
	var reset slot.Set
	ob.locked(func() {
		for _, v := range before {
			if v.outside && ob.durable {
				reset = reset.Union(&v.Self.Slots)
			}
		}
	})
	for i, pass := range []struct{ cause, bug string }{
		{"data changes in a restart of all nodes", ""},
		{"a master that was once reset restarts with other data", bugs.ResetKeepsAppendOnlyFile},
	} {
		if v := check.Unchanged(ob.kept, after, func(key string) bool {
			s := slot.Of([]byte(key))
			return ob.unsafe(s) || i == 0 && reset.Has(s)
		}); v != nil {
			return record.Violated(record.Restarts, pass.cause, "%s", v.Detail).Like(pass.bug)
		}
	}
	return nil
}
