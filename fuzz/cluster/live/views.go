package live

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/check"
)

// views are the views of the running nodes, in the order of the members.
type views []memberView

type memberView struct {
	*member
	*check.View
}

func (vs views) byID(id string) *memberView {
	if i := slices.IndexFunc(vs, func(v memberView) bool { return v.Self.ID == id }); i >= 0 {
		return &vs[i]
	}
	return nil
}

// wrongAddressOf returns the address that the view has for a node, if that node is not there.
func (v memberView) wrongAddressOf(other memberView) (address string, ok bool) {
	line := v.Line(other.Self.ID)
	if line == nil {
		return "", false
	}
	address, _, _ = strings.Cut(line.Address, "@")
	return address, !other.endpoint().IsAt(address)
}

// pollAll returns the views of the running nodes that answer.
func (ob *observer) pollAll(ctx context.Context) (all views, err error) {
	all = make(views, len(ob.members))
	err = each(ctx, ob.running(), func(m *member) error {
		v, err := ob.poll(ctx, m)
		all[m.index] = memberView{m, v}
		return err
	})
	return slices.DeleteFunc(all, func(v memberView) bool { return v.View == nil }), err
}

// masterOf returns the view of a member if it is a master, else that of its master. It returns nil if that node does not answer.
func (vs views) masterOf(m *member) *memberView {
	for i, v := range vs {
		if v.member == m && v.Self.Master != "" {
			if master := vs.byID(v.Self.Master); master != nil && master.Self.Master == "" {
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
		claimsSlot := v.Self.Master == "" && v.Self.Slots.Has(s)
		if claimsSlot && (best == nil || v.Self.Epoch > best.Self.Epoch) {
			best = &vs[i]
		}
	}
	return best
}

// replicaOf returns a running replica of a master, or nil. It takes the last one, which an upgrade has replaced first.
func (vs views) replicaOf(master *memberView) *memberView {
	for i, v := range slices.Backward(vs) {
		if master != nil && v.Self.Master == master.Self.ID {
			return &vs[i]
		}
	}
	return nil
}

// currentEpoch returns the highest current epoch.
func (vs views) currentEpoch() (epoch uint64) {
	for _, v := range vs {
		epoch = max(epoch, v.Info.Number("cluster_current_epoch"))
	}
	return epoch
}
