package live

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fuzz/clusterfuzz/record"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// migrate starts to move slots to the shard of a host. The migration goes on in the background, so that the next faults can strike it.
func (c *cluster) migrate(ctx context.Context, lo, hi uint16, host *member, atomic bool) error {
	if err := c.settleChanges(ctx); err != nil {
		return err
	}
	all, _ := c.pollAll(ctx) // the nodes that answer will do
	to := all.masterOf(host)
	from := all.claimant(lo)
	if to == nil || from == nil || from.member == to.member {
		return skip("there are no two running masters for it")
	}
	for s := lo; s <= hi; s++ { // one migration has one source
		if !from.self.Slots.Has(s) {
			hi = s - 1
		}
	}
	c.locked(func() {
		c.changed = true
		if c.exposure.migrating(lo, hi); c.faults > 0 {
			c.exposure.disturbMigrations()
		}
		if atomic {
			c.exposure.beginHandoff(c.now())
		}
		for s := lo; s <= hi && !atomic; s++ {
			c.exposure.byKey = append(c.exposure.byKey, s)
		}
	})
	c.migration.Go(func() {
		defer c.load.Focus(lo, hi)()
		move, token := c.moveByKey, "event:migration"
		if atomic {
			move, token = c.moveAtomically, "event:atomic-migration"
		}
		err := move(ctx, lo, hi, from, to)
		c.mu.Lock()
		defer c.mu.Unlock()
		if err == nil {
			c.tokens[token] = true
		} else if ctx.Err() == nil {
			c.violate(c.blame(err))
			c.exposure.disturbMigrations()
		}
	})
	return nil
}

// settleChanges waits for the operator's last change to be known everywhere, as an operator does unless the cluster is broken anyway.
func (c *cluster) settleChanges(ctx context.Context) error {
	var settle bool
	if c.locked(func() { settle = c.changed && c.faults == 0 }); settle {
		return c.converge(ctx, defaultPatience)
	}
	c.migration.Wait()
	return nil
}

// blame returns a violation if an operator's command failed in a cluster that had no excuse. c.mu is held.
func (c *cluster) blame(err error) *record.Violation {
	if c.faults > 0 || c.timeout < calmTimeout {
		return nil
	}
	if v, ok := errors.AsType[*record.Violation](err); ok {
		return v
	}
	r, ok := errors.AsType[*refusal](err)
	if !ok {
		return nil
	}
	if code, _, _ := strings.Cut(r.reply, " "); c.slowed || slices.Contains([]string{"IOERR", "NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN"}, code) {
		return nil
	}
	return record.Violated(record.Operates, r.command+" is refused in a healthy cluster", "%v", r)
}

// masterOf returns the view of a member if it is a master, else that of its master. It returns nil if that node does not answer.
func (vs views) masterOf(m *member) *memberView {
	for i, v := range vs {
		if v.member == m && v.self.Master != "" {
			if master := vs.byID(v.self.Master); master != nil && master.self.Master == "" {
				return master
			}
		} else if v.member == m {
			return &vs[i]
		}
	}
	return nil
}

// claimant returns the master that claims a slot at the highest epoch, or nil.
func (vs views) claimant(s uint16) (best *memberView) {
	for i, v := range vs {
		if v.self.Master == "" && v.self.Slots.Has(s) && (best == nil || v.self.Epoch > best.self.Epoch) {
			best = &vs[i]
		}
	}
	return best
}

// keyPause slows a migration down, so that clients meet the slot while it is open.
const keyPause = 25 * time.Millisecond

// moveByKey does what redis-cli --cluster reshard does.
func (c *cluster) moveByKey(ctx context.Context, lo, hi uint16, from, to *memberView) error {
	for s := lo; s <= hi; s++ {
		number := strconv.Itoa(int(s))
		if _, err := to.do(ctx, "CLUSTER", "SETSLOT", number, "IMPORTING", from.self.Name); err != nil {
			return err
		}
		if _, err := from.do(ctx, "CLUSTER", "SETSLOT", number, "MIGRATING", to.self.Name); err != nil {
			return err
		}
		var moved []resp.Value
		for batches := 0; ; batches++ {
			keys, err := from.do(ctx, "CLUSTER", "GETKEYSINSLOT", number, "2")
			if err != nil {
				return err
			}
			if len(keys.Elems) == 0 {
				break
			}
			if v := checkMoved(from.name, to.name, moved, keys.Elems); v != nil {
				return v
			}
			if moved = keys.Elems; batches == 100 {
				return record.Violated(record.Operates, "a migrating slot never becomes empty", "slot %d on %s", s, from.name)
			}
			args := []string{"MIGRATE", "127.0.0.1", strconv.Itoa(int(to.addr.Port())), "", "0", "3000", "KEYS"}
			for _, key := range keys.Elems {
				args = append(args, string(key.Str))
			}
			if _, err := from.do(ctx, args...); err != nil {
				return err
			}
			c.sleep(ctx, keyPause)
		}
		if _, err := to.do(ctx, "CLUSTER", "SETSLOT", number, "NODE", to.self.Name); err != nil {
			return err
		}
		// A source that has just lost its last slot is a replica by now, and refuses. The other nodes learn of the move over the bus.
		if _, err := from.do(ctx, "CLUSTER", "SETSLOT", number, "NODE", to.self.Name); err != nil && from.self.Slots.Len() > int(s-lo)+1 {
			return err
		}
	}
	return nil
}

// moveAtomically starts CLUSTER MIGRATION IMPORT and waits for the slots to arrive. In a broken cluster it gives up early.
func (c *cluster) moveAtomically(ctx context.Context, lo, hi uint16, from, to *memberView) error {
	library := "of_" + from.name
	_, noLibrary := from.do(ctx, "FUNCTION", "LOAD", "REPLACE",
		"#!lua name="+library+"\nredis.register_function('"+library+"', function() return 1 end)")
	if _, err := to.do(ctx, "CLUSTER", "MIGRATION", "IMPORT", strconv.Itoa(int(lo)), strconv.Itoa(int(hi))); err != nil {
		return err
	}
	arrived, pollsLeft := false, 20
	err := c.await(ctx, defaultPatience, func() *record.Violation {
		v, err := c.poll(ctx, to.member)
		c.locked(func() {
			if c.faults > 0 {
				pollsLeft--
			}
		})
		if arrived = err == nil && v.self.Slots.Has(lo) && v.self.Slots.Has(hi); arrived || pollsLeft == 0 {
			return nil
		}
		return record.Violated(record.Operates, "an atomic migration does not finish", "slots %d-%d to %s", lo, hi, to.name)
	})
	if err == nil && !arrived {
		return skip("a fault interrupted it")
	}
	if err == nil && noLibrary == nil {
		if found, err := to.do(ctx, "FUNCTION", "LIST", "LIBRARYNAME", library); err == nil && len(found.Elems) == 0 {
			return record.Violated(record.Operates, "an atomic migration leaves the source's functions behind", "from %s to %s", from.name, to.name)
		}
	}
	return err
}

// repair does what Redis leaves to the operator: it adds the nodes that were reset, and ends interrupted migrations. The slot map is
// touched only when the nodes have had some time to agree by themselves.
func (c *cluster) repair(ctx context.Context, all views, overdue bool) {
	c.join(ctx, all)
	if !overdue {
		return
	}
	if c.Old.Hook != "" && len(all) == len(c.members) && slices.ContainsFunc(all, func(v memberView) bool { return len(v.lines) < len(all) }) {
		_ = c.build(ctx) // the views say whether it has helped
	}
	var slots slot.Set
	c.locked(func() {
		for s := range c.exposure.migrated {
			if c.exposure.unsafe(s) {
				slots.Add(s)
			}
		}
	})
	if slots.Empty() {
		return
	}
	masters := slices.DeleteFunc(slices.Clone(all), func(v memberView) bool { return v.self.Master != "" })
	for _, v := range masters {
		if !c.Lacks().Has(feature.AtomicMigration) {
			_, _ = v.do(ctx, "CLUSTER", "MIGRATION", "CANCEL", "ALL") // here and below, the views say whether it has helped
		}
	}
	for s := range slots.All() {
		owner := all.claimant(s)
		if owner == nil {
			if owner = all.claimant(slot.Count - 1); owner == nil {
				return
			}
		}
		agreed := !slices.ContainsFunc(all, func(v memberView) bool { return v.owner(s) == nil || v.owner(s).Name != owner.self.Name })
		number := strconv.Itoa(int(s))
		for _, v := range masters {
			if v.self.Migrating[s] != "" || v.self.Importing[s] != "" {
				_, _ = v.do(ctx, "CLUSTER", "SETSLOT", number, "STABLE")
			}
		}
		if !agreed {
			_, _ = owner.ask(ctx, []string{"CLUSTER", "SETSLOT", number, "NODE", owner.self.Name}, []string{"CLUSTER", "BUMPEPOCH"})
		}
	}
}
