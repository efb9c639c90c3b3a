package live

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// checkPlacement checks that no node holds a key of a slot that neither it nor its master owns.
func (ob *observer) checkPlacement(ctx context.Context, all views) *record.Violation {
	for _, v := range all {
		owner := all.masterOf(v.member)
		if ob.mayNotSync(v.member, owner.member) {
			continue
		}
		if wrong, err := ob.misplaced(ctx, v.member, owner.View, true); err != nil {
			return record.Violated(record.Converges, record.NoAnswer, "%s: %v", v.name, err)
		} else if wrong != nil {
			return wrong
		}
	}
	return nil
}

// misplaced compares the keys of a node with the slots that owner serves or imports. Unless the cluster has settled, slots that are
// being migrated are left out.
func (ob *observer) misplaced(ctx context.Context, m *member, owner *check.View, settled bool) (*record.Violation, error) {
	if (ob.Old.Missing|ob.New.Missing)&client.NoKeys != 0 {
		return nil, nil
	}
	replies, err := m.ask(ctx, []string{"KEYS", "*"}, []string{"INFO", "keyspace"})
	if err != nil {
		return nil, err
	}
	ob.mu.Lock()
	defer ob.mu.Unlock()
	cause := record.MisplacedKey
	for _, key := range replies[0].Elems {
		s := slot.Of(key.Str)
		moving := owner.Self.Importing[s] != "" || !settled && slices.Contains(ob.exposure.unsettled, s)
		if !owner.Self.Slots.Has(s) && !moving && !ob.exposure.unsafe(s) {
			return record.Violated(record.Placement, cause, "%s has %.40q of slot %d", m.name, key.Str, s), nil
		}
	}
	// Since Redis 8.4, KEYS hides such keys. INFO still counts them.
	held := countKeys(replies[1])
	atRest := settled || ob.exposure.unsettled == nil
	comparableCounts := !replies[0].IsError() && atRest
	if listed := len(replies[0].Elems); held > listed && comparableCounts && !ob.exposure.stranded() {
		bug := ""
		if ob.exposure.abandonedExport(m.index) {
			cause, bug = "the source of an interrupted atomic migration keeps the keys", bugs.LateHandoffKeepsKeys
		}
		return record.Violated(record.Placement, cause, "%s holds %d keys, and KEYS lists %d", m.name, held, listed).Like(bug), nil
	}
	return nil, nil
}

// countKeys reads the reply to INFO keyspace. It returns zero for a server that does not say.
func countKeys(info resp.Value) (n int) {
	_, _ = fmt.Sscanf(state.ParseInfo(info)["db0"], "keys=%d", &n)
	return n
}

func (ob *observer) unsafe(s uint16) bool {
	ob.mu.Lock()
	defer ob.mu.Unlock()
	return ob.exposure.unsafe(s)
}
