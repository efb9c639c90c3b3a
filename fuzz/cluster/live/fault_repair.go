package live

import (
	"context"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/slot"
)

// repair does what Redis leaves to the operator: it adds the nodes that were reset or have moved, and ends interrupted migrations. The slot map is
// touched only when the nodes have had some time to agree by themselves.
func (o *operator) repair(ctx context.Context, all views, overdue bool) {
	o.join(ctx, all)
	if !overdue {
		return
	}
	o.reintroduce(ctx, all)
	if o.Old.Hook != "" && len(all) == len(o.members) && slices.ContainsFunc(all, func(v memberView) bool { return len(v.Lines) < len(all) }) {
		_ = o.build(ctx) // the views say whether it has helped
	}
	var slots slot.Set
	o.locked(func() { slots = o.exposure.unsafeSlots() })
	if slots.Empty() {
		return
	}
	masters := slices.DeleteFunc(slices.Clone(all), func(v memberView) bool { return v.Self.Master != "" })
	for _, v := range masters {
		if o.New.exportsSlots {
			_, _ = v.do(ctx, "CLUSTER", "CANCELSLOTMIGRATIONS") // here and below, the views say whether it has helped
		} else if !o.Lacks().Has(feature.AtomicMigration) {
			_, _ = v.do(ctx, "CLUSTER", "MIGRATION", "CANCEL", "ALL")
		}
	}
	for s := range slots.All() {
		owner := all.claimant(s)
		if owner == nil {
			if owner = all.claimant(slot.Count - 1); owner == nil {
				return
			}
		}
		agreed := !slices.ContainsFunc(all, func(v memberView) bool { return v.Owner(s) == nil || v.Owner(s).ID != owner.Self.ID })
		number := strconv.Itoa(int(s))
		for _, v := range masters {
			if v.Self.Migrating[s] != "" || v.Self.Importing[s] != "" {
				_, _ = v.do(ctx, "CLUSTER", "SETSLOT", number, "STABLE")
			}
		}
		if !agreed {
			_, _ = owner.ask(ctx, []string{"CLUSTER", "SETSLOT", number, "NODE", owner.Self.ID}, []string{"CLUSTER", "BUMPEPOCH"})
		}
	}
}
