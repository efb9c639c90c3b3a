package commands

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/slot"
)

// stepList collects the set-up steps of a case.
type stepList []scenario.Step

func (l *stepList) add(expect, actor string, words ...string) *scenario.Step {
	s := scenario.Step{Actor: actor, Expect: strings.Split(expect, "\n")}
	for _, w := range words {
		s.Words = append(s.Words, refWord(w))
	}
	*l = append(*l, s)
	return &(*l)[len(*l)-1]
}

func (l *stepList) command(words ...string) *scenario.Step {
	return l.add("+OK", cmdgen.NodeName, words...)
}

func (l *stepList) wait(query, expect string) {
	l.add(expect, "wait", cmdgen.NodeName, "within=10s").Input = []string{query}
}

// waitInfo waits until CLUSTER INFO has all of the lines.
func (l *stepList) waitInfo(lines ...string) {
	var fields []string
	for _, line := range lines {
		field, _, _ := strings.Cut(line, ":")
		fields = append(fields, field)
	}
	l.wait("CLUSTER INFO | "+strings.Join(fields, " "), strings.Join(lines, "\n"))
}

// setupSteps returns the set-up of a topology as the first section of a case.
func setupSteps(t *cmdgen.Topology) []scenario.Step {
	var l stepList
	if t.Layout == cmdgen.LayoutPuppets {
		l.nodeSteps(t)
		l = append(l, joinSteps(t)...)
	} else {
		l.portableSteps(t)
	}
	for _, d := range t.Config {
		l.command("CONFIG", "SET", d[0], d[1])
	}
	if t.Notifies() {
		for _, c := range cmdgen.SubscribeCommands {
			l = append(l, scenario.Step{Actor: actorOf(cmdgen.ConnEvents), Words: scenario.Words(c...)})
		}
	}
	return l
}

// nodeSteps start a node that has its slots and knows no other. The engine gets such a node from [side.reset].
func (l *stepList) nodeSteps(t *cmdgen.Topology) {
	node := []string{cmdgen.NodeName}
	if !t.Alone { // otherwise the defaults will do
		for _, d := range t.Directives() {
			node = append(node, d[0]+"="+d[1])
		}
	}
	l.add("ok", "node", node...)
	l.command(cmdgen.NoActiveExpiry...).Conds = []scenario.Cond{{Name: "debug"}}
	if mine := t.AddMine(); mine != nil {
		l.command(mine...)
	}
}

// joinSteps surround the node of nodeSteps with its puppets. Cases contain them, and the engine runs them with [testbed.perform].
func joinSteps(t *cmdgen.Topology) (l stepList) {
	assigned := fmt.Sprintf("cluster_slots_assigned:%d", t.Covered())
	// A node that has just started and is down counts its masters late.
	ready := []string{"cluster_state:" + t.State(), assigned, fmt.Sprintf("cluster_size:%d", t.Size())}
	if t.Alone {
		l.waitInfo(ready...)
		return l
	}
	for i, p := range cmdgen.PuppetNames {
		l.add("ok", "puppet", append([]string{p}, t.PuppetFields(i)...)...)
	}
	for _, p := range cmdgen.PuppetNames {
		l.command("CLUSTER", "MEET", "$"+p+".ip", "$"+p+".port", "$"+p+".cport")
	}
	for _, p := range cmdgen.PuppetNames {
		l.wait("CLUSTER COUNT-FAILURE-REPORTS $"+p+".id", ":0")
	}
	for _, p := range cmdgen.PuppetNames {
		l.add("ok", p, "dial", cmdgen.NodeName)
		l.add("ok", p, "send", "PING")
	}
	l.waitInfo(assigned)
	for _, p := range cmdgen.PuppetNames {
		l.add("ok", p, "set", "slots="+t.ClaimedBy(p).String(), cmdgen.Silent)
	}
	for _, c := range t.Commands("$p.id") {
		l.command(c...)
	}
	l.waitInfo(ready...)
	l.command("CONFIG", "SET", "cluster-node-timeout", cmdgen.SettledTimeout)
	return l
}

// portableSteps declare the topology in a form that the runner can build on the target in the way that [testbed.buildWithPeers] does:
// with real nodes, and with CLUSTER commands or the hook.
func (l *stepList) portableSteps(t *cmdgen.Topology) {
	if t.Alone {
		l.add("ok", "node", cmdgen.NodeName)
		l.command(t.AddMine()...)
	} else {
		ranges := func(s *slot.Set) string { return string(s.AppendRanges(nil, ' ')) }
		conf := []string{nodeID(cmdgen.NodeName) + " 127.0.0.1:0@0 myself,master - 0 0 3 connected " + ranges(&t.Mine) + openSlots(t, "$p.id")}
		for i, p := range cmdgen.PuppetNames {
			l.add("ok", "puppet", append([]string{p}, t.PuppetFields(i)...)...)
			conf = append(conf, fmt.Sprintf("$%[1]s.id $%[1]s.addr@$%[1]s.cport master - 0 0 %d connected %s", p, i+1, ranges(t.SlotsOf(p))))
		}
		l.add("ok", "node", cmdgen.NodeName, "cluster-node-timeout="+cmdgen.SettledTimeout).Input = append(conf, "vars currentEpoch 3 lastVoteEpoch 0")
	}
	l.waitInfo("cluster_state:ok")
}

// openSlots returns the migrating and importing slots as they end the node's line in nodes.conf.
func openSlots(t *cmdgen.Topology, pID string) (text string) {
	for _, s := range t.Migrating {
		text += fmt.Sprintf(" [%d->-%s]", s, pID)
	}
	for _, s := range t.Importing {
		text += fmt.Sprintf(" [%d-<-%s]", s, pID)
	}
	return text
}

// refWord returns a word that is either a literal or one reference, such as $p.id.
func refWord(s string) scenario.Word {
	if strings.HasPrefix(s, "$") {
		return parseWords(s)[0]
	}
	return scenario.Lit(s)
}

// actorOf returns the actor of a case that stands for a connection of the stream.
func actorOf(conn int) string { return fmt.Sprintf("%s/c%d", cmdgen.NodeName, conn) }
