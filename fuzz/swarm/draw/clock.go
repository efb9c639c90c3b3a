package draw

import (
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file draws the steps that only virtual-time episodes have. Their servers are always new, and waiting costs them little.

// Clocks says on which clock episodes run.
type Clocks int

// The choices.
const (
	OnlyReal Clocks = iota
	OnlyVirtual
	// MostlyVirtual runs one episode in realOneIn in real time, for the features that need it.
	MostlyVirtual
)

const realOneIn = 4

// IsVirtual ignores the seed's lowest bit, which says whether the episode favors a change.
func (c Clocks) IsVirtual(seed uint64) bool {
	return c == OnlyVirtual || c == MostlyVirtual && seed/2%realOneIn != realOneIn-1
}

func (e *episode) drawVirtualSetup(seed uint64) {
	s := &e.Setup
	small, large := UsualShapes(e.Shapes)
	*s = trace.Setup{Nodes: pick(e, small, small, large), Start: e.Usual(), Virtual: true, Seed: seed, ShortIO: e.Chance(shortIOChance)}
	for _, directives := range e.Starts {
		name, chance := directives[0][0], startDirectiveChance
		if name == "appendonly" || e.favored.directives[name] {
			chance = appendOnlyChance
		}
		if name != "aclfile" && !drive.StartsThreads(name, directives[0][1]) && e.Chance(chance) {
			s.Start = slices.Concat(s.Start, directives)
		}
	}
	e.setsTimers = s.AppendOnly() && e.Chance(timersChance)
	if slices.Contains(e.events, automaticFailover) && e.Chance(threeShardsChance) {
		s.Nodes = trace.ThreeShards
		s.Start = append(slices.Clip(s.Start), [2]string{"cluster-node-timeout", strconv.Itoa(shortNodeTimeout)})
		e.chosenEvents = append(e.chosenEvents, automaticFailover)
	}
	if e.Chance(bothBuildsChance) {
		e.mixBuilds(e.Rand)
	}
}

var aboutTimers = lazyre.New(`(expire|expireat|persist|[gs]etex)$`)

// timerCommands returns a random subset of the commands that set or remove the expiry times of an act's keys. Few other episodes have two of them.
func (e *episode) timerCommands() (commands []cmdgen.Drawable) {
	if !e.setsTimers {
		return nil
	}
	for _, c := range e.all {
		fitsKeys := c.Group() == "generic" || slices.Contains(e.Groups, c.Group())
		if fitsKeys && aboutTimers.MatchString(c.Name) && e.either() {
			commands = append(commands, c)
		}
	}
	return commands
}

// passTime adds the short pauses that occur naturally between steps in real time.
func (e *episode) passTime() {
	if e.Virtual && e.Chance(pauseChance) {
		e.sleep(pauses...)
	}
}

// waitBeforeLoading may let keys expire between the writes to a node's files and their loading.
func (e *episode) waitBeforeLoading() {
	if e.setsTimers || e.Virtual && e.Chance(lateLoadChance) {
		e.sleep(longWaits...)
	}
}

var longWait = &event{name: "long-wait", weight: 6, most: 2, virtual: true, add: (*episode).waitLong, directives: "timeout ttl period"}

// waitLong waits only between other events. Nested inside one, the wait would outlast the state that the outer event holds.
func (e *episode) waitLong() {
	if len(e.underway) == 1 {
		e.outlast("1000", longWaits)
	}
}

var automaticFailover = &event{
	name: "automatic-failover", weight: 2, virtual: true, node: trace.Third, features: feature.Failover, caps: oracle.CapPause,
	allowed: setting("cluster-node-timeout"), loses: true, add: (*episode).failOverAutomatically, directives: "failover",
}

// These are in milliseconds. Within electedWithin, the nodes miss a ping, agree on the failure, and the replica asks for their votes.
const (
	shortNodeTimeout = 1000
	electedWithin    = 2*shortNodeTimeout + 1200
)

// failOverAutomatically kills or freezes the master. It comes back after the election, or at any moment before.
func (e *episode) failOverAutomatically() {
	master, replica := e.serving, e.backup
	e.shows("role:slave", e.ask(replica, "INFO", "replication"))
	stop := pick(e, trace.Kill, trace.Pause)
	e.add(client{node: master}, stop)
	first := e.IntN(electedWithin)
	e.sleep(first)
	e.meanwhile(replica)
	if !e.Chance(earlyReturnChance) {
		e.sleep(electedWithin - first)
		e.serving, e.backup = replica, master
		e.traffic(pick(e, batchesMeanwhile...))
	}
	if stop == trace.Kill {
		e.restart(master)
	} else {
		e.add(client{node: master}, trace.Resume)
	}
	e.catchUp(master)
	e.shows("role:master", e.ask(replica, "INFO", "replication"))
}
