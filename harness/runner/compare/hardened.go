package compare

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// acceptDefended accepts the differences of a step if a hardened node has recorded an allowed defense against a bad packet in its ledger, the
// file of its decisions, and that ledger is complete. No defense may change the replies to data commands or the redirects, and no defense
// explains a missing reply to a client's command.
func (j *Judge) acceptDefended(step *verdict.Step, causes []verdict.Cause) {
	if j.cfg.Defense == nil || step.Faulty() || !showsCluster(j.c, step) {
		return
	}
	why := j.cfg.Defense()
	if why == "" {
		return
	}
	for i := range causes {
		if causes[i].Known == "" {
			causes[i].Known, causes[i].Outcome = verdict.Acceptance(why), outcome.Defended
		}
	}
}

// showsCluster reports whether a step shows a node's view of the cluster: the reply to a CLUSTER command, a snapshot or a packet.
func showsCluster(c *verb.Case, step *verdict.Step) bool {
	at := slices.IndexFunc(c.Steps, func(st *verb.Reading) bool { return st.Step.Line == step.Line })
	if at < 0 {
		return false
	}
	replied := step.Target != nil && !noReply(step.Target.Lines)
	switch op := c.Steps[at].Op.(type) {
	case *verb.Command:
		return replied && isSubcommandOf("CLUSTER", op.Words)
	case *verb.Send:
		return replied && isSubcommandOf("CLUSTER", op.Commands[0])
	case *verb.Recv:
		sent := verb.Pending(c.Steps, c.Steps[at].Step)
		return sent == nil || replied && isSubcommandOf("CLUSTER", sent)
	case *verb.Wait:
		return op.View != "" || replied && isSubcommandOf("CLUSTER", op.Words)
	case *verb.Snapshot, *verb.FullSnapshot, *verb.RecvPacket, *verb.ClientRecv, *verb.Reply:
		return true
	}
	return false
}

// reason returns the reason code of a case that did not pass. In hardened mode, a failure is a deviation that is not on the allowlist.
func (j *Judge) reason() string {
	if j.cfg.Defense != nil && j.res.Verdict == verdict.Fail {
		return contract.ReasonNotAllowlisted
	}
	return j.c.Reason()
}
