package commands

import (
	"fmt"
	"strings"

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

func (l *stepList) command(words ...string) *scenario.Step { return l.add("+OK", nodeName, words...) }

func (l *stepList) wait(query, expect string) {
	l.add(expect, "wait", nodeName, "within=10s").Input = []string{query}
}

// steps returns the set-up as the first section of a case.
func (t *topology) steps() []scenario.Step {
	var l stepList
	if t.layout == layoutPuppets {
		t.puppetSteps(&l)
	} else {
		t.portableSteps(&l)
	}
	for _, d := range t.config {
		l.command("CONFIG", "SET", d[0], d[1])
	}
	if t.notifies() {
		for _, c := range subscribeCommands {
			l = append(l, scenario.Step{Actor: actorOf(connEvents), Words: scenario.Words(c...)})
		}
	}
	return l
}

// puppetSteps does what [testbed.buildWithPuppets] does.
func (t *topology) puppetSteps(l *stepList) {
	node := []string{nodeName}
	if !t.alone { // otherwise the defaults will do
		for _, d := range t.directives() {
			node = append(node, d[0]+"="+d[1])
		}
	}
	l.add("ok", "node", node...)
	l.command(noActiveExpiry...).Conds = []scenario.Cond{{Name: "debug"}}
	if mine := t.addMine(); mine != nil {
		l.command(mine...)
	}
	if t.alone {
		l.wait("CLUSTER INFO | cluster_state", "cluster_state:"+t.state())
		return
	}
	for i, p := range puppetNames {
		l.add("ok", "puppet", append([]string{p}, t.puppetFields(i)...)...)
	}
	for _, p := range puppetNames {
		l.command("CLUSTER", "MEET", "$"+p+".ip", "$"+p+".port", "$"+p+".cport")
	}
	for _, p := range puppetNames {
		l.wait("CLUSTER COUNT-FAILURE-REPORTS $"+p+".id", ":0")
	}
	for _, p := range puppetNames {
		l.add("ok", p, "dial", nodeName)
		l.add("ok", p, "send", "PING")
	}
	assigned := fmt.Sprintf("cluster_slots_assigned:%d", t.covered())
	l.wait("CLUSTER INFO | cluster_slots_assigned", assigned)
	for _, p := range puppetNames {
		l.add("ok", p, "set", "slots="+t.claimedBy(p).String())
	}
	for _, c := range t.commands("$p.id") {
		l.command(c...)
	}
	l.wait("CLUSTER INFO | cluster_state cluster_slots_assigned", "cluster_state:"+t.state()+"\n"+assigned)
	l.command("CONFIG", "SET", "cluster-node-timeout", settledTimeout)
}

// portableSteps declare the topology in a form that the runner can build on the target in the way that [testbed.buildWithPeers] does:
// with real nodes, and with CLUSTER commands or the hook.
func (t *topology) portableSteps(l *stepList) {
	if t.alone {
		l.add("ok", "node", nodeName)
		l.command(t.addMine()...)
	} else {
		ranges := func(s *slot.Set) string { return string(s.AppendRanges(nil, ' ')) }
		conf := []string{nodeID(nodeName) + " 127.0.0.1:0@0 myself,master - 0 0 3 connected " + ranges(&t.mine) + t.openSlots("$p.id")}
		for i, p := range puppetNames {
			l.add("ok", "puppet", append([]string{p}, t.puppetFields(i)...)...)
			conf = append(conf, fmt.Sprintf("$%[1]s.id $%[1]s.addr@$%[1]s.cport master - 0 0 %d connected %s", p, i+1, ranges(t.slotsOf(p))))
		}
		l.add("ok", "node", nodeName, "cluster-node-timeout="+settledTimeout).Input = append(conf, "vars currentEpoch 3 lastVoteEpoch 0")
	}
	l.wait("CLUSTER INFO | cluster_state", "cluster_state:ok")
}

// openSlots returns the migrating and importing slots as they end the node's line in nodes.conf.
func (t *topology) openSlots(pID string) (text string) {
	for _, s := range t.migrating {
		text += fmt.Sprintf(" [%d->-%s]", s, pID)
	}
	for _, s := range t.importing {
		text += fmt.Sprintf(" [%d-<-%s]", s, pID)
	}
	return text
}

// refWord returns a word that is either a literal or one reference, such as $p.id.
func refWord(s string) scenario.Word {
	for _, n := range append(puppetNames[:], nodeName) {
		for _, f := range []string{"id", "ip", "port", "cport", "addr"} {
			if s == "$"+n+"."+f {
				return scenario.Word{Parts: []scenario.Part{{Ref: scenario.Ref{Name: n, Field: f}}}}
			}
		}
	}
	return scenario.Lit(s)
}

// actorOf returns the actor of a case that stands for a connection of the stream.
func actorOf(conn int) string { return fmt.Sprintf("%s/c%d", nodeName, conn) }
