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

// inMode returns a node's directives for the driver that starts it. Only the side's own server is hardened: Redis refuses the directive.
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

// back accepts the differences of a step that a hardened node has a record for: of a defence that the contract allows, in a ledger that is
// whole. What a node answers to commands on data, and where it sends clients, no defence may change.
func (r *run) back(step *verdict.Step, causes []verdict.Cause) {
	if r.cfg.Mode != Hardened || step.Faulty() || !r.showsCluster(step) {
		return
	}
	why := r.defence()
	if why == "" {
		return
	}
	for i := range causes {
		if causes[i].Known == "" {
			causes[i].Known = why
		}
	}
}

// defence is the last one that a node of the target has a record of; "": none has.
func (r *run) defence() (why string) {
	for _, s := range r.sides {
		if s.witness != verdict.Target {
			continue
		}
		for _, name := range s.order {
			n := s.nodes[name]
			records, err := ledger.Parse(s.ledgerOf(n))
			if err != nil || ledger.Whole(records, n.live.Log()) != nil {
				return "" // the end of the case tells of it
			}
			for i := range slices.Backward(records) {
				if records[i].Defends() {
					why = fmt.Sprintf("hardened mode: %s of %s", &records[i], name)
					break
				}
			}
		}
	}
	return why
}

// showsCluster reports whether a step shows what a node thinks of its cluster: a CLUSTER command, a view or a packet.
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
	return strings.HasPrefix(what, "CLUSTER ") || strings.HasPrefix(what, "snapshot") || strings.HasPrefix(what, "recv") || strings.HasPrefix(what, "reply")
}

// reason is the code of a case that did not pass. What only hardened mode shows is a deviation that nothing allows.
func (r *run) reason() string {
	if r.cfg.Mode == Hardened && r.res.Verdict == verdict.Fail {
		return contract.ReasonNotAllowlisted
	}
	return r.c.Reason()
}

// ledgerOf is the ledger of a node in hardened mode, nil: it has decided nothing.
func (s *side) ledgerOf(n *node) []byte {
	if !s.hardened || n.driver != s.driver {
		return nil
	}
	text, err := n.live.ReadFile(ledger.File)
	if err != nil {
		return nil // there is none
	}
	return text
}

// ledgersWhole returns a fault where a node has decided what its ledger does not have.
func ledgersWhole(side *verdict.Side) *verdict.Fault {
	for _, name := range slices.Sorted(maps.Keys(side.NodeLogs)) {
		records, err := ledger.Parse(side.Ledgers[name])
		if err == nil {
			err = ledger.Whole(records, side.NodeLogs[name])
		}
		if err != nil {
			return &verdict.Fault{Kind: verdict.FaultInvariant, Node: name, Detail: err.Error()}
		}
	}
	return nil
}
