package record

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// Check names one property that a server or a cluster must have. Baselines store the names, so they must not change.
type Check string

// The checks. docs/reference/cluster.md and docs/reference/swarm.md describe them.
const (
	Crash        Check = "crash"
	Logged       Check = "logged"
	Hang         Check = "hang"
	Turns        Check = "turns"     // replaces Hang in virtual time, where the preload library may be the cause of all but a loop
	Invariant    Check = "invariant" // of the state of a single node
	Forms        Check = "forms"
	EpochsRise   Check = "epochs-rise"
	Votes        Check = "votes"
	Saved        Check = "saved"
	Converges    Check = "converges"
	Operates     Check = "operates"
	Placement    Check = "placement"
	ReplicasSame Check = "replicas-equal"
	Restarts     Check = "restarts"
	Applies      Check = "applies"
	Serves       Check = "serves"
	Integrity    Check = "integrity"
	Linearizable Check = "linearizable"
	BoundedLoss  Check = "bounded-loss"
	Detects      Check = "detects"
	Elects       Check = "elects"
	ClusterState Check = "state"
	Routes       Check = "routes"
	RecoveryTime Check = "recovery-time"
	LostWrites   Check = "lost-writes"
	Replies      Check = "replies"
	Blocked      Check = "blocked"
	Clients      Check = "clients"
	Replicas     Check = "replicas"
	Migrates     Check = "migrates"
	Answers      Check = "answers" // of two builds
)

// These are causes that both the swarm and fuzz cluster report.
const (
	NoAnswer     = "a node does not answer"
	MisplacedKey = "a node has a key outside its slots"
)

// IsRule reports whether a check is of single decisions in the protocol. The cause of a violation then names the faulty rule, as a stack does.
func (c Check) IsRule() bool {
	return slices.Contains([]Check{Votes, Saved, Detects, Elects, ClusterState, Applies}, c)
}

// Kind returns the kind of finding that a violation of the check is, on the oracle or on the target.
func (c Check) Kind(ofOracle bool) cause.Kind {
	kinds := map[Check]cause.Kind{"": causekey.Divergence, Crash: causekey.TargetCrash, Hang: causekey.TargetHang}
	if ofOracle {
		kinds[Crash], kinds[Hang] = causekey.OracleCrash, causekey.OracleHang
		return cmp.Or(kinds[c], causekey.OracleCorrupt)
	}
	return cmp.Or(kinds[c], cause.Invariant)
}

// CheckOf returns the check that a violation with a signature breaks.
func CheckOf(s failure.Signature) Check {
	switch {
	case s.Ended():
		return Crash
	case s == failure.Logged(s.Place()):
		return Logged
	}
	check, _, _ := strings.Cut(s.Place(), " ")
	return Check(check)
}

// Violation is a failed check. The zero value stands for a server that has not failed.
type Violation struct {
	Check Check `json:"check"`
	// Cause is the same for every hit of one fault: it has no names or numbers. Detail has those.
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
	// Identity, if not empty, is the signature. It is set if Cause is too coarse for one.
	Identity failure.Signature `json:"-"`
	// At is when it happened, if that is known, and otherwise when it was noticed.
	At time.Duration `json:"-"`
	// Step is how many events of a schedule had begun by then. In a trace it is the request whose answer differs, or zero.
	Step int `json:"-"`
	// Aspect is the property in which two copies of the data differ, and Key the key that has it. They are empty for other checks.
	Aspect, Key string `json:"-"`
	// Resembles names the known bug of a real server that fails this check in this way. It may be empty.
	Resembles string `json:"-"`
	// Policy is set for a rule that a correct server may do without. It holds only as long as the reference follows it.
	Policy bool `json:"-"`
	// Located is set if Cause names a place in the server's code. Otherwise different bugs may share it.
	Located bool `json:"-"`
	// Waited is set for a timeout, and Loops for a hang in which a process has kept using the processor. A busy machine does not explain that.
	Waited, Loops bool `json:"-"`
	// OfReference is set if a node of the reference's build has failed in a mixed cluster.
	OfReference bool `json:"-"`
}

// Violated returns a violation with a formatted detail.
func Violated(check Check, cause, format string, args ...any) *Violation {
	return &Violation{Check: check, Cause: cause, Detail: fmt.Sprintf(format, args...)}
}

// Exited returns the crash of a server that has ended with err, which may be nil. The cause is its report, or else how it has ended.
func Exited(err error) Violation {
	v := Violation{Check: Crash, Cause: "the server ended", Detail: fmt.Sprint(err), Identity: failure.Exit(err)}
	if exit, ok := errors.AsType[*oracle.ExitError](err); ok {
		v.Cause = cmp.Or(exit.Cause, exit.Status)
	}
	return v
}

// Survived returns the violation of a server that has logged a report, such as UBSan's, and has not crashed.
func Survived(r *crash.Report) Violation {
	return Violation{Check: Logged, Cause: r.Key(), Detail: r.Excerpt(), Identity: failure.Logged(r.Identity())}
}

// Broke returns the violation of an invariant of a single node.
func Broke(message string) Violation {
	return Violation{Check: Invariant, Cause: safetext.Fold(message), Identity: failure.Invariant(message)}
}

// AsPolicy sets Policy, and returns v.
func (v *Violation) AsPolicy() *Violation {
	v.Policy = true
	return v
}

// Like sets Resembles, and returns v.
func (v *Violation) Like(bug string) *Violation {
	v.Resembles = bug
	return v
}

// AsTimeout sets Waited, and returns v.
func (v *Violation) AsTimeout() *Violation {
	v.Waited = true
	return v
}

// When sets At, and returns v.
func (v *Violation) When(at time.Duration) *Violation {
	v.At = at
	return v
}

// Name identifies the fault.
func (v *Violation) Name() string { return string(v.Check) + ": " + v.Cause }

// Fatal reports whether a server has crashed, hangs, or has logged a sanitizer's report.
func (v *Violation) Fatal() bool { return v.Check == Crash || v.Check == Hang || v.Check == Logged }

// Report returns the key of the report that the server has survived, or "".
func (v *Violation) Report() string {
	if v.Check != Logged {
		return ""
	}
	return v.Cause
}

// Signature is equal for violations that are the same, whichever fuzzer has seen them.
func (v *Violation) Signature() failure.Signature {
	switch {
	case v.Check == "" || v.Identity != "":
		return v.Identity
	case v.Check == Crash:
		return failure.Crash(v.Cause)
	case v.Check == Logged:
		return failure.Logged(v.Cause)
	case v.Check == Hang:
		return failure.Hang
	case v.Check == Turns:
		return failure.Stall
	}
	return failure.Invariant(string(v.Check) + " " + v.Cause)
}

func (v *Violation) Error() string { return v.Cause + ": " + v.Detail }

// Violations are those of one run.
type Violations []*Violation

// Find returns the first violation with a signature, or nil.
func (vs Violations) Find(s failure.Signature) *Violation {
	return vs.First(func(v *Violation) bool { return v.Signature() == s })
}

// Of returns the first violation of a check, or nil.
func (vs Violations) Of(check Check) *Violation {
	return vs.First(func(v *Violation) bool { return v.Check == check })
}

// First returns the first violation that is wanted, or nil.
func (vs Violations) First(wanted func(*Violation) bool) *Violation {
	if i := slices.IndexFunc(vs, wanted); i >= 0 {
		return vs[i]
	}
	return nil
}
