package drive

import (
	"bytes"
	"slices"
	"strconv"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func isRedirect(reply resp.Value) bool {
	return bytes.HasPrefix(reply.Str, []byte("MOVED ")) || bytes.HasPrefix(reply.Str, []byte("ASK "))
}

// migrateByHand is the step [trace.Open], or with complete [trace.Handover]. A node may refuse, and verify then completes the migration.
func (r *run) migrateByHand(complete bool) error {
	if !r.setup.Has(trace.Other) {
		return nil
	}
	if err := r.each((*node).wake); err != nil {
		return err
	}
	l, _, err := r.agreement()
	if l == nil || l.peer() == l.owner {
		return err
	}
	refusal, err := r.handOver(l, complete)
	r.mayLose = r.mayLose || refusal != "" // a MIGRATE that has timed out may still replace a newer value
	return err
}

// handOver opens the hot slot, and with complete moves it to the other shard as redis-cli does. It stops at the first error reply.
func (r *run) handOver(l *layout, complete bool) (refusal string, err error) {
	from, to := l.owner, l.peer()
	do := func(n *node, command ...string) (reply resp.Value) {
		if refusal == "" && err == nil {
			if reply, err = n.do(command...); reply.IsError() {
				refusal = command[0] + ": " + string(reply.Str)
			}
		}
		return reply
	}
	r.open = true
	do(to, "CLUSTER", "SETSLOT", hotSlot, "IMPORTING", from.id)
	if do(from, "CLUSTER", "SETSLOT", hotSlot, "MIGRATING", to.id); !complete {
		return refusal, err
	}
	timeout := strconv.FormatInt(slowdown.Limit(r.ctx, r.patience).Milliseconds()/2, 10)
	empty, stopped := r.poll(time.Second, func() (bool, error) { // a key that has expired is listed until it is deleted
		keys := do(from, "CLUSTER", "GETKEYSINSLOT", hotSlot, "1000").Elems
		command := []string{"MIGRATE", trace.Host, strconv.Itoa(int(to.Addr().Port())), "", "0", timeout, "REPLACE", "KEYS"}
		for _, key := range keys {
			command = append(command, string(key.Str))
		}
		if len(keys) > 0 {
			do(from, command...)
		}
		return len(keys) == 0, nil
	})
	if !empty {
		return "MIGRATE: keys stay in the slot", stopped
	}
	do(to, "CLUSTER", "SETSLOT", hotSlot, "NODE", to.id)
	do(from, "CLUSTER", "SETSLOT", hotSlot, "NODE", to.id)
	r.open = refusal != ""
	return refusal, err
}

// migrateAtomically moves the hot slot to the other shard in the server's own way.
func (r *run) migrateAtomically(l *layout) (refusal string, err error) {
	command, imports := r.server.Migration(l.peer().id)
	n := l.owner
	if imports {
		n = l.peer()
	}
	reply, err := n.do(command...)
	if err != nil || reply.IsError() {
		return "CLUSTER: " + string(reply.Str), err
	}
	return "", r.endMigrations()
}

// endMigrations waits for the atomic migrations. It cancels those that take long: a server may retry one for ever.
func (r *run) endMigrations() error {
	var busy *node
	idle := func() (bool, error) {
		for _, busy = range r.nodes {
			if migrating, err := busy.migrating(); migrating || err != nil {
				return false, err
			}
		}
		return true, nil
	}
	done, err := r.poll(2*time.Second, idle)
	if done || err != nil {
		return err
	}
	if err := r.each(func(n *node) error {
		_, err := n.ask(n.supported([]string{"CLUSTER", "MIGRATION", "CANCEL", "ALL"}, []string{"CLUSTER", "CANCELSLOTMIGRATIONS"})...)
		return err
	}); err != nil {
		return err
	}
	if done, err = r.poll(r.patience, idle); done || err != nil {
		return err
	}
	return record.Violated(record.Converges, "an atomic migration does not end", "%s still has one after all were cancelled", busy.role).AsTimeout()
}

// migrating reports whether the node takes part in an atomic migration, or still deletes the keys of one.
func (n *node) migrating() (bool, error) {
	if n.server.Has("cluster|getslotmigrations") {
		jobs, err := n.do("CLUSTER", "GETSLOTMIGRATIONS")
		return slices.ContainsFunc(jobs.Elems, func(job resp.Value) bool {
			return !slices.Contains([]string{"success", "failed", "cancelled"}, string(client.Member(job, "state").Str))
		}), err
	}
	reply, err := n.do("CLUSTER", "INFO")
	info := state.ParseInfo(reply)
	return isPositive(info["cluster_slot_migration_active_tasks"]) || isPositive(info["cluster_slot_migration_active_trim_running"]), err
}

// isPositive reports whether a field of INFO is there, and is not zero.
func isPositive(field string) bool { return field != "" && field != "0" }
