package sweep

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// setting is a variation under which the sweep runs a case: extra directives, extra steps, or both.
type setting struct {
	name string // empty if the directives serve as the name
	// directives are given to every node, with nodeName replaced by the node's name.
	directives string
	// add inserts steps, and reports whether the case has a place for them. It may be nil.
	add func(*variant) bool
	// racy is set if answers then depend on timing. The target then only has to survive, so the sweep leaves the setting to
	// fuzz swarm, and only [Variant] offers it.
	racy  bool
	oneIn int // the setting is drawn with probability 1/oneIn
}

const nodeName = "NODE"

// settings are applied in this order.
var settings = []setting{
	{directives: "cluster-slot-stats-enabled=yes", oneIn: 2},
	{directives: "appendonly=yes", oneIn: 3},
	{directives: "cluster-announce-hostname=NODE.localhost", oneIn: 6},
	{directives: "cluster-announce-human-nodename=NODE", oneIn: 8},
	{directives: "cluster-preferred-endpoint-type=hostname", oneIn: 12},
	{directives: "cluster-preferred-endpoint-type=unknown-endpoint", oneIn: 24},
	{directives: "cluster-require-full-coverage=no", oneIn: 12},
	{directives: "cluster-allow-reads-when-down=yes", oneIn: 12},
	{directives: "cluster-allow-pubsubshard-when-down=no", oneIn: 12},
	{directives: "cluster-allow-replica-migration=no", oneIn: 12},
	{directives: "notify-keyspace-events=KEA", oneIn: 8},
	{directives: "lazyfree-lazy-server-del=yes lazyfree-lazy-user-del=yes", oneIn: 8},
	{directives: "repl-diskless-load=swapdb", oneIn: 8},
	{directives: "cluster-node-timeout=2147483647", oneIn: 24},
	{name: "a function library", add: (*variant).addLibrary, oneIn: 4},
	{name: "a password", add: (*variant).addPassword, oneIn: 8},
	{name: "a restricted default user", add: (*variant).addUsers, oneIn: 5},
	{name: "small socket buffers", add: (*variant).addSmallBuffers, oneIn: 16},
	{name: "a peer as its master", add: (*variant).followPeer, oneIn: 6},
	{name: "keys of every type", add: (*variant).addTypes, oneIn: 4},
	{name: "a compared replica", add: (*variant).addComparedReplica, oneIn: 2},
	{name: "keys", add: (*variant).addKeys, oneIn: 2},
	{name: "subscribers", add: (*variant).addSubscribers, oneIn: 4},
	{name: "a blocked client", add: (*variant).addBlockedClient, oneIn: 6},
	{name: "a pause", add: (*variant).addPause, oneIn: 3},
	{name: "a real replica", add: (*variant).addReplica, racy: true},
	{name: "ids that are almost right", add: (*variant).addNearMisses, oneIn: 2},
	{name: "a shutdown", add: (*variant).addShutdown, racy: true},
}

// variant is a case to which settings are being applied. The steps that they add go to the case's first node.
type variant struct {
	*rand.Rand
	c     *scenario.Case
	node  string
	start *verb.StartNode
	keys  []string // one for each slot that the case is about
	// served is the index of the first step at which the node serves its slots. It is zero if that is not known.
	served        int
	directives    []string
	wrote, paused bool
	replica       bool
	shutsDown     bool

	follows  bool            // the node has become a replica of a puppet
	synced   bool            // a step waits until its replicas have the added keys
	users    []scenario.Word // directives of every node
	reads    []string        // commands that every node answers at the end
	repeated []scenario.Step // reads of the case that the replica answers at the end
}

func newVariant(r *rand.Rand, c *scenario.Case) *variant {
	v := &variant{Rand: r, c: caserun.Stripped(c)}
	for i, st := range c.StepList() {
		if slices.ContainsFunc(st.Expect, mask.HasPlaceholder) { // the placeholder masks the answer
			v.steps()[i].Expect = st.Expect
		}
	}
	v.awaitSnapshotChildren(c)
	for i, st := range verb.Read(v.c) {
		switch op := st.Op.(type) {
		case *verb.StartNode:
			if v.start == nil {
				v.node, v.start = op.Name, op
			}
		case *verb.Wait, *verb.Agree:
			if v.served == 0 && slices.Contains(st.Step.Expect, caserun.StateOK) {
				v.served = i + 1
			}
		}
	}
	v.keys = v.drawKeys()
	return v
}

// awaitSnapshotChildren adds a wait after each step in which a node's client reads the end of a slot migration's snapshot. Until Redis has
// reaped the child that wrote it, the slot statistics count every write for that connection too. The variant must still have the steps of c.
func (v *variant) awaitSnapshotChildren(c *scenario.Case) {
	for i, st := range slices.Backward(verb.Read(c)) {
		if st.Verb == nil || st.Verb.Where != verb.OnNode || !slices.Contains(st.Step.Expect, `  "SNAPSHOT-EOF"`) {
			continue
		}
		node, _, _ := strings.Cut(st.Step.Actor, "/")
		v.insert(i+1, caserun.AwaitLong(node+"/sweep", "INFO persistence | rdb_bgsave_in_progress", "rdb_bgsave_in_progress:0"))
	}
}

func (v *variant) steps() []scenario.Step { return v.c.Sections[0].Steps }

func (v *variant) insert(at int, steps ...scenario.Step) {
	v.c.Sections[0].Steps = slices.Insert(v.steps(), at, steps...)
}

func (v *variant) apply(set setting) bool {
	if v.start == nil || set.add != nil && !set.add(v) {
		return false
	}
	changed := set.add != nil
	for directive := range strings.FieldsSeq(set.directives) {
		changed = v.configure(directive) || changed
	}
	v.c.Header.TargetOnly = v.c.Header.TargetOnly || set.racy
	return changed
}

// configure adds a directive to every node that does not already set it.
func (v *variant) configure(directive string) (changed bool) {
	v.directives = append(v.directives, directive)
	key, value, _ := strings.Cut(directive, "=")
	for i := range v.steps() {
		st := &v.steps()[i]
		if st.Actor != "node" {
			continue
		}
		own := strings.ReplaceAll(value, nodeName, st.Words[0].String())
		if _, set := st.Option(key); !set {
			st.Words, changed = append(st.Words, scenario.Lit(key+"="+own)), true
		}
	}
	return changed
}

// keyOfSlot holds a short key for each slot.
var keyOfSlot = sync.OnceValue(func() (keys *[slot.Count]string) {
	keys = new([slot.Count]string)
	for i, left := 0, slot.Count; left > 0; i++ {
		key := "k" + strconv.Itoa(i)
		if n := slot.Of([]byte(key)); keys[n] == "" {
			keys[n], left = key, left-1
		}
	}
	return keys
})

// namedSlot matches the first slot that a packet claims or a command changes.
var namedSlot = lazyre.New(`(?i)(?:slots=|SETSLOT |DELSLOTS(?:RANGE)? |IMPORT |SLOTSRANGE )(\d{1,5})\b`)

// maxKeys is the maximum number of slots in which a variant has keys.
const maxKeys = 6

// drawKeys returns keys in the first slot of the node, and in those that the steps name.
func (v *variant) drawKeys() (keys []string) {
	first := 0
	if v.start != nil {
		own, _ := caserun.OwnLine(v.start)
		for first < slot.Count-1 && own.Slots.Len() > 0 && !own.Slots.Has(uint16(first)) {
			first++
		}
	}
	keys = []string{keyOfSlot()[first]}
	for _, st := range slices.Backward(v.steps()) {
		for _, m := range namedSlot.FindAllStringSubmatch(st.Text(), -1) {
			if n, _ := strconv.Atoi(m[1]); n < slot.Count && len(keys) < maxKeys && !slices.Contains(keys, keyOfSlot()[n]) {
				keys = append(keys, keyOfSlot()[n])
			}
		}
	}
	return keys
}

// serve reports whether the node is known to serve keys from some step on. If the case has no wait for that, serve adds one, provided that the
// node has slots and its node timeout is long enough.
func (v *variant) serve() bool {
	if v.served > 0 || v.follows {
		return !v.follows
	}
	own, _ := caserun.OwnLine(v.start)
	hurried := slices.ContainsFunc(v.start.Directives, func(d verb.Directive) bool {
		ms, _ := strconv.Atoi(d.Value.String())
		return d.Key == "cluster-node-timeout" && ms < int(caserun.MaxLongWait.Milliseconds())
	})
	if own.Slots.Len() == 0 || hurried {
		return false
	}
	v.configure("cluster-require-full-coverage=no")
	v.served = 1 + slices.IndexFunc(v.steps(), func(st scenario.Step) bool { return st.Actor == "node" })
	v.insert(v.served, caserun.Await(v.node, "CLUSTER INFO | cluster_state", caserun.StateOK))
	v.served++
	return true
}

// whenServed inserts steps where the node begins to serve, after any steps already inserted there.
func (v *variant) whenServed(steps ...scenario.Step) {
	v.insert(v.served, steps...)
	v.served += len(steps)
}

// largeValue is a SETRANGE offset that makes a value too large for the reply buffer.
const largeValue = 69999

func (v *variant) addKeys() bool {
	if !v.serve() {
		return false
	}
	for _, key := range v.keys {
		v.whenServed(caserun.Step("%s/sweep SET %s v", v.node, key), caserun.Step("%s/sweep HSET {%s}h f v", v.node, key))
	}
	if v.IntN(4) == 0 {
		v.whenServed(caserun.Step("%s/sweep SETRANGE {%s}large %d x", v.node, v.keys[0], largeValue), caserun.Step("%s/sweep GET {%s}large", v.node, v.keys[0]))
	}
	v.awaitSync()
	v.wrote = true
	return true
}

func (v *variant) addSubscribers() bool {
	if !v.serve() {
		return false
	}
	v.whenServed(caserun.Step("%s/patterns PSUBSCRIBE *", v.node))
	for i, key := range v.keys {
		v.whenServed(caserun.Step("%s/shard%d SSUBSCRIBE %s", v.node, i, key))
	}
	return true
}

func (v *variant) addBlockedClient() bool {
	if !v.serve() {
		return false
	}
	for i, key := range v.keys {
		v.whenServed(caserun.Step("%s/blocked%d send BLPOP {%s}list 0", v.node, i, key))
	}
	v.whenServed(caserun.Idle(v.node, "100ms"))
	return true
}

// addPause pauses writes around a packet or a CLUSTER command, for as long as the steps can go on without writing.
func (v *variant) addPause() bool {
	steps := verb.Read(v.c)
	var events []int
	for i := max(v.served, caserun.AfterActors(v.steps())); i < len(steps); i++ {
		if _, sends := steps[i].Op.(*verb.SendPacket); sends || strings.HasPrefix(verb.Describe(v.c, steps[i].Step), "CLUSTER ") {
			events = append(events, i)
		}
	}
	if events == nil {
		return false
	}
	from := events[v.IntN(len(events))]
	for from > max(v.served, caserun.AfterActors(v.steps())) && v.goesOnInPause(steps[from-1]) && v.IntN(8) > 0 {
		from--
	}
	to := from
	for to < len(steps) && v.goesOnInPause(steps[to]) {
		to++
	}
	v.insert(to, caserun.Step("%s/pause CLIENT UNPAUSE", v.node))
	v.insert(from, caserun.Step("%s/pause CLIENT PAUSE %d WRITE", v.node, caserun.MaxDeadline.Milliseconds()))
	v.paused = true
	return true
}

var notPaused = lazyre.New(`^(wait |hold )?(CLUSTER|INFO|PING|DBSIZE|ROLE|GET|CONFIG|snapshot)\b`)

// goesOnInPause reports whether a step completes while writes are paused.
func (v *variant) goesOnInPause(st *verb.Reading) bool {
	return st.Verb.Where == verb.OnPuppet || notPaused.MatchString(verb.Describe(v.c, st.Step))
}

func (v *variant) addReplica() bool { return v.startReplica() }

// startReplica starts a real replica of the node. The steps in first run before the replica joins the cluster.
func (v *variant) startReplica(first ...scenario.Step) bool {
	if own, _ := caserun.OwnLine(v.start); own.Master != "" || v.replica || !v.serve() {
		return false
	}
	v.configure("repl-diskless-sync-delay=0")
	replica := caserun.Step("node %s", extraReplica)
	for _, directive := range v.directives {
		if key, _, _ := strings.Cut(directive, "="); !strings.Contains(replica.Text(), key+"=") {
			replica.Words = append(replica.Words, scenario.Lit(strings.ReplaceAll(directive, nodeName, extraReplica)))
		}
	}
	v.whenServed(replica)
	v.whenServed(first...)
	v.whenServed(caserun.Step("%s CLUSTER MEET $%s.ip $%[2]s.port $%[2]s.cport", extraReplica, v.node),
		caserun.AwaitLong(extraReplica, "CLUSTER REPLICATE $"+v.node+".id", "+OK"),
		caserun.AwaitLong(extraReplica, "INFO replication | master_link_status", "master_link_status:up"))
	v.replica = true
	return true
}

const extraReplica = "extra"

// addShutdown shuts the nodes down cleanly after the last step.
func (v *variant) addShutdown() bool {
	v.shutsDown = true
	return true
}

// finish appends steps that exercise the nodes after the case has changed their roles and slots. names lists the applied settings.
func (v *variant) finish(of *scenario.Case, names []string) {
	end := func(steps ...scenario.Step) { v.insert(len(v.steps()), steps...) }
	end(v.readBack()...)
	if v.replica && v.c.Header.TargetOnly && v.IntN(2) == 0 {
		end(caserun.Step("%s CLUSTER FAILOVER TAKEOVER", extraReplica), caserun.Await(extraReplica, "CLUSTER INFO | cluster_state", caserun.StateOK))
	}
	if v.wrote && !v.c.Header.TargetOnly {
		end(runner.FullSnapshotStep())
	}
	for _, node := range v.running() {
		if v.wrote || v.c.Header.TargetOnly {
			end(caserun.Step("%s/last SET %s last", node, v.keys[0]), caserun.Step("%s/last GET %s", node, v.keys[len(v.keys)-1]))
		}
	}
	if v.shutsDown {
		for _, node := range v.running() {
			end(caserun.Step("%s/last SHUTDOWN NOSAVE NOW", node), caserun.Step("%s exits within=%s", node, caserun.MaxWait))
		}
	}
	for i := range v.steps() {
		if st := &v.steps()[i]; st.Actor == "node" {
			st.Words = append(st.Words, v.users...)
		}
	}
	v.c.Header.Deadline = v.c.Deadline() + caserun.MaxDeadline
	v.c.Comments = []string{of.Name() + " with " + strings.Join(names, ", ") + "."}
}

func (v *variant) limitWaits() {
	for i := range v.steps() {
		caserun.CapWaits(&v.steps()[i], caserun.MaxLongWait)
	}
}

// running returns the nodes that are neither killed nor paused after the last step.
func (v *variant) running() (nodes []string) {
	for _, st := range v.steps() {
		switch st.Actor {
		case "node", "restart", "resume", "kill", "pause":
			name := st.Words[0].String()
			nodes = slices.DeleteFunc(nodes, func(n string) bool { return n == name })
			if st.Actor != "kill" && st.Actor != "pause" {
				nodes = append(nodes, name)
			}
		}
	}
	return nodes
}
