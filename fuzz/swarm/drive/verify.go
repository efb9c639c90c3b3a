package drive

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/slot"
)

// verify checks the cluster once its clients have left.
func (r *run) verify() error {
	if r.reshaped {
		return r.verifySurvival()
	}
	r.awaitElections()
	checks := []func() error{r.checkClients, r.completeMigrations, r.checkData, r.checkStream, r.checkCounter}
	quick := len(checks) // two of them belong to one check
	for _, operation := range r.Trace.Checks() {
		checks = append(checks, func() error { return r.checkAfter(operation) })
	}
	for i, check := range checks {
		if i >= quick && r.Of(r.options.Only) != nil {
			break
		}
		if err := check(); errors.Is(err, errTooLarge) || errors.Is(err, errStaysOpen) {
			r.Facts.Add(outcome.Undecided, len(checks)-i)
			r.spent = true
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil //nolint:nilerr // a violation is recorded, not returned
}

// awaitElections waits out any failover that the last steps may have caused. A replica that has lost an election tries again after four node
// timeouts, and at least four seconds.
func (r *run) awaitElections() {
	if r.setup.FailsOver() {
		r.sleep(Patience)
	}
}

// twoTicks is how many milliseconds a server's timer needs to fire twice.
const twoTicks = 220

// verifySurvival lets the nodes' timers fire, and asks each node for its view.
func (r *run) verifySurvival() error {
	r.spent = true
	r.Facts.Add(outcome.NotPromised, len([]record.Check{record.Clients, record.Converges, record.Replicas, record.Placement, record.LostWrites}))
	if err := r.step(&trace.Step{Verb: trace.Sleep, N: twoTicks}); err != nil {
		return err
	}
	return r.each(func(n *node) error {
		_, err := n.ask(n.supported([]string{"PING"}, []string{"CLUSTER", "NODES"}, []string{"CLUSTER", "SLOTS"}, []string{"CLUSTER", "SHARDS"})...)
		return err
	})
}

// clientCounts are the fields of INFO that are zero on a node without clients.
var clientCounts = strings.Fields(`blocked_clients watching_clients pubsub_clients tracking_clients clients_in_timeout_table total_watched_keys
	total_blocking_keys total_blocking_keys_on_nokey pubsub_channels pubsub_patterns pubsubshard_channels tracking_total_prefixes`)

// lasting polls look until it finds no violation or the time is up, and records the last result.
func (r *run) lasting(within time.Duration, look func() (*record.Violation, error)) (v *record.Violation, err error) {
	if _, err = r.poll(within, func() (_ bool, err error) {
		v, err = look()
		return v == nil, err
	}); err == nil {
		r.record(v)
	}
	return v, err
}

func (r *run) checkClients() error {
	if r.leavesOut(ToCheck(record.Clients)) {
		return nil
	}
	return r.each(func(n *node) error {
		v, err := r.lasting(r.patience, func() (*record.Violation, error) {
			info, err := n.info("clients", "stats")
			for _, field := range clientCounts {
				if isPositive(info[field]) {
					return record.Violated(record.Clients, field+" does not return to zero", "it is %s on %s after all clients have left", info[field], n.role).AsTimeout(), nil
				}
			}
			return nil, err
		})
		r.spent = r.spent || v != nil
		return err
	})
}

// errStaysOpen says that a migration could not be completed, so that keys may rightly be in both shards.
var errStaysOpen = errors.New("the hot slot stays open")

func (r *run) completeMigrations() error {
	if r.awaitMove(); r.moveFailed != nil {
		return errStaysOpen
	}
	if r.migrates {
		if err := r.endMigrations(); err != nil {
			return err
		}
	}
	if !r.open {
		return nil
	}
	l, err := r.settle()
	if err != nil {
		return err
	}
	if _, err = r.handOver(l, true); err == nil && r.open {
		return errStaysOpen
	}
	return err
}

// steadyFor is how long a difference must last. A failover or a deletion may still be under way when the nodes first agree.
func (r *run) steadyFor() time.Duration {
	if r.elects || r.hasMovedSlot() {
		return r.patience / steadyParts
	}
	return time.Millisecond
}

// steadyParts makes steadyFor three quarters of a second, which is several ticks of a server's timer.
const steadyParts = 12

func (r *run) hasMovedSlot() bool {
	isAway := r.layout != nil && r.layout.owner != r.layout.home
	return r.migrates || r.moved || isAway
}

// checkData compares each replica with its master, and looks for keys in the wrong shard.
func (r *run) checkData() error {
	if err := r.awaitTrim(); err != nil {
		return err
	}
	skipped := 0
	_, err := r.lasting(r.steadyFor(), func() (v *record.Violation, err error) {
		if r.layout, err = r.settle(); err != nil {
			return nil, err
		}
		data := map[*node]dataset.Data{}
		for _, n := range r.nodes {
			if v, err = r.misplaced(n); v != nil || err != nil {
				return v, err
			}
			if len(r.layout.masters) > 0 || r.setup.Virtual { // another build may be compared with it
				if data[n], err = r.read(n); err != nil {
					return nil, err
				}
			}
		}
		skipped = 0
		for _, n := range r.nodes {
			if m := r.layout.masters[n]; m != nil {
				d, unequal := dataset.Compare(data[m], data[n], 0)
				if skipped += d.Skipped; unequal {
					return &record.Violation{
						Check: record.Replicas, Cause: "a replica differs from its master in " + d.Aspect, Aspect: d.Aspect, Key: d.Key,
						Detail: d.Text(string(m.role), string(n.role)),
					}, nil
				}
			}
		}
		return nil, nil
	})
	r.Facts.Add(outcome.Timers, skipped)
	return err
}

// awaitTrim gives the nodes time to delete the keys of a migrated slot. They put that off while a manual failover pauses writes.
func (r *run) awaitTrim() error {
	if !r.elects {
		return nil
	}
	_, err := r.poll(r.patience, func() (_ bool, err error) {
		if r.layout, err = r.settle(); err != nil {
			return false, err
		}
		for _, n := range r.nodes {
			if v, err := r.misplaced(n); v != nil && v.Waited || err != nil {
				return false, err
			}
		}
		return true, nil
	})
	return err
}

// These match what Redis logs when a command fails that has come from its master, and from a replica. INFO has one count for both.
var (
	refusedStream  = lazyre.New(`== CRITICAL ==.* error to its (?:master|primary).*`)
	refusedReplica = lazyre.New(`== CRITICAL ==.* error to its replica`)
)

// checkStream looks for a replica that has answered its master with an error. Later writes may have covered up the difference behind it.
func (r *run) checkStream() error {
	return r.each(func(n *node) error {
		if r.layout.masters[n] == nil {
			return nil
		}
		info, err := n.info("stats")
		switch count := info["unexpected_error_replies"]; {
		case isPositive(count) && refusedReplica.MatchString(n.Log()) && !refusedStream.MatchString(n.Log()):
			r.Facts.Add(outcome.NotPromised, 1) // a scripted replica has caused errors, and only the log says that there are no others
		case isPositive(count):
			r.spent = true
			r.record(record.Violated(record.Replicas, "a replica fails on a command from its master", "%s counts %s errors\n%s", n.role, count, refusedStream.FindString(n.Log())))
		case count != "":
			r.record(nil)
		}
		return err
	})
}

func (r *run) read(n *node) (dataset.Data, error) {
	data, err := dataset.Read(r.now(), n.ask, func(command ...string) bool {
		return n.server.Catalog.Named(command) != nil && (command[0] != "FUNCTION" || r.commands["FUNCTION"])
	})
	if r.transcribes() {
		r.Transcript.Data[string(n.role)] = data
	}
	return data, err
}

// misplaced returns a violation if a node has a key of the other shard. Some servers only count such keys, and do not list them.
func (r *run) misplaced(n *node) (*record.Violation, error) {
	if !r.setup.Has(trace.Other) || !n.server.Has("keys") || r.leavesOut(ToCheck(record.Placement)) {
		return nil, nil
	}
	replies, err := n.ask([]string{"KEYS", "*"}, []string{"INFO", "keyspace"})
	if err != nil || replies[0].IsError() {
		return nil, err
	}
	listed := replies[0].Elems
	for _, key := range listed {
		if owner := r.layout.ownerOf(slot.Of(key.Str)); owner != r.layout.top(n) {
			return record.Violated(record.Placement, record.MisplacedKey, "%s has %q, and %s serves its slot", n.role, key.Str, owner.role), nil
		}
	}
	var keys, expiring int
	if _, err := fmt.Sscanf(state.ParseInfo(replies[1])["db0"], "keys=%d,expires=%d", &keys, &expiring); err == nil && keys-expiring > len(listed) {
		v := record.Violated(record.Placement, record.MisplacedKey, "%s counts %d keys, and lists %d", n.role, keys, len(listed))
		v.Waited = r.elects // see awaitTrim
		return v, nil
	}
	return nil, nil
}

func (r *run) checkCounter() error {
	acknowledged := 0
	for _, c := range r.all {
		if s := c.state(); s.violation == nil {
			acknowledged += s.acknowledged
		}
	}
	if acknowledged == 0 {
		return nil
	} else if r.mayLose || r.killsMaster && !r.appendsBeforeReply() {
		r.Facts.Add(outcome.NotPromised, 1)
		return nil
	}
	_, err := r.lasting(r.steadyFor(), func() (*record.Violation, error) {
		reply, err := r.layout.owner.do("GET", trace.Counter)
		if n, _ := strconv.Atoi(string(reply.Str)); err != nil || n >= acknowledged {
			return nil, err
		}
		v := record.Violated(record.LostWrites, "an acknowledged write is lost", "%d increments were acknowledged, and %s has %q", acknowledged, r.layout.owner.role, reply.Str)
		r.layout, err = r.settle()
		return v, err
	})
	return err
}

// checkLeaks shuts down the nodes of a sanitizer build, and records the leaks that they report.
func (r *run) checkLeaks() {
	r.spent = true
	for _, n := range r.nodes {
		n.allowExit(true)
		if sanitized, ok := n.Node.(crash.Sanitized); ok {
			sanitized.Exit()
		}
		if r.setup.Virtual && (!n.admin.Closed() || n.dial() == nil) { // the driver cannot reach it
			_, _ = n.send([][]string{{"SHUTDOWN", "NOSAVE", "NOW", "FORCE"}}) // there is no reply
		}
		leaks := crash.Leaks(n.Log())
		for _, leak := range leaks {
			v := n.violated(record.Logged, leak.Key(), "%s\n%s", n.role, leak.Excerpt())
			v.Located = true
			r.add(v)
		}
		if len(leaks) == 0 {
			r.record(nil)
		}
	}
}
