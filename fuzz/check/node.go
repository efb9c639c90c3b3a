package check

import (
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/slot"
)

// Epochs compares two views of one node. voted is an epoch in which the node had voted before the second was taken.
//
// Redis does not save an epoch that it has only seen in a packet, so the current epoch may fall in a restart, but not below a vote.
func Epochs(name string, before, now *View, voted uint64) *record.Violation {
	current, err := strconv.ParseUint(now.Info["cluster_current_epoch"], 10, 64)
	if err == nil && current < voted {
		return record.Violated(record.EpochsRise, "a node forgets an epoch in which it voted", "%s voted in %d and is at %d", name, voted, current)
	}
	if before == nil {
		return nil
	}
	if was, _ := strconv.ParseUint(before.Info["cluster_current_epoch"], 10, 64); err == nil && before.Life == now.Life && current < was {
		return record.Violated(record.EpochsRise, "the current epoch falls", "%s: from %d to %d", name, was, current)
	}
	if !before.Self.Slots.Empty() && !now.Self.Slots.Empty() && now.Self.Epoch < before.Self.Epoch {
		return record.Violated(record.EpochsRise, "the config epoch of a master falls", "%s: from %d to %d", name, before.Self.Epoch, now.Self.Epoch).
			Like(bugs.ConfigEpochDecreases)
	}
	return nil
}

// State checks that a node's cluster_state follows from its own view (cluster_legacy.c:clusterUpdateState). The state changes a moment
// after the view, so only a violation that lasts counts.
func State(name string, v *View, fullCoverage bool) *record.Violation {
	served, reachable, masters := v.census()
	minority, uncovered := reachable <= masters/2, fullCoverage && served != slot.Full()
	var cause string
	healthy := !minority && !uncovered
	switch state := v.Info["cluster_state"]; {
	case state == "ok" && minority:
		cause = "a node without a majority reports the state ok"
	case state == "ok" && uncovered:
		cause = "a node reports the state ok although full coverage is required and slots are not served"
	case state == "fail" && healthy && v.Self.Master != "": // a master waits before it serves again
		cause = "a replica reports the state fail without a reason"
	default:
		return nil
	}
	return record.Violated(record.ClusterState, cause, "%s reaches %d of %d masters, and %d slots are served", name, reachable, masters, served.Len())
}

// census returns the slots whose masters have not failed, and how many of the masters with slots the node reaches.
func (v *View) census() (served slot.Set, reachable, masters int) {
	for i := range v.Lines {
		line := &v.Lines[i]
		if !line.Has("fail") { // after a stale packet, Redis may list slots for a replica
			served = served.Union(&line.Slots)
		}
		if line.Master == "" && !line.Slots.Empty() {
			masters++
			if !line.Has("fail", "fail?") {
				reachable++
			}
		}
	}
	return served, reachable, masters
}

// Rejoin checks that a master that was without a majority waits before it serves again, because it may have been replaced. Redis waits for a node
// timeout, between 0.5 and 5 s; half of that will do. before may be nil. answered is a time by which the node had returned the view now.
func Rejoin(name string, before, now *View, answered time.Time, timeout time.Duration) *record.Violation {
	if before == nil || before.Life != now.Life {
		return nil
	}
	staysMaster := before.Self.Master == "" && now.Self.Master == "" && !now.Self.Slots.Empty()
	recovers := before.Info["cluster_state"] == "fail" && now.Info["cluster_state"] == "ok"
	if !staysMaster || !recovers {
		return nil
	}
	_, reachable, masters := before.census()
	if waited := answered.Sub(before.Asked); reachable <= masters/2 && waited < min(max(timeout, 500*time.Millisecond), 5*time.Second)/2 {
		return record.Violated(record.ClusterState, "a master serves again as soon as it has rejoined the majority",
			"%s within %.2f s", name, waited.Seconds()).AsPolicy()
	}
	return nil
}
