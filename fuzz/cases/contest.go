package cases

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// contest is a history of failovers with one real node, which is a candidate, a voter or the master being replaced. Each failover follows the
// protocol, with other events interleaved between its steps.
type contest struct {
	history
	// paused is how long the history has waited since a manual failover began. It is zero if none can be running.
	paused time.Duration
	failed bool // a master may have been declared failed
}

// These are the times that a node needs for its next tick, to begin an election, and to give up a manual failover. Each has a margin.
const (
	tickTime     = 300 * time.Millisecond
	electionTime = 1500 * time.Millisecond
	manualTime   = 5300 * time.Millisecond
)

// contestRounds is how many failovers a contest has.
const contestRounds = 2

func newContest(r *rand.Rand) []scenario.Step {
	c := &contest{
		mutation: &mutation{Rand: r, c: &scenario.Case{Sections: []scenario.Section{{}}}}, nodes: []string{"a"}, subject: "a",
	}
	c.form(r.IntN(3) > 0)
	for range contestRounds {
		for _, next := range c.protocol() {
			for range r.IntN(3) {
				c.event(oneOf(r, c.interferences()...))
			}
			c.event(next)
		}
	}
	return c.steps()
}

// form starts three shards. The node has the lowest id and no sibling replica has more data, so its rank never delays an election. Puppet r
// only votes and observes the vote requests.
func (c *contest) form(asReplica bool) {
	first, second := "a", "p"
	if asReplica {
		first, second = second, first
	}
	var conf []string
	for i, shard := range [][]string{{first, second, "s"}, {"q", "t"}, {"r"}} {
		slots := []string{"0-99", "100-199", "200-16383"}[i]
		master := &member{name: shard[0], fields: map[string]string{"slots": slots, "configEpoch": strconv.Itoa(i + 1)}}
		for _, name := range shard {
			fields, role, own := following(master), "slave "+master.id(), ""
			if name == master.name {
				fields, role, own = fmt.Sprintf("role=master slots=%s configEpoch=%d", slots, i+1), "master -", " "+slots
			}
			address := fmt.Sprintf("$%s.addr@$%[1]s.cport", name)
			if name == c.subject {
				address, role = "127.0.0.1:0@0", "myself,"+role
			}
			conf = append(conf, fmt.Sprintf("$%s.id %s %s 0 0 %d connected%s", name, address, role, i+1, own))
			m := c.introduce(name, caserun.Step("set %s currentEpoch=3", fields).Words)
			if m.puppet, m.silent = name != c.subject, true; m.puppet {
				c.add(caserun.Step("puppet %s %s currentEpoch=3", name, withLowestID(fields)))
			}
		}
	}
	directives := "cluster-node-timeout=600000 cluster-replica-validity-factor=0 cluster-allow-replica-migration=no"
	if asReplica { // the master's failure must not change the cluster state: a vote request in the same tick would still show the old state
		directives += " cluster-require-full-coverage=no"
	}
	node := caserun.Step("node a %s", directives)
	node.Input = strings.Split(withLowestID(strings.Join(conf, "\n"))+"\nvars currentEpoch 3 lastVoteEpoch 0", "\n")
	c.add(node, caserun.AwaitLong("a", "CLUSTER INFO | cluster_size", "cluster_size:3"))
	// Without the fence, the first event could overtake this PONG, which would then undo it.
	c.add(caserun.Step("r reply PING PONG within=%s link=in", caserun.MaxLongWait), caserun.Step("r fence a link=in within=%s", caserun.MaxLongWait))
	c.sent = slices.DeleteFunc(c.sent, func(p sentPacket) bool { return !p.from.puppet })
}

// withLowestID replaces $a.id with a literal lowest id, because $a.id cannot be resolved before node a has started.
func withLowestID(text string) string {
	return strings.ReplaceAll(text, "$a.id", fmt.Sprintf("%040d", 1))
}

// event adds an event, a wait for the node's reaction, and a snapshot. do adds the event and returns how long the reaction may take.
func (c *contest) event(do func() time.Duration) {
	before := len(c.steps())
	wait := do()
	if len(c.steps()) == before {
		return
	}
	if !c.failed {
		wait = min(wait, tickTime)
	}
	if c.paused > 0 {
		if c.paused += wait; c.paused > manualTime/2 { // the next event must not race with the manual failover's timeout
			c.add(caserun.Idle("a", (manualTime - c.paused + wait).String()))
			c.paused = 0
		}
	}
	if c.failed || c.paused > 0 {
		c.add(caserun.Step("r recv AUTH_REQUEST within=%s link=in show=header", wait))
	} else {
		c.add(caserun.Idle("a", wait.String()))
	}
	c.add(runner.FullSnapshotStep())
}

// protocol returns the steps of a failover that suits the node's role.
func (c *contest) protocol() []func() time.Duration {
	type steps = []func() time.Duration
	if c.named("a").isReplica() {
		return oneOf(c.Rand, steps{c.failMaster, c.elect}, steps{c.operate("CLUSTER FAILOVER"), c.pauseMaster, c.elect},
			steps{c.operate("CLUSTER FAILOVER"), c.pauseMaster, c.elect}, steps{c.operate("CLUSTER FAILOVER FORCE"), c.elect})
	}
	return steps{oneOf(c.Rand, c.failMaster, c.askToPause), c.request, slowly(c.promote)}
}

func (c *contest) interferences() []func() time.Duration {
	some := c.members[c.IntN(len(c.members))].id()
	slot := oneOf(c.Rand, "0", "50", "100", "150")
	all := []func() time.Duration{
		c.failMaster, c.suspect, c.request, c.gossip, c.gossip, slowly(oneOf(c.Rand, c.promote, c.follow, c.deliverLate, c.reconfigure)),
		c.operate(oneOf(c.Rand, "CLUSTER BUMPEPOCH", "CLUSTER DELSLOTS "+slot, "CLUSTER DELSLOTS "+slot, "CLUSTER FORGET "+some)),
	}
	master := c.masterOf(c.named("a"))
	if master == nil {
		return append(all, c.askToPause, c.operate("CLUSTER SETSLOT "+slot+oneOf(c.Rand, " MIGRATING ", " IMPORTING ", " NODE ")+some))
	}
	return append(all, c.pauseMaster, c.vote, slowly(c.move), c.operate("CLUSTER REPLICATE "+master.id()),
		c.operate("CLUSTER FAILOVER"+oneOf(c.Rand, "", " FORCE")), c.operate("CONFIG SET cluster-replica-no-failover "+oneOf(c.Rand, "yes", "yes", "no")))
}

// slowly adapts an event of [history] to a contest, allowing time for an election to begin after it.
func slowly(event func() bool) func() time.Duration {
	return func() time.Duration {
		event()
		return electionTime
	}
}

func (c *contest) operate(command string) func() time.Duration {
	return func() time.Duration {
		c.add(caserun.Step("a %s", command))
		if strings.Contains(command, "FAILOVER") {
			c.paused += time.Millisecond
		}
		return electionTime
	}
}

// incumbent returns the puppet that is to be replaced: the node's master, if it has one.
func (c *contest) incumbent() *member { return cmp.Or(c.masterOf(c.named("a")), c.named("q")) }

func (c *contest) failMaster() time.Duration {
	c.send(c.named("r"), "FAIL about="+c.incumbent().id(), nil)
	c.failed = true
	return electionTime
}

// suspect makes a puppet report the incumbent as failing, or withdraw its report.
func (c *contest) suspect() time.Duration {
	about, flags := c.incumbent().name, oneOf(c.Rand, "master,pfail", "master,fail", "master")
	entry := fmt.Sprintf("gossip $%s.id addr=$%[1]s.addr@$%[1]s.cport flags=%s", about, flags)
	c.send(c.pick(func(m *member) bool { return m.puppet }), "PING", []string{entry})
	return tickTime
}

// gossip makes a puppet report another puppet as failed or forgotten, or announce a new hostname or shard id.
func (c *contest) gossip() time.Duration {
	from, about := c.named(oneOf(c.Rand, "p", "q")), c.named(oneOf(c.Rand, "s", "t"))
	for range 1 + c.IntN(3) {
		if about.isReplica() && c.IntN(3) == 0 {
			c.send(from, "FAIL about="+about.id(), nil)
			continue
		}
		c.send(from, "PING", []string{oneOf(c.Rand, fmt.Sprintf("ext shardid %040d", c.IntN(2)), `ext hostname "`+from.name+`.localhost"`,
			"ext forgotten "+about.id()+oneOf(c.Rand, " ttl=0", " ttl=600"))})
	}
	return tickTime
}

// pauseMaster makes the master announce that it has paused its clients, usually at an offset that the node has reached.
func (c *contest) pauseMaster() time.Duration {
	c.send(c.incumbent(), "PING mflags=paused offset="+oneOf(c.Rand, "0", "0", "0", "1"), nil)
	return electionTime
}

func (c *contest) askToPause() time.Duration {
	if m := c.pick(func(m *member) bool { return m.puppet && c.masterOf(m) == c.named("a") }); m != nil {
		c.send(m, "MFSTART", nil)
		c.paused, c.last = c.paused+time.Millisecond, m
	}
	return tickTime
}

// request makes a replica ask for the node's vote, sometimes with an old epoch or with another shard's slots.
func (c *contest) request() time.Duration {
	if m := c.pick(func(m *member) bool { return m.puppet && m.isReplica() }); m != nil {
		c.epoch += oneOf[uint64](c.Rand, 0, 5, 5, 5)
		c.send(m, fmt.Sprintf("AUTH_REQUEST currentEpoch=%d%s%s", c.epoch, oneOf(c.Rand, "", " mflags=forceack", " mflags=forceack"),
			oneOf(c.Rand, "", "", " configEpoch=0", " slots=0-299", " slots=100-299")), nil)
	}
	return tickTime
}

// vote sends one vote, in an epoch that may be older than the election.
func (c *contest) vote() time.Duration {
	c.send(c.pick(func(m *member) bool { return m.puppet }), fmt.Sprintf("AUTH_ACK currentEpoch=%d", c.epoch+c.Uint64N(3)), nil)
	return tickTime
}

// elect sends the votes of the other shards. The history goes on as if the node had won, whether it has or not.
func (c *contest) elect() time.Duration {
	c.epoch += 5
	for _, voter := range []string{"q", "r"} {
		c.send(c.named(voter), fmt.Sprintf("AUTH_ACK currentEpoch=%d", c.epoch), nil)
	}
	if a := c.named("a"); a.isReplica() {
		a.fields["slots"], a.fields["role"] = c.incumbent().fields["slots"], "master"
	}
	return tickTime
}
