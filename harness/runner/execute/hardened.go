package execute

import (
	"fmt"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// inMode returns a node's redis.conf directives for the driver that starts it. A run or a step may ask for hardened mode. Redis rejects the
// directive for that mode, so a reference gets the directive only if the reference is another build of the bundled node.
func (s *side) inMode(directives [][2]string, d oracle.Driver) [][2]string {
	rejectsMode := s.role == verdict.Oracle && !feature.IsBundled(d.Identity())
	if !s.hardened && !rejectsMode {
		return directives
	}
	mode := [2]string{"mode", "hardened"}
	directives = slices.DeleteFunc(slices.Clone(directives), func(x [2]string) bool { return x == mode })
	if s.hardened && d == s.driver {
		directives = append(directives, mode)
	}
	return directives
}

// Defense describes the last defense against a bad packet that a target node has recorded, or returns "" if there is none.
func (l *Lockstep) Defense() (why string) {
	s := l.last()
	for _, name := range s.order {
		n := s.nodes[name]
		records, err := ledger.Parse(s.ledgerOf(n))
		if err != nil || ledger.CheckComplete(records, n.live.Log()) != nil {
			return "" // reported at the end of the case
		}
		for i := range slices.Backward(records) {
			if records[i].Defends() {
				why = fmt.Sprintf("hardened mode: %s of %s", &records[i], name)
				break
			}
		}
	}
	return why
}

// ledgerOf returns the ledger of a node in hardened mode (the file in which it records each decision about a bad input), or nil if the node has
// made no decision.
func (s *side) ledgerOf(n *node) []byte {
	if !s.hardened || n.driver != s.driver {
		return nil
	}
	text, err := n.live.ReadFile(ledger.File)
	if err != nil {
		return nil // no ledger file
	}
	return text
}

// checkLedgers returns a failure if a hardened node's log shows a decision that is missing from its ledger, the file in which it must record them
// all.
func checkLedgers(side *verdict.Side) *verdict.Fault {
	for _, name := range slices.Sorted(maps.Keys(side.NodeLogs)) {
		records, err := ledger.Parse(side.Ledgers[name])
		if err == nil {
			err = ledger.CheckComplete(records, side.NodeLogs[name])
		}
		if err != nil {
			return &verdict.Fault{Kind: verdict.FaultInvariant, Node: name, Detail: err.Error()}
		}
	}
	return nil
}
