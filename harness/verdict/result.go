package verdict

import (
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Source says where an answer comes from.
type Source string

// A step has up to three answers.
const (
	Recorded Source = "recorded" // the expected block of the case file
	Oracle   Source = "oracle"   // real Redis, live
	Target   Source = "target"   // the server under test
)

// Answer is one side's answer to one step, in canonical text: values are folded to names ($a.id) and masks are applied. Raw is the same
// text before masking.
type Answer struct {
	Lines []string
	Raw   []string
	// Masks names the masks that changed a line.
	Masks []string
	// Fault is set if the side could not answer: the server died, hung or broke an invariant. Lines then holds what arrived before that.
	Fault *Fault
	// Lacks names what the step needs and the server does not have, if anything. The case is then skipped, unless it expects the refusal.
	Lacks string
	// NoCommand is set if Lines is the error that this server gives for any command or subcommand that it does not have.
	NoCommand bool
	// Refusals are the lower-case phrases of those errors, by which a reply that quotes one is recognized.
	Refusals []string
	// Unexecuted names the command that a wait was for, if the server does not have it. Its refusal is still unread.
	Unexecuted string
	// Surplus is set if the connection held a further reply, although only one command had been sent.
	Surplus bool
	// Duration is how long the side took for the step.
	Duration time.Duration
	// Filtered is what the step's filter has left out of a reply. It is nil unless the sides are two builds.
	Filtered *Filtered
}

// Filtered is a part of the reply to a command, as folded and masked lines of the form field:value.
type Filtered struct {
	Command string
	Lines   []string
	// Changed has, in the target's answer, the reference's line and its own for each field that differs. One is empty if it is missing.
	Changed [][2]string
}

// FaultKind says how a server failed.
type FaultKind string

// The kinds of fault.
const (
	FaultCrash     FaultKind = "crash"     // the process ended, or its log shows an assertion
	FaultHang      FaultKind = "hang"      // no answer to PING within a second
	FaultInvariant FaultKind = "invariant" // a node invariant does not hold (harness/peer/client)
	FaultHarness   FaultKind = "harness"   // the harness itself could not do the step
)

// Fault is a failure of a server under test, as opposed to a different answer.
type Fault struct {
	Kind   FaultKind
	Node   string // the actor's name in the case
	Detail string // one paragraph, folded
	Report string // the key of a crash report that the server logged and survived, or empty
	Timing bool   // it is only a timeout, which a busy machine may have caused
	// AnsweredLater is set for a hang that was over when the server was asked once more.
	AnsweredLater bool
}

// Subject says what failed: "crash of a", or "the harness".
func (f *Fault) Subject() string {
	if f.Kind == FaultHarness {
		return "the harness"
	}
	return string(f.Kind) + " of " + f.Node
}

// Step is one step of a case with its answers. An answer is nil if that side was not asked: there is no live oracle, or the step was not
// reached.
type Step struct {
	Line    int    // 1-based line in the case file
	Phase   string // title of the section
	Text    string // first line and input lines, as written
	Verdict Verdict
	// Outcome is set if the verdict and the causes do not say what became of the step; see [Result.OutcomeOf].
	Outcome outcome.Outcome
	Want    []string // recorded lines
	Oracle  *Answer
	Target  *Answer
	// References is what each real server answered. It is set only under --oracle recorded:any, in a step that differs.
	References []Opinion
	// Score is what the step adds to the compatibility table, if it turns out to be compared.
	Score outcome.Answers
}

// Opinion is one answer to a step, and the servers that gave it.
type Opinion struct {
	Servers []string `json:"servers"`
	Lines   []string `json:"lines"`
}

// Result is the outcome of one case on one pair of sides.
type Result struct {
	Case     string // path inside cases/ without the suffix, e.g. "redirect/moved_after_claim"
	Scenario string // FR-P2C-007-E003
	Contract string // B03
	Mode     string // strict or hardened
	Seed     uint64
	Verdict  Verdict
	// NotRun marks a skip caused by the target: it lacks a feature that the case needs, or the set-up failed. Causes says which.
	NotRun bool
	// Inconsistent marks a skip caused by the reference: an earlier recording found that its nodes give different answers.
	Inconsistent bool
	// Profile is the profile of the case: routing, server, migration, failover or bus. It is empty if the target was not probed.
	Profile string
	// Reason is the contract's reason_code. It is empty unless the verdict is fail or known.
	Reason string
	// Cause is a one-line explanation: the unmet need, the reason for an accepted difference, or the first difference.
	Cause string
	// Causes are the differences and faults of the steps, in order. Package cause names them.
	Causes []Cause
	// EndedEarly says why a case ended before its last step although all its differences are accepted, or is empty.
	EndedEarly string
	// Agreeing names the real servers that answer the whole case as the target does. It is set only under --oracle recorded:any.
	Agreeing []string
	// Hurried is the discarded result of a run with an accelerated clock. It is empty unless the case was rerun in real time.
	Hurried string
	// Changed says where a substitute for Redis 8.6.3 did not count, because it may have changed its answer. It is usually empty.
	Changed string
	// Again counts the retries of a case that did not pass. It is nil if there were none.
	Again *Retries
	// Trials are the samples on which the judge has ruled.
	Trials outcome.Trials
	// Private has the lines of the failures that may not be published. Zero stands for the end.
	Private []int
	// Planned counts the steps of the case, and Inapplicable those that a condition has left out.
	Planned, Inapplicable int
	// Unreached is why the case was skipped or ended early, if its verdict does not say.
	Unreached outcome.Outcome
	// End is what became of the final state, if the case got there and no step says. Facts counts the facts of the final snapshot.
	End   outcome.Outcome
	Facts outcome.Tally
	// Grids and Singles are set for a case with the rows of a matrix.
	Grids   []Grid
	Singles []Single
	// Skipped is what the steps that were left out add to the compatibility table.
	Skipped outcome.Answers
	// Steps lists every step reached, in order.
	Steps    []Step
	Started  time.Time
	Duration time.Duration
	// InputDigest and OutputDigest are hex SHA-256 of the canonical input and output.
	InputDigest, OutputDigest string
	// CaseText is the case in canonical form, the content of repro.case.
	CaseText []byte
	// Sides holds what each live side leaves as evidence.
	Sides map[Source]*Side
}

// Cell is one call of a row in one situation, with the lines of both answers.
type Cell struct {
	Call      string `json:"call"`
	Situation string `json:"situation"`
	Want      string `json:"want"`
	Got       string `json:"got"`
	// Options has the options that make the cells of the cause differ. Blanks separate them.
	Options string `json:"options,omitempty"`
}

// Side is the evidence of one side: a transcript, the bus traffic and the files of its nodes.
type Side struct {
	Transcript []byte // every step, with its request and answer
	Frames     []Frame
	// NodeLogs and NodesConf hold the final files, by node name. If a node ran the other side's server, its name has a suffix such as
	// ".redis-8.6.3".
	NodeLogs  map[string]string
	NodesConf map[string][]byte
	// Ledgers holds the nonempty ledgers of nodes in hardened mode.
	Ledgers map[string][]byte
	// Makes maps each node to the server that it ran. It is nil unless the cluster was mixed.
	Makes map[string]string
	// Counts has the counters of each node at the end. It is nil unless the sides are two builds.
	Counts map[string]map[string]int64
}

// RanReference reports whether a node of a mixed cluster has run only the reference's server. Such a node has its log under another name.
func (s *Side) RanReference(node string) bool {
	_, hasOwnLog := s.NodeLogs[node]
	return s.Makes[node] != "" && !hasOwnLog
}

// Frame is one chunk of traffic between the harness and a node.
type Frame struct {
	At       time.Time
	Src, Dst string // "127.0.0.1:port" pairs
	Bus      bool   // cluster bus, else client protocol
	Data     []byte
}

// Faulty reports whether a side cannot continue, because a server or the harness failed.
func (s *Step) Faulty() bool {
	return s.Oracle.FaultKind() != "" || s.Target.FaultKind() != ""
}

// TargetFailed reports whether the target crashed, hung or broke an invariant in a way that a busy machine cannot explain.
func (r *Result) TargetFailed() bool {
	for i := range r.Steps {
		if t := r.Steps[i].Target; t != nil && t.Fault != nil && t.Fault.Kind != FaultHarness && !t.Fault.Timing {
			return true
		}
	}
	return false
}

// OnlyLate reports whether the only problems were timeouts of a server.
func (r *Result) OnlyLate() bool {
	late := false
	for i := range r.Steps {
		st := &r.Steps[i]
		if st.Verdict == Fail && !st.Faulty() {
			return false
		}
		for _, a := range []*Answer{st.Oracle, st.Target} {
			if a != nil && a.Fault != nil && a.Fault.Kind != FaultHarness {
				if !a.Fault.Timing {
					return false
				}
				late = true
			}
		}
	}
	return late
}

// Given returns the lines of an answer. It is nil if a is, or if the side could not answer.
func (a *Answer) Given() []string {
	if a == nil || a.Fault != nil {
		return nil
	}
	return append([]string{}, a.Lines...)
}

// Differs reports whether the step shows a difference, accepted or not.
func (s *Step) Differs() bool { return s.Verdict == Fail || s.Verdict == Known }

// FaultKind returns the kind of the answer's fault. It is empty if the answer has none, or is nil.
func (a *Answer) FaultKind() FaultKind {
	if a == nil || a.Fault == nil {
		return ""
	}
	return a.Fault.Kind
}

// ServerFailed reports whether the server, and not the harness, has failed to give the answer. a may be nil.
func (a *Answer) ServerFailed() bool { return a.FaultKind() != "" && a.FaultKind() != FaultHarness }
