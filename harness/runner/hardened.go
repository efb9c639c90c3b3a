package runner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/ledger"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// The values of [Config].Mode.
const (
	Strict   = "strict"
	Hardened = "hardened"
)

// inMode returns a node's directives for the driver that starts it. Only the target is hardened, because Redis rejects the directive.
func (s *side) inMode(directives [][2]string, d oracle.Driver) [][2]string {
	if !s.hardened {
		return directives
	}
	mode := [2]string{"mode", Hardened}
	directives = slices.DeleteFunc(slices.Clone(directives), func(x [2]string) bool { return x == mode })
	if d == s.driver {
		directives = append(directives, mode)
	}
	return directives
}

// acceptDefended accepts the differences of a step if a hardened node has a complete ledger that records a defense allowed by the contract.
// No defense may change the replies to data commands or the redirects.
func (r *run) acceptDefended(step *verdict.Step, causes []verdict.Cause) {
	if r.cfg.Mode != Hardened || step.Faulty() || !r.showsCluster(step) {
		return
	}
	why := r.defense()
	if why == "" {
		return
	}
	for i := range causes {
		if causes[i].Known == "" {
			causes[i].Known = why
		}
	}
}

// defense describes the last defense that a target node has recorded, or returns "" if there is none.
func (r *run) defense() (why string) {
	s := r.lastSide()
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

// showsCluster reports whether a step shows a node's view of the cluster: a CLUSTER command, a snapshot or a packet.
func (r *run) showsCluster(step *verdict.Step) bool {
	what := ""
	for _, st := range r.c.Steps() {
		if st.Line == step.Line {
			what = Describe(r.c, st)
		}
	}
	for _, verb := range []string{"wait ", "hold ", "agree ", "send ", "recv of "} {
		what = strings.TrimPrefix(what, verb)
	}
	return strings.HasPrefix(what, "CLUSTER ") || strings.HasPrefix(what, "snapshot") || strings.HasPrefix(what, "recv") ||
		strings.HasPrefix(what, "reply")
}

// reason returns the reason code of a case that did not pass. In hardened mode, a failure is a deviation that is not on the allowlist.
func (r *run) reason() string {
	if r.cfg.Mode == Hardened && r.res.Verdict == verdict.Fail {
		return contract.ReasonNotAllowlisted
	}
	return r.c.Reason()
}

// ledgerOf returns the ledger of a node in hardened mode, or nil if the node has made no decision.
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

// checkLedgers returns a fault if a node's log shows a decision that is missing from its ledger.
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
