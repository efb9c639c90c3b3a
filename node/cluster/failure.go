package cluster

import (
	"slices"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// addFailReport notes that a master sees p failing; it reports whether that is new.
// Mirrors clusterNodeAddFailureReport.
func (n *Node) addFailReport(p, from *peer) bool {
	for i := range p.reports {
		if p.reports[i].from == from {
			p.reports[i].time = n.now
			return false
		}
	}
	p.reports = append(p.reports, failReport{from: from, time: n.now})
	return true
}

// delFailReport removes a report, and reports whether there was one. Mirrors clusterNodeDelFailureReport.
func (n *Node) delFailReport(p, from *peer) bool {
	i := slices.IndexFunc(p.reports, func(r failReport) bool { return r.from == from })
	if i < 0 {
		return false
	}
	p.reports = slices.Delete(p.reports, i, i+1)
	n.cleanFailReports(p)
	return true
}

// cleanFailReports mirrors clusterNodeCleanupFailureReports.
func (n *Node) cleanFailReports(p *peer) {
	if len(p.reports) == 0 {
		return
	}
	validity := n.set.NodeTimeout * failReportValidityMult
	p.reports = slices.DeleteFunc(p.reports, func(r failReport) bool { return n.now-r.time > validity })
}

// countFailReports mirrors clusterNodeFailureReportsCount.
func (n *Node) countFailReports(p *peer) int {
	n.cleanFailReports(p)
	return len(p.reports)
}

// markFailing turns PFAIL into FAIL once a majority of masters agrees, and broadcasts it. Mirrors markNodeAsFailingIfNeeded.
func (n *Node) markFailing(p *peer) {
	if !p.timedOut() || p.failed() {
		return
	}
	failures := n.countFailReports(p)
	if n.myself.isMaster() {
		failures++
	}
	if failures < max(n.quorum(), n.mastersAtStart()/2+1) {
		return
	}
	n.logf(LevelNotice, "Marking node %s as failing (quorum reached).", p.name())
	n.setFlags(p, bus.FlagFail, bus.FlagPFail)
	p.failTime = n.now
	n.fail.About = p.id
	n.broadcast(bus.TypeFail, n.build(bus.TypeFail, &n.fail))
	n.later(todoUpdateState | todoSave)
}

// mastersAtStart counts the masters with slots while updateState has not, which is during a master's first seconds. Redis takes one report for a
// majority then. Later it returns zero.
func (n *Node) mastersAtStart() (masters int) {
	if n.size > 0 {
		return 0
	}
	for _, p := range n.peers {
		if p.isMaster() && p.numSlots > 0 {
			masters++
		}
	}
	return masters
}

// clearFailure clears FAIL on a node that is reachable again, if that is due. Mirrors clearNodeFailureIfNeeded.
func (n *Node) clearFailure(p *peer) {
	if why := n.recovery(p); why != "" {
		n.logf(LevelNotice, "Clear FAIL state for node %s: %s", p.name(), why)
		n.setFlags(p, 0, bus.FlagFail)
		n.later(todoUpdateState | todoSave)
	}
}

// recovery returns why a reachable node no longer counts as failed, or "" if it still does. A node without slots recovers at once, and one
// with slots after a time in which nobody took them over.
func (n *Node) recovery(p *peer) string {
	switch {
	case p.isReplica():
		return "replica is reachable again."
	case p.numSlots == 0:
		return "master without slots is reachable again."
	case p.isMaster() && n.now-p.failTime > n.set.NodeTimeout*failUndoTimeMult:
		return "is reachable again and nobody is serving its slots after some time."
	}
	return ""
}

// handleFail marks a node as failed on the word of any known node.
func (n *Node) handleFail(sender *peer, pkt *bus.Packet, body *bus.Fail) {
	if sender == nil {
		n.logf(LevelNotice, "Ignoring FAIL message from unknown node %q about %q", pkt.Sender, body.About)
		return
	}
	p := n.lookup(body.About)
	if p == nil || p.flags.Any(bus.FlagFail|bus.FlagMyself) {
		return
	}
	n.logf(LevelNotice, "FAIL message received from %s about %s", sender.name(), p.name())
	n.setFlags(p, bus.FlagFail, bus.FlagPFail)
	p.failTime = n.now
	n.later(todoSave | todoUpdateState)
}
