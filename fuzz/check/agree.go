package check

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/slot"
)

// Node is a running node with its view.
type Node struct {
	Name string
	*View
}

// EpochsDiffer is the cause of a violation in which two views have other config epochs for one master.
const EpochsDiffer = "nodes disagree on a config epoch"

func byID(all []Node, id string) *Node {
	if i := slices.IndexFunc(all, func(v Node) bool { return v.Self.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

// Agree checks what each running node says of the others against what they say of themselves. It returns the first way in which the views are not
// those of a healthy cluster.
func Agree(all []Node, members int, epochs bool) *record.Violation {
	fails := func(cause, format string, args ...any) *record.Violation {
		return record.Violated(record.Converges, cause, format, args...)
	}
	var served slot.Set
	var orphan, chained *Node // replicas of a node that is down, and of a replica
	for i, v := range all {
		if v.Self.Master != "" {
			if master := byID(all, v.Self.Master); master == nil {
				orphan = &all[i]
			} else if master.Self.Master != "" {
				chained = &all[i]
			}
			continue
		}
		if len(v.Self.Migrating)+len(v.Self.Importing) > 0 {
			return fails("a slot stays open after its migration", "on %s", v.Name)
		}
		for _, other := range all[:i] {
			if both := other.Self.Slots.Intersect(&v.Self.Slots); other.Self.Master == "" && !both.Empty() {
				return fails("two masters claim one slot", "%s and %s claim %s", other.Name, v.Name, both)
			}
			bothHaveSlots := !other.Self.Slots.Empty() && !v.Self.Slots.Empty()
			if epochs && other.Self.Epoch == v.Self.Epoch && bothHaveSlots {
				return fails("two masters keep one config epoch", "%s and %s are at %d", other.Name, v.Name, v.Self.Epoch)
			}
		}
		served = served.Union(&v.Self.Slots)
	}
	// Redis 8.6 has a race that chains replicas. It is checked after the outages, so that it is never reported instead of one.
	switch full := slot.Full(); {
	case served != full && orphan != nil:
		return fails("a dead master is not replaced", "%s still follows it, and no running master claims %s", orphan.Name, full.Minus(&served))
	case served != full:
		return fails("slots are not served", "no running master claims %s", full.Minus(&served))
	case orphan != nil:
		return fails("a replica follows a master that is gone", "%s follows %s", orphan.Name, orphan.Self.Master)
	case chained != nil && !slices.ContainsFunc(all, func(v Node) bool { return v.Info["cluster_state"] == "fail" }):
		return fails("a replica follows a node that is not a running master", "%s follows %s", chained.Name, chained.Self.Master).
			Like(bugs.ReplicaOfAReplica)
	}
	for _, v := range all {
		if len(v.Lines) != members {
			return fails("nodes disagree on the members", "%s knows %d of %d nodes", v.Name, len(v.Lines), members)
		}
		for _, other := range all {
			switch line := v.Line(other.Self.ID); {
			case line == nil:
				return fails("nodes disagree on the members", "%s does not know %s", v.Name, other.Name)
			case line.Master != other.Self.Master:
				return fails("nodes disagree on a role", "%s on the master of %s", v.Name, other.Name)
			case line.Master == "" && line.Slots != other.Self.Slots:
				return fails("nodes disagree on the owner of a slot", "%s says that %s has %s, not %s", v.Name, other.Name, line.Slots, other.Self.Slots)
			case epochs && !line.Slots.Empty() && line.Epoch != other.Self.Epoch:
				return fails(EpochsDiffer, "%s says that %s is at %d, not %d", v.Name, other.Name, line.Epoch, other.Self.Epoch)
			case failing(line):
				wrong := fails("a running node stays flagged as failing", "%s flags %s as %s", v.Name, other.Name, strings.Join(line.Flags, ","))
				if !line.Has("fail", "fail?") {
					return wrong.Like(bugs.LostAddressStaysLost)
				}
				return wrong
			}
		}
		if mine, first := v.Info["cluster_current_epoch"], all[0].Info["cluster_current_epoch"]; epochs && mine != first {
			return fails("nodes disagree on the current epoch", "%s is at %.20s and %s at %.20s", v.Name, mine, all[0].Name, first)
		}
		if state := v.Info["cluster_state"]; state != "" && state != "ok" {
			return fails("the cluster state does not return to ok", "%s says %.40q", v.Name, state)
		}
	}
	return nil
}
