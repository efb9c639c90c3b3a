package live

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// method is a way to move slots.
type method uint8

const (
	byKey method = iota
	byKeyAfterFailures
	atomically
	withoutKeys
)

// migrate starts to move slots to the shard of a host. The migration goes on in the background, so that the next faults can strike it.
func (o *operator) migrate(ctx context.Context, lo, hi uint16, host *member, how method) error {
	if err := o.settleChanges(ctx); err != nil {
		return err
	}
	all, _ := o.observer.pollAll(ctx) // the nodes that answer will do
	to := all.masterOf(host)
	from := all.claimant(lo)
	if to == nil || from == nil || from.member == to.member {
		return skip("there are no two running masters for it")
	}
	for s := lo; s <= hi; s++ { // one migration has one source
		if !from.Self.Slots.Has(s) {
			hi = s - 1
		}
	}
	o.locked(func() {
		o.changed = true
		if o.exposure.migrating(lo, hi); o.faults > 0 {
			o.exposure.disturbMigrations()
		}
		for s := lo; s <= hi; s++ {
			switch how {
			case byKey, byKeyAfterFailures:
				o.exposure.byKey = append(o.exposure.byKey, s)
			case atomically:
				o.exposure.beginHandoff(o.now())
				o.exposure.exported[s] = from.index
			case withoutKeys:
				o.exposure.seized = append(o.exposure.seized, s)
			}
		}
	})
	o.migration.Go(ctx, func() {
		defer o.load.Focus(lo, hi)()
		var err error
		token := "event:migration"
		switch how {
		case byKey, byKeyAfterFailures:
			err = o.moveByKey(ctx, lo, hi, from, to, how == byKeyAfterFailures)
		case atomically:
			token, err = "event:atomic-migration", o.moveAtomically(ctx, lo, hi, from, to)
		case withoutKeys:
			token, err = "event:slots-seized", seize(ctx, lo, hi, from, to)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		if err == nil {
			o.tokens[token] = true
		} else if ctx.Err() == nil {
			o.violate(o.blame(err))
			o.exposure.disturbMigrations()
		}
	})
	return nil
}

// settleChanges waits for the operator's last change to be known everywhere, as an operator does unless the cluster is broken anyway. One
// who does not wait is a fault of its own.
func (o *operator) settleChanges(ctx context.Context) error {
	var settle bool
	if o.locked(func() { settle = o.changed && o.faults == 0 }); settle && plan.IsHasty(&o.setup) {
		o.locked(o.fault)
	} else if settle {
		return o.converge(ctx, defaultPatience)
	}
	o.migration.Wait()
	return nil
}

// blame returns a violation if an operator's command failed in a cluster that had no excuse. o.mu is held.
func (o *operator) blame(err error) *record.Violation {
	if o.faults > 0 || o.timeout < calmTimeout {
		return nil
	}
	if v, ok := errors.AsType[*record.Violation](err); ok {
		return v
	}
	r, ok := errors.AsType[*refusal](err)
	if !ok {
		return nil
	}
	if code, _, _ := strings.Cut(r.reply, " "); o.slowed || slices.Contains([]string{"IOERR", "NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN"}, code) {
		return nil
	}
	return record.Violated(record.Operates, r.command+" is refused in a healthy cluster", "%v", r)
}

// keyPause slows a migration down, so that clients meet the slot while it is open.
const keyPause = 25 * time.Millisecond

// moveByKey does what redis-cli --cluster reshard does. With failFirst, the first attempts for each slot fail.
func (o *operator) moveByKey(ctx context.Context, lo, hi uint16, from, to *memberView, failFirst bool) error {
	for s := lo; s <= hi; s++ {
		number := strconv.Itoa(int(s))
		if failFirst {
			if err := o.failMigrate(ctx, number, from, to); err != nil {
				return err
			}
		}
		if _, err := to.do(ctx, "CLUSTER", "SETSLOT", number, "IMPORTING", from.Self.ID); err != nil {
			return err
		}
		if _, err := from.do(ctx, "CLUSTER", "SETSLOT", number, "MIGRATING", to.Self.ID); err != nil {
			return err
		}
		var moved []resp.Value
		for batches := 0; ; batches++ {
			keys, err := from.do(ctx, "CLUSTER", "GETKEYSINSLOT", number, "3")
			if err != nil {
				return err
			}
			if len(keys.Elems) == 0 {
				break
			}
			if batches == 0 {
				o.load.Visit(ctx, to.index)
				if err := checkOpenSlot(ctx, s, string(keys.Elems[0].Str), from, to); err != nil {
					return err
				}
			}
			if v := check.Moved(from.name, to.name, moved, keys.Elems); v != nil {
				return v
			}
			if moved = keys.Elems; batches == 100 {
				return record.Violated(record.Operates, "a migrating slot never becomes empty", "slot %d on %s", s, from.name)
			}
			if _, err := from.do(ctx, migrateCommand(to.at().addr, 3*time.Second, keys.Elems)...); err != nil {
				return err
			}
			o.sleep(ctx, keyPause)
		}
		if _, err := to.do(ctx, "CLUSTER", "SETSLOT", number, "NODE", to.Self.ID); err != nil {
			return err
		}
		// A source that has just lost its last slot is a replica by now, and refuses. The other nodes learn of the move over the bus.
		if _, err := from.do(ctx, "CLUSTER", "SETSLOT", number, "NODE", to.Self.ID); err != nil && from.Self.Slots.Len() > int(s-lo)+1 {
			return err
		}
	}
	return nil
}

func migrateCommand(to netip.AddrPort, timeout time.Duration, keys []resp.Value) []string {
	args := []string{"MIGRATE", to.Addr().String(), strconv.Itoa(int(to.Port())), "", "0", strconv.FormatInt(timeout.Milliseconds(), 10), "KEYS"}
	for _, key := range keys {
		args = append(args, string(key.Str))
	}
	return args
}

// failMigrate sends the keys of a slot to a node that does not import it yet, to a peer that hangs up, and to one that never answers.
// The source must keep them, which the checks of the data verify.
func (o *operator) failMigrate(ctx context.Context, number string, from, to *memberView) error {
	keys, err := from.do(ctx, "CLUSTER", "GETKEYSINSLOT", number, "1000")
	if err != nil || len(keys.Elems) == 0 {
		return err
	}
	if _, err := from.ask(ctx, migrateCommand(to.at().addr, time.Second, keys.Elems)); err != nil {
		return err
	}
	for _, hangsUp := range []bool{true, false} {
		peer, end, err := o.net.world.decoy(ctx, hangsUp)
		if err != nil {
			return err
		}
		_, err = from.ask(ctx, migrateCommand(peer, 50*time.Millisecond, keys.Elems))
		end()
		if err != nil {
			return err
		}
	}
	return nil
}

// seize makes a master take slots at a new epoch. Their old owner learns of it over the bus.
func seize(ctx context.Context, lo, hi uint16, from, to *memberView) error {
	for s := lo; s <= hi; s++ {
		for _, words := range [][]string{{"IMPORTING", from.Self.ID}, {"NODE", to.Self.ID}} {
			if _, err := to.do(ctx, append([]string{"CLUSTER", "SETSLOT", strconv.Itoa(int(s))}, words...)...); err != nil {
				return err
			}
		}
	}
	return nil
}

// moveAtomically starts an atomic migration and waits for the slots to arrive. In a broken cluster it gives up early.
// In Redis the destination starts it, and the functions travel too. In Valkey the source does, and they stay.
func (o *operator) moveAtomically(ctx context.Context, lo, hi uint16, from, to *memberView) error {
	first, last := strconv.Itoa(int(lo)), strconv.Itoa(int(hi))
	library, sendsLibrary := "of_"+from.name, false
	starter, command := from, []string{"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", to.Self.ID}
	if !o.New.exportsSlots {
		starter, command = to, []string{"CLUSTER", "MIGRATION", "IMPORT", first, last}
		_, err := from.do(ctx, "FUNCTION", "LOAD", "REPLACE",
			"#!lua name="+library+"\nredis.register_function('"+library+"', function() return 1 end)")
		sendsLibrary = err == nil
	}
	if _, err := starter.do(ctx, command...); err != nil {
		return err
	}
	arrived, pollsLeft := false, 20
	err := o.await(ctx, defaultPatience, func() *record.Violation {
		v, err := o.observer.poll(ctx, to.member)
		var retry bool
		o.locked(func() {
			retry = o.New.exportsSlots && o.slowed
			if o.faults > 0 {
				pollsLeft--
			}
		})
		if arrived = err == nil && v.Self.Slots.Has(lo) && v.Self.Slots.Has(hi); arrived || pollsLeft == 0 {
			return nil
		}
		if retry { // Redis starts again by itself after a reset link
			_, _ = from.do(ctx, command...) // it is refused while the last attempt is running
		}
		return record.Violated(record.Operates, "an atomic migration does not finish", "slots %d-%d to %s", lo, hi, to.name)
	})
	if err == nil && !arrived {
		return skip("a fault interrupted it")
	}
	if err == nil && sendsLibrary {
		if found, err := to.do(ctx, "FUNCTION", "LIST", "LIBRARYNAME", library); err == nil && len(found.Elems) == 0 {
			return record.Violated(record.Operates, "an atomic migration leaves the source's functions behind", "from %s to %s", from.name, to.name)
		}
	}
	return err
}
