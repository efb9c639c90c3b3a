package drive

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// promises records which guarantees the steps of a trace waive, and what state they leave behind.
type promises struct {
	// reshaped is set if an operator may have broken the cluster. It then only has to survive and to answer.
	reshaped bool
	// mayLose is set if acknowledged writes may be lost.
	mayLose bool
	// killsMaster is set if the master is killed. Acknowledged writes then survive only if they had reached its append-only file.
	killsMaster bool
	// mayExit is set if a node is asked to shut down, and migrates if one is asked to begin an atomic migration.
	mayExit, migrates bool
	// elects is set if a failover is asked for, and reattaches if a replica is given another master.
	elects, reattaches bool
	// keepsExpired is set if a node stops looking for expired keys.
	keepsExpired bool
	// directives lists the directives that the trace sets, and commands has the first word of each command, in upper case.
	directives []string
	commands   map[string]bool
}

var (
	// unsettling matches the directives under which nodes may fail over, lose each other, both serve a migrating slot, or let a
	// replica differ from its master.
	unsettling = lazyre.New(`node-timeout|pause-timeout|read-only|ignore-maxmemory|announce|sendbuf|allow-replica-migration|^debug|ping-interval`)
	// formats matches the directives that decide how data is stored. They stay in force during the checks.
	formats = lazyre.New(`^(append|aof-|lazyfree|stream-)|listpack|intset|compress|checksum|sparse|sanitize`)
)

// Unsettles reports whether a directive's value may break the cluster, which then only has to survive.
func Unsettles(name, value string) bool {
	n, _ := strconv.ParseInt(value, 10, 64) // zero for a word
	return unsettling.MatchString(name) || n >= 1<<31-1
}

func promisesOf(t *trace.Trace, catalog *cmdgen.Catalog) (p promises) {
	p.commands = map[string]bool{}
	opened := false
	killed := map[trace.Role]bool{}
	for i := range t.Steps {
		switch s := &t.Steps[i]; {
		case s.Verb == trace.Kill || s.Verb == trace.Truncate:
			for _, n := range t.NodesOf(s) {
				killed[n] = true
				p.mayLose = p.mayLose || truncatesMaster(s, n)
			}
		case s.Verb == trace.Open || s.Verb == trace.Handover:
			opened = true
		case s.Is("CLUSTER", "FAILOVER"):
			p.elects = true
			p.mayLose = p.mayLose || isForced(s)
		case s.IsCommand():
			p.note(s, catalog)
		}
	}
	if t.FailsOver() { // a replica may take over from any master that is silent, without the last writes
		p.elects = true
		p.mayLose = p.mayLose || slices.ContainsFunc(t.Steps, func(s trace.Step) bool { return s.Verb == trace.Pause })
	}
	p.killsMaster = killed[trace.Master]
	p.mayLose = p.mayLose || p.mayExit || p.combinesDisruptions(len(killed) > 0, opened)
	return p
}

// KeepsWrites reports whether a cluster must keep the writes that it acknowledges during a trace, regardless of persistence.
func KeepsWrites(t *trace.Trace, catalog *cmdgen.Catalog) bool {
	p := promisesOf(t, catalog)
	return !p.reshaped && !p.mayLose && !p.killsMaster
}

// truncatesMaster reports whether a step on a node cuts writes off the master's file.
func truncatesMaster(s *trace.Step, n trace.Role) bool {
	return s.Verb == trace.Truncate && n == trace.Master
}

// isForced reports whether a CLUSTER FAILOVER has an option. With FORCE or TAKEOVER, the replica does not wait for its master's writes.
func isForced(failover *trace.Step) bool { return len(failover.Args) > 2 }

// combinesDisruptions reports whether a trace has two out of a kill, a failover, a migration by hand and an atomic one. A cluster only has
// to keep its writes through each of them alone.
func (p *promises) combinesDisruptions(kills, opensSlot bool) bool {
	kinds := 0
	for _, has := range []bool{kills, p.elects, opensSlot, p.migrates} {
		if has {
			kinds++
		}
	}
	return kinds >= 2
}

// appendsBeforeReply reports whether the master hands each write to the kernel before it replies, which is enough to survive SIGKILL.
func (r *run) appendsBeforeReply() bool {
	changesFile := slices.ContainsFunc(r.directives, func(name string) bool { return strings.Contains(name, "append") })
	if !r.setup.AppendOnly() || changesFile {
		return false
	}
	s := r.node(trace.Master).server
	switch strings.ToLower(s.Standard(&r.setup, "appendfsync")) {
	case "always":
		return true
	case "everysec": // aof.c:flushAppendOnlyFile puts a write off while an fsync is under way
		return false
	}
	// An I/O thread may send the reply before the main thread gets to the file.
	threads, _ := strconv.Atoi(s.Standard(&r.setup, "io-threads")) // zero for a server that has none
	return threads <= 1 && !slices.Contains(r.directives, "io-threads")
}

func (p *promises) note(s *trace.Step, catalog *cmdgen.Catalog) {
	p.commands[strings.ToUpper(s.Args[0])] = true
	switch c := catalog.Named(s.Args); {
	case s.Is("CONFIG", "SET"):
		for i := 2; i+1 < len(s.Args); i += 2 {
			name := strings.ToLower(s.Args[i])
			p.directives = append(p.directives, name)
			p.reshaped, p.mayLose = p.reshaped || Unsettles(name, s.Args[i+1]), p.mayLose || name == "maxmemory"
		}
	case s.Is("DEBUG", "SET-ACTIVE-EXPIRE"):
		p.keepsExpired = true
	case s.Is("SHUTDOWN"):
		p.mayExit = true
	case s.Is("CLUSTER", "MIGRATION") || s.Is("CLUSTER", "MIGRATESLOTS"):
		p.migrates = true
	case c == nil || c.Keyed:
	case s.Node == trace.Spare && s.Is("CLUSTER", "REPLICATE", trace.NodeID.Of(trace.Master)):
		p.reattaches = true
	case s.Is("REPLCONF"), asksForSync(s.Args) && !slices.ContainsFunc(s.Args, isWord("FAILOVER")): // a scripted replica can only harm itself
	case c.Reshapes():
		p.reshaped = true
	case c.Write && !s.Is("FUNCTION"): // such as FLUSHALL
		p.mayLose = true
	}
}
