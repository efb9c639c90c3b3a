package history

import (
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
)

// Result is the outcome of [History.Check].
type Result struct {
	// Violations has at most one entry for each cause.
	Violations []*record.Violation
	// Lost are the times of the acknowledged writes that are gone, whether or not that is allowed.
	Lost []time.Duration
	// Linearized counts the keys that were proved linearizable, and Undecided those for which the search ran out of time.
	Linearized, Undecided int
}

func (r *Result) add(v *record.Violation) {
	if v != nil && !slices.ContainsFunc(r.Violations, func(old *record.Violation) bool { return old.Name() == v.Name() }) {
		r.Violations = append(r.Violations, v)
	}
}

// Check checks every key at its level, the published messages, the replies to WAIT, the writes of isolated masters, and how long writes were paused.
func (h *History) Check() Result {
	byKey := map[string][]*Op{}
	for i := range h.Ops {
		byKey[h.Ops[i].Key] = append(byKey[h.Ops[i].Key], &h.Ops[i])
	}
	confirmed := h.lastConfirmed(byKey)
	var r Result
	for i := range h.Keys {
		k := &h.Keys[i]
		ops := byKey[k.Name]
		check := checkList
		if slices.ContainsFunc(ops, func(o *Op) bool { return o.Kind == Incr || o.Kind == Get }) {
			check = checkCounter
		}
		lost, v := check(k, ops)
		for _, o := range lost {
			r.Lost = append(r.Lost, o.Return)
			if v == nil {
				v = checkLoss(k, o, confirmed[term{k.Shard, o.Node}])
			}
		}
		if v == nil && k.Level == Linearizable {
			v = r.linearize(k, ops)
		}
		r.add(v)
	}
	r.add(h.checkMessages())
	r.add(h.checkPauses())
	r.add(h.checkConfirmations())
	for _, iso := range h.Isolations {
		r.add(h.checkIsolation(iso))
	}
	slices.Sort(r.Lost)
	return r
}

// term is one node as the master of one shard.
type term struct{ shard, node int }

// lastConfirmed returns the last write that all replicas confirmed, for each master of a shard that had a single failover.
func (h *History) lastConfirmed(byKey map[string][]*Op) map[term]*Op {
	last := map[term]*Op{}
	for _, k := range h.Keys {
		for _, o := range byKey[k.Name] {
			if t := (term{k.Shard, o.Node}); k.Level == KeepsPrefix && o.Confirmed && (last[t] == nil || o.Call > last[t].Call) {
				last[t] = o
			}
		}
	}
	return last
}

// checkLoss decides whether a write may be lost. confirmed is the last confirmed write of the same master, or nil.
func checkLoss(k *Key, lost, confirmed *Op) *record.Violation {
	switch {
	case k.Level == Linearizable:
		return record.Violated(record.Linearizable, "an acknowledged write is lost without an automatic or forced failover", "%s", lost).When(lost.Return)
	case k.Level >= KeepsConfirmed && lost.Confirmed:
		return record.Violated(record.BoundedLoss, "a failover loses a write that all replicas had confirmed", "%s", lost).When(lost.Return)
	case k.Level == KeepsPrefix && confirmed != nil && lost.Return < confirmed.Call:
		return record.Violated(record.BoundedLoss, "a failover loses a write that all replicas had confirmed",
			"%s, before %s", lost, confirmed).When(lost.Return)
	}
	return nil
}

// checkCounter returns the increments that are certainly lost: those above the final value, and the earlier of two with one result.
func checkCounter(k *Key, ops []*Op) (lost []*Op, v *record.Violation) {
	var calls []time.Duration // of the increments that may have happened
	for _, o := range ops {
		if o.Kind == Incr && o.Outcome != Refused {
			calls = append(calls, o.Call)
		}
	}
	const tooHigh = "a counter is higher than the number of its increments"
	var final int64
	if len(k.Final) > 0 {
		var err error
		if final, err = strconv.ParseInt(k.Final[0], 10, 64); err != nil || final > int64(len(calls)) {
			return nil, record.Violated(record.Integrity, tooHigh, "%s ends at %.40q after %d increments", k.Name, k.Final[0], len(calls))
		}
	}
	byResult := map[int64]*Op{}
	for _, o := range ops {
		if o.Outcome != OK {
			continue
		}
		if before, _ := slices.BinarySearch(calls, o.Return+1); o.N > int64(before) {
			return nil, record.Violated(record.Integrity, tooHigh, "%s, after %d increments", o, before).When(o.Return)
		}
		switch twin := byResult[o.N]; {
		case o.Kind != Incr:
		case o.N > final:
			lost = append(lost, o)
		case twin == nil:
			byResult[o.N] = o
		case twin.Confirmed && !o.Confirmed: // either may be the lost one, so blame the one that may be lost
			lost = append(lost, withoutNode(o))
		default:
			lost, byResult[o.N] = append(lost, withoutNode(twin)), o
		}
	}
	return lost, nil
}

// withoutNode keeps a write that is only presumed lost from being held against its master's later confirmations.
func withoutNode(o *Op) *Op {
	presumed := *o
	presumed.Node = -1
	return &presumed
}

// checkList checks every state of a list that a client saw, and returns the acknowledged pushes that are gone.
func checkList(k *Key, ops []*Op) (lost []*Op, v *record.Violation) {
	writers := map[string]*Op{}
	queue, blindPops := false, 0
	for _, o := range ops {
		if o.Kind.pushes() {
			for _, value := range o.Values {
				writers[value] = o
			}
		}
		if queue = queue || o.Kind == Pop; o.Kind == Pop && o.Outcome == Unknown {
			blindPops++
		}
	}
	if v := checkState(k.Name, k.Final, writers, queue); v != nil {
		return nil, v
	}
	seen := map[string]bool{}
	for _, value := range k.Final {
		seen[value] = true
	}
	for _, o := range ops {
		if o.Outcome != OK || o.Kind.pushes() {
			continue
		}
		if v := checkState(k.Name, o.Values, writers, queue); v != nil {
			return nil, v
		}
		if o.Kind == Pop && len(o.Values) > 0 {
			seen[o.Values[0]] = true
		}
	}
	for _, o := range ops {
		if o.Kind.pushes() && o.Outcome == OK && !seen[o.Values[0]] {
			lost = append(lost, o)
		}
	}
	if blindPops > 0 { // they may have taken any of the values; linearize still checks how many
		return nil, nil
	}
	return lost, nil
}

// checkState checks one state of a list. It must be the result of some of the writes, each applied once and entirely, in real-time order.
func checkState(key string, values []string, writers map[string]*Op, queue bool) *record.Violation {
	seen := make(map[string]bool, len(values))
	var latest *Op // of the writes so far, the one that was called last
	for i, value := range values {
		w := writers[value]
		switch {
		case w == nil:
			return record.Violated(record.Integrity, "a list has a value that nobody wrote", "%.40q in %s", value, key)
		case w.Outcome == Refused:
			return record.Violated(record.Integrity, "a write that was refused took effect", "%s", w).When(w.Return)
		case seen[value]:
			return record.Violated(record.Integrity, "a write was applied twice", "%s", w).When(w.Return)
		case latest != nil && w.Outcome == OK && w.Return < latest.Call:
			return record.Violated(record.Integrity, "writes were applied out of order", "%s stands behind %s", w, latest).When(w.Return)
		}
		first := i - slices.Index(w.Values, value)
		if end := first + len(w.Values); !queue && (first < 0 || end > len(values) || !slices.Equal(values[first:end], w.Values)) {
			return record.Violated(record.Integrity, "a transaction or script was applied in part", "%s", w).When(w.Return)
		}
		if seen[value] = true; latest == nil || w.Call > latest.Call {
			latest = w
		}
	}
	return nil
}

// checkMessages checks that subscribers get only what was published, and at most once. Messages may be lost.
func (h *History) checkMessages() *record.Violation {
	published := map[string]bool{}
	for i := range h.Ops {
		if o := &h.Ops[i]; o.Kind == Publish && o.Outcome != Refused {
			published[o.Values[0]] = true
		}
	}
	type delivery struct {
		client int
		value  string
	}
	received := map[delivery]bool{}
	for i := range h.Ops {
		o := &h.Ops[i]
		if o.Kind != Receive {
			continue
		}
		d := delivery{o.Client, o.Values[0]}
		switch {
		case !published[d.value]:
			return record.Violated(record.Integrity, "a subscriber gets a message that nobody published", "%s", o).When(o.Return)
		case received[d] && !h.AddressesReused:
			return record.Violated(record.Integrity, "a subscriber gets a message twice", "%s", o).When(o.Return)
		}
		received[d] = true
	}
	return nil
}

// checkConfirmations checks that WAIT counts no replica that cannot have the write.
func (h *History) checkConfirmations() *record.Violation {
	for _, lag := range h.Lags {
		for i := range h.Ops {
			if o := &h.Ops[i]; o.Confirmed && o.Node == lag.Node && lag.From < o.Call && o.Return < lag.To {
				return record.Violated(record.BoundedLoss, "WAIT counts a replica that cannot have the write",
					"%s, with replication held back since %.3f", o, lag.From.Seconds()).When(o.Return)
			}
		}
	}
	return nil
}

// maxPause is how long a node may hold writes back, with a margin. Redis ends the pause of a manual failover or of an atomic migration's
// handoff after ten seconds.
const maxPause = 12 * time.Second

// checkPauses adds up the time in which a node let writes time out, from one write that it answered to the next.
func (h *History) checkPauses() *record.Violation {
	paused, until := map[int]time.Duration{}, map[int]time.Duration{}
	for i := range h.Ops {
		switch o := &h.Ops[i]; {
		case !o.Kind.Writes() || h.Suspended[o.Node]:
		case !o.TimedOut:
			paused[o.Node] = 0
		case o.Return > until[o.Node]:
			paused[o.Node] += o.Return - max(o.Call, until[o.Node])
			if until[o.Node] = o.Return; paused[o.Node] > maxPause {
				return record.Violated(record.Serves, "a node pauses writes for more than ten seconds", "%s", o).When(o.Return)
			}
		}
	}
	return nil
}

// maxGap is the most that the time between two writes counts. In a longer gap the node may not have been given the processor.
const maxGap = 300 * time.Millisecond

// checkIsolation checks that a master without a majority stops taking writes. Redis does so after 1.5 node timeouts: half of one until
// its next ping, and one for the answer.
func (h *History) checkIsolation(iso Isolation) *record.Violation {
	limit := 3*h.NodeTimeout + 500*time.Millisecond
	var active, last time.Duration
	for i := range h.Ops {
		o := &h.Ops[i]
		if o.Node != iso.Node || o.Outcome != OK || !o.Kind.Writes() || o.Kind == Pop || o.Call < iso.From || o.Return > iso.To {
			continue
		}
		if last > 0 {
			active += min(o.Call-last, maxGap)
		}
		if last = o.Call; active > limit {
			return record.Violated(record.BoundedLoss, "a master keeps taking writes without a majority",
				"%s, cut off since %.3f with a node timeout of %v", o, iso.From.Seconds(), h.NodeTimeout).When(o.Return)
		}
	}
	return nil
}
