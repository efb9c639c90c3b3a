package plan

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Traits are what a side must know about the later steps of a case before it runs the first.
type Traits struct {
	// Members counts the nodes and puppets.
	Members int
	// Mixed is set if a node of the target side ever runs the oracle's server.
	Mixed bool
	// Relayed holds the nodes whose bus links a step cuts, heals or delays through a relay. Replaced holds the nodes that "restart make=other"
	// replaces with another server.
	Relayed, Replaced map[string]bool
	// MayExit holds the nodes that have an "exits" step.
	MayExit map[string]bool
	// ExitsAfter maps each step that comes right before an "exits" step to the node that may already end during it.
	ExitsAfter map[*verb.Reading]string
	// OwnProcess is set if a step acts on the process of a node, which that node therefore cannot share with others.
	OwnProcess bool
	// FillsDisk is set if a step limits the size of a node's files. Only the first process of a container survives that.
	FillsDisk bool
	// GoesDownAgain is set if the cluster goes down, or loses a slot, after it was up.
	GoesDownAgain bool
	// Snapshots is set if a step takes a full snapshot, and Restarts if a step restarts a node.
	Snapshots, Restarts bool
	// PollsKeys is set if a step repeats a command that may have keys.
	PollsKeys bool
	// RestrictsUser is set if a step changes the default user, whose commands the harness uses for its own queries.
	RestrictsUser bool
	// NativeConf is set by the header "conf: native". It adds shard ids to the case's nodes.conf files for a server that writes them itself.
	NativeConf bool
	// NoConf is set by the header "conf: none". Nodes then draw their own ids.
	NoConf bool

	timeouts []time.Duration // every cluster-node-timeout that the case sets
	steps    []*verb.Reading
}

// TraitsOf reads the traits of a case from its steps.
func TraitsOf(c *verb.Case) *Traits {
	t := &Traits{Relayed: verb.Relayed(c.Steps), Replaced: map[string]bool{}, ExitsAfter: map[*verb.Reading]string{}, GoesDownAgain: goesDownAgain(c)}
	t.MayExit = map[string]bool{}
	t.NativeConf = c.Header.NativeConf
	t.NoConf = c.Header.NoConf
	t.steps = c.Steps
	for i, st := range c.Steps {
		switch op := st.Op.(type) {
		case *verb.StartNode:
			t.Members++
			t.Mixed = t.Mixed || op.FromOracle
		case *verb.StartPuppet:
			t.Members++
		case *verb.Restart:
			t.Restarts = true
			if op.Other {
				t.Mixed, t.Replaced[op.Node] = true, true
			}
		case *verb.Exits:
			t.MayExit[st.Actor] = true
			if i > 0 {
				t.ExitsAfter[c.Steps[i-1]] = st.Actor
			}
		case *verb.Pause:
			t.OwnProcess = true
		case *verb.Disk:
			t.FillsDisk = t.FillsDisk || op.State == verb.DiskFull
			t.OwnProcess = t.OwnProcess || t.FillsDisk
		case *verb.FullSnapshot:
			t.Snapshots = true
		case *verb.Wait, *verb.Agree:
			keyless := viewOf(st) != "" || sends(st, "CLUSTER", "INFO", "PING", "ROLE", "DBSIZE", "PUBSUB", "CLIENT", "CONFIG", "WAIT")
			t.PollsKeys = t.PollsKeys || !keyless
		}
		t.RestrictsUser = t.RestrictsUser || c.Header.Login == nil && changesDefaultUser.MatchString(st.Step.Text())
		for _, d := range configured(st) {
			if ms, err := strconv.ParseUint(d.Value.String(), 10, 63); err == nil && strings.EqualFold(d.Key, "cluster-node-timeout") {
				t.timeouts = append(t.timeouts, time.Duration(ms)*time.Millisecond)
			}
		}
	}
	return t
}

var changesDefaultUser = lazyre.New(`(?i)\b(ACL SETUSER |user[ =]"?)default\b`)

// minTimeout is the shortest real time that an accelerated cluster-node-timeout may last. A machine that runs many cases at once has
// delays, which must not look like a node failure.
const minTimeout = 250 * time.Millisecond

// MaxSpeed returns how many times faster than real time the clock of the nodes may run, up to limit. It is 1 if a node needs its own
// process, which has its own clock.
func (t *Traits) MaxSpeed(limit int) int {
	if t.OwnProcess {
		return 1
	}
	for _, timeout := range t.timeouts {
		limit = min(limit, int(timeout/minTimeout))
	}
	return max(1, limit)
}

// Redials reports whether a node timeout is so short that a node replaces its link to a silent peer during the case
// (cluster_legacy.c:clusterCron).
func (t *Traits) Redials() bool {
	return len(t.timeouts) > 0 && slices.Min(t.timeouts) <= 5*time.Second
}

// Stalls reports whether a step may keep a healthy node from answering PING: it pauses all clients, sleeps, or gives MIGRATE a peer
// that need not answer.
func (t *Traits) Stalls() bool {
	silentPeer := slices.ContainsFunc(t.steps, verb.Has[*verb.Listen]) || slices.ContainsFunc(t.steps, verb.Has[*verb.Pause])
	return slices.ContainsFunc(t.steps, func(st *verb.Reading) bool {
		return mentions(st, "PAUSE") && !mentions(st, "WRITE") || mentions(st, "SLEEP") || silentPeer && mentions(st, "MIGRATE")
	})
}

// PausesWrites reports whether a healthy node may delay writes in the case: on request, or for a failover, a migration or a shutdown.
func (t *Traits) PausesWrites() bool {
	return slices.ContainsFunc(t.steps, func(st *verb.Reading) bool {
		return hasTerm(st.Step.Text(), []string{"PAUSE", "FAILOVER", "MFSTART", "MIGRATION", "MIGRATESLOTS", "SYNCSLOTS", "SHUTDOWN"})
	})
}

// TimedCounters returns the counters of PUBLISH packets that timing decides in the case. A packet for a dead peer counts as sent if a dial happens to
// be in progress. If a link is dropped for its backlog, the peer still reads a varying part of what the kernel has buffered.
func (t *Traits) TimedCounters() (counters []string) {
	var dead, limited, publishes, toDead bool
	for _, st := range t.steps {
		switch op := st.Op.(type) {
		case *verb.Kill, *verb.Exits:
			dead = true
		case *verb.Partition:
			dead = dead || op.How == relay.Reset
		}
		limited = limited || slices.ContainsFunc(configured(st), func(d verb.Directive) bool {
			return strings.EqualFold(d.Key, "cluster-link-sendbuf-limit") && d.Value.String() != "0"
		})
		if mentions(st, "PUBLISH", "SPUBLISH") {
			publishes, toDead = true, dead
		}
	}
	if toDead {
		counters = append(counters, "publish_sent", "publishshard_sent")
	}
	if publishes && limited {
		counters = append(counters, "publish_received", "publishshard_received")
	}
	return counters
}

func goesDownAgain(c *verb.Case) bool {
	up := false
	for _, st := range c.Steps {
		recorded := strings.Join(st.Step.Expect, "\n")
		down := strings.Contains(recorded, "CLUSTERDOWN") || strings.Contains(recorded, "cluster_state:fail")
		if up && (down || sends(st, "CLUSTER DELSLOTS", "CLUSTER DELSLOTSRANGE", "CLUSTER FLUSHSLOTS", "CLUSTER RESET")) {
			return true
		}
		up = up || strings.Contains(recorded, "cluster_state:ok")
	}
	return false
}
