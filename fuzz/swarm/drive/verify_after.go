package drive

import (
	"errors"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/slowdown"
)

// checkAfter is the step [trace.Check]: the hot slot's owner has the same data after an operation as before.
func (r *run) checkAfter(operation string) error {
	before, err := r.read(r.layout.owner)
	if err != nil {
		return err
	}
	check, do := record.Restarts, r.load
	if operation == trace.AfterHandover || operation == trace.AfterMigration {
		check, do = record.Migrates, r.move
	}
	what, err := do(operation)
	if errors.Is(err, errLeftOut) {
		return nil
	}
	if err == nil {
		r.layout, err = r.settle()
	}
	if err != nil || what == "" {
		r.Facts.Add(outcome.Undecided, 1)
		return err
	}
	after, err := r.read(r.layout.owner)
	if err != nil {
		return err
	}
	if check == record.Migrates {
		before, after = before.WithPrefix(trace.HotTag), after.WithPrefix(trace.HotTag)
	}
	var slack time.Duration
	if operation == trace.AfterHandover { // MIGRATE sends the time that is left
		slack = slowdown.Limit(r.ctx, r.patience)
	}
	d, unequal := dataset.Compare(before, after, slack)
	if r.Facts.Add(outcome.Timers, d.Skipped); unequal {
		r.add(&record.Violation{Check: check, Cause: what + " changes " + d.Aspect, Aspect: d.Aspect, Key: d.Key, Detail: d.Text("before", "after")})
		return nil
	}
	if r.record(nil); operation == trace.AfterReload || r.Violations != nil {
		return nil
	}
	return r.checkData()
}

// errLeftOut says that an operation was skipped. The skip has already been counted.
var errLeftOut = errors.New("the check is left out")

// load makes the owner read its data from a file. what describes the operation, and is empty if it could not be done.
func (r *run) load(operation string) (what string, err error) {
	n := r.layout.owner
	info, idle, err := n.awaitChildren(r.patience)
	fromLog := info["aof_enabled"] == "1"
	if operation == trace.AfterRestart {
		if r.setup.AppendOnly() && !fromLog { // it would start from a file that it has stopped writing
			return "", err
		}
		fromLog = r.setup.AppendOnly()
	}
	if err == nil && r.leavesOut(After(operation, fromLog)) {
		return "", errLeftOut
	}
	if !idle || fromLog && info["aof_last_bgrewrite_status"] == "err" {
		return "", err
	}
	what, reload, shutdown := "loading the RDB file", "RELOAD", "SAVE"
	if fromLog {
		what, reload, shutdown = "loading the append-only file", "LOADAOF", "NOSAVE"
	}
	if operation == trace.AfterReload {
		reply, err := n.do("DEBUG", reload)
		if reply.IsError() {
			r.Refusal = "DEBUG " + reload + ": " + string(reply.Str)
			return "", record.Violated(record.Restarts, what+" fails", "%s: %s", n.role, reply.Str)
		}
		return what, err
	}
	if _, err := n.do("PING"); err != nil { // it opens the connection
		return "", err
	}
	n.allowExit(true)
	command := []string{"SHUTDOWN", shutdown}
	if !n.server.Has("save") { // it keeps its data in files of its own
		command = command[:1]
	}
	if replies, err := n.send([][]string{command}); err == nil && replies[0].IsError() {
		r.Refusal = "SHUTDOWN: " + string(replies[0].Str)
		return "", nil
	}
	if down, err := r.poll(r.patience, func() (bool, error) { return n.down(), nil }); down || err != nil {
		return what, err
	}
	return "", record.Violated(record.Restarts, "a node does not shut down", "%s still runs", n.role).AsTimeout()
}

// move migrates the hot slot. what names the method, and is empty if the cluster cannot migrate.
func (r *run) move(operation string) (what string, err error) {
	var refusal string
	switch command, _ := r.server.Migration(""); {
	case r.layout.peer() == r.layout.owner:
	case r.leavesOut(After(operation, false)):
		return "", errLeftOut
	case operation == trace.AfterMigration && r.server.Managed():
		return r.moveByHook()
	case operation == trace.AfterHandover:
		what = "MIGRATE"
		refusal, err = r.handOver(r.layout, true)
	case command != nil:
		what = "an atomic migration"
		refusal, err = r.migrateAtomically(r.layout)
	}
	if refusal == "" || err != nil {
		return what, err
	}
	if !strings.Contains(refusal, "replied with error: ERR") { // the trace may have revoked the permissions that a migration needs
		r.Refusal = refusal
		return "", errStaysOpen
	}
	return "", record.Violated(record.Migrates, safetext.Fold(refusal), "from %s to %s", r.layout.owner.role, r.layout.peer().role)
}
