// Package failure says whether two servers have crashed, hung or broken an invariant in the same way.
//
// It does not say who is to blame: package judge does. Nor does it name a finding: package cause does, and its keys are coarser.
package failure

import (
	"cmp"
	"errors"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// Signature is the same for servers that fail in the same way, whichever side they are on. It is empty for one that has not failed.
// Its first word is the kind of failure.
type Signature string

// Hang is the signature of every hang. The request that goes unanswered need not be the one that caused it.
const Hang Signature = "hang"

// Stall is the signature of a server that does not go on in virtual time, and is not known to hang. The library that it preloads may be the cause.
const Stall = broken + "turns a node stalls in virtual time"

// WritesHang describes the hang of a server that PING does not show.
const WritesHang = "it answers PING, but no longer a write"

// LateStart is the signature of a server whose new nodes answer PING, but refuse keys for a while.
const LateStart = broken + "a new node refuses keys at first"

// SetUp is the signature of a topology that could not be built.
const SetUp Signature = "set-up"

const crashed, broken Signature = "crash ", "invariant "

const refused = broken + "it does not start with "

// Of returns the signature of a fault, which may be nil. log is that of its node, if there is one.
func Of(f *verdict.Fault, log string) Signature {
	switch {
	case f == nil || f.Kind == verdict.FaultHarness:
		return ""
	case f.Kind == verdict.FaultHang:
		return Hang
	case f.Kind == verdict.FaultCrash:
		return ended(f.Detail, log)
	case f.Report != "":
		return Logged(identify(f.Report, f.Detail, log))
	}
	return Invariant(f.Detail)
}

// Exit returns the signature of a server that has ended with err, which may be nil.
func Exit(err error) Signature {
	exit, ok := errors.AsType[*oracle.ExitError](err)
	switch {
	case !ok:
		return crashed + "the server ended"
	case exit.Cause != "":
		return crashed + Signature(identify(exit.Cause, exit.Log))
	}
	return ended(exit.Status, exit.Log)
}

// Crash returns the signature of a crash, given its [Signature.Place].
func Crash(place string) Signature { return crashed + Signature(place) }

// Logged returns the signature of a crash report that a server has survived, given the report's identity.
func Logged(identity string) Signature { return broken + "logged " + Signature(identity) }

// OfCheck splits the error of a check of invariants into its violations, in their order. The last may be an error of the connection.
func OfCheck(err error) []error {
	if list, ok := err.(interface{ Unwrap() []error }); ok {
		return list.Unwrap()
	}
	if err == nil {
		return nil
	}
	return []error{err}
}

// Invariant returns the signature of a broken invariant: the first line of its message, without values. If the server did not start
// again, the reason that it gave counts too.
func Invariant(message string) Signature {
	if id := finalIdentity(message); id != "" {
		return broken + "it crashes: " + Signature(id)
	}
	first, rest, _ := strings.Cut(message, "\n")
	if _, reason, ok := strings.Cut(rest, "Unrecoverable error:"); ok {
		reason, _, _ = strings.Cut(reason, "\n")
		return broken + fold(first) + ": " + fold(reason)
	}
	return broken + fold(first)
}

var (
	// status finds how a process ended, unless that is only a remark in parentheses after the cause.
	status = lazyre.New(`(?:^|: )(exit status \d+|signal: \w+(?: [a-z]+)*)`)
	// lastWarning finds a warning in Redis's format that ends a log.
	lastWarning = lazyre.New(`\.\d{3} # (.*)\s*$`)
	// values finds quotations, which may be open because they contain a line break, and the names of actors, ids, times and numbers.
	values = lazyre.New(`"(?:[^"\\]|\\.)*"?|\$\{?\w+\.\w+\}?|\b[0-9a-f]{40}\b|0x[[:xdigit:]]+|\b(?:[\d.]+(?:[nµum]?s|[mh]))+\b|-?\d+(?:\.\d+)*`)
)

// ended names a crash by its report, or else by its exit status or signal. Numbers in either are kept: they tell crashes apart.
// detail is the first line of an exit error and, for a server that crashed as it started, the only log.
func ended(detail, log string) Signature {
	if id := cmp.Or(finalIdentity(log), finalIdentity(detail)); id != "" {
		return crashed + Signature(id)
	}
	first, rest, _ := strings.Cut(detail, "\n")
	how := status.FindStringSubmatch(first)
	if how == nil {
		return crashed + fold(first)
	}
	// Redis logs why it gives up, and exits with 1. Before any other end, the last line is there by chance.
	if why := lastWarning.FindStringSubmatch(cmp.Or(rest, log)); why != nil && how[1] == "exit status 1" {
		return crashed + Signature(how[1]) + ": " + fold(why[1])
	}
	return crashed + Signature(how[1])
}

func finalIdentity(log string) string {
	if r := crash.Final(log); r != nil {
		return r.Identity()
	}
	return ""
}

// identify returns the identity of the first report with a key in some logs. It is the key itself if they have no such report.
func identify(key string, logs ...string) string {
	for _, log := range logs {
		for _, r := range crash.All(log) {
			if r.Key() == key {
				return r.Identity()
			}
		}
	}
	return key
}

// fold hides the values in a line. A quotation is one, because a server complains of whichever broken line comes first.
func fold(line string) Signature {
	return Signature(values.ReplaceAllString(strings.TrimSpace(line), "_"))
}

// Refusal returns the signature of a server that exits without a crash, or never gets ready, if it is started with some directives.
func Refusal(directives string) Signature { return refused + Signature(directives) }

// Refuses reports whether a failure is a [Refusal] or a [LateStart]. slotdiff works around both, so they count only if another build does without that.
func (s Signature) Refuses() bool { return s.is(refused) || s == LateStart }

// Place is a signature without its kind. One report has the same place whether the server dies of it, survives it or meets it at a restart.
func (s Signature) Place() string {
	for _, kind := range []Signature{crashed, broken + "it crashes: ", Logged(""), broken} {
		if s.is(kind) {
			return string(s[len(kind):])
		}
	}
	return string(s)
}

// SamePlace reports whether two failures have the same [Signature.Place].
func (s Signature) SamePlace(other Signature) bool { return s.Place() == other.Place() }

// Key is the [Signature.Place] as causes and baselines name it, that is, without the frames of an assertion.
func (s Signature) Key() string { return crash.KeyOf(s.Place()) }

// Matches is [Signature.SamePlace] for a signature from a file. An assertion that was saved or reported without frames matches any stack.
// A panic matches itself under either name of the server.
func (s Signature) Matches(other Signature) bool {
	s, other = s.asStored().underOneName(), other.asStored().underOneName()
	return s.SamePlace(other) || s.Refines(other) || other.Refines(s)
}

// asStored leaves out what a file does not keep of a server's message, such as bytes that are not UTF-8.
func (s Signature) asStored() Signature { return Signature(safetext.Comparable(string(s))) }

// forkName matches the name that Valkey replaces by "Redis" in its messages while extended-redis-compatibility is on.
var forkName = lazyre.New(`\bValkey\b`)

func (s Signature) underOneName() Signature {
	if !strings.HasPrefix(s.Place(), "panic ") {
		return s
	}
	return Signature(forkName.ReplaceAllString(string(s), "Redis"))
}

// Refines reports whether s is other with the frames that it lacks.
func (s Signature) Refines(other Signature) bool {
	return s.Key() == other.Place() && !s.SamePlace(other)
}

// HasOtherFrames reports whether two assertions have the same text, and so the same cause, but different stacks.
func (s Signature) HasOtherFrames(other Signature) bool {
	return s.Key() == other.Key() && !s.Matches(other)
}

// WithFramesIn returns the signature with the frames that its report has in a text, if it lacks them.
func (s Signature) WithFramesIn(text string) Signature {
	return s + Signature(strings.TrimPrefix(identify(s.Place(), text), s.Place()))
}

// Ended reports whether the server has died of a failure.
func (s Signature) Ended() bool { return s.is(crashed) }

// OfProcess reports whether a failure shows without any check of a server's data or state.
func (s Signature) OfProcess() bool { return s.Crashed() || s.Leaks() || s.Refuses() || s == Hang }

// Halts reports whether a server is alive and does not go on.
func (s Signature) Halts() bool { return s == Hang || s == Stall }

// vague matches a hang, and a crash without a report.
var vague = lazyre.New(`^(hang|crash (signal: [a-z ]+|exit status \d+|the server ended))$`)

// Vague reports whether a signature says so little that unrelated bugs are likely to share it.
func (s Signature) Vague() bool { return vague.MatchString(string(s)) }

// bareSignal matches the report of a stripped program, which has no frames.
var bareSignal = lazyre.New(`^signal \d+$`)

// HasStack reports whether a signature names a place in the server's code.
func (s Signature) HasStack() bool {
	return (s.Crashed() || s.Leaks()) && !s.Vague() && !bareSignal.MatchString(s.Place())
}

// Resembles reports whether two failures may come from one input that corrupts memory. Such an input makes a server crash now here and
// now there, hang, or send garbage, or else it breaks now one invariant and now another.
func (s Signature) Resembles(other Signature) bool {
	if s.Leaks() || other.Leaks() {
		return s == other
	}
	return s.fatal() && other.fatal() || s.is(broken) && other.is(broken)
}

// Crashed reports whether a failure is named after a place in the code or a signal: a crash, also at a restart, or a logged report.
// A leak is none, because every leak shows at the same step.
func (s Signature) Crashed() bool {
	return !s.Leaks() && (s.is(crashed) || s.is(broken+"it crashes: ") || s.is(Logged("")))
}

// Leaks reports whether a failure is memory that a server has not freed when it ended.
func (s Signature) Leaks() bool { return s.is(crashed+crash.LeakKind) || s.is(Logged(crash.LeakKind)) }

// MayCause reports whether an input on which one build fails in this way has corrupted memory, and so explains another build's failure.
func (s Signature) MayCause(other Signature) bool {
	return s.OfMemory() || s == Hang && other.OfMemory()
}

// fatal reports whether a server is beyond use: it has crashed, hangs, or sends bytes that package resp cannot read.
func (s Signature) fatal() bool {
	return s.is(crashed) || s == Hang || strings.Contains(string(s), ": resp: ")
}

// ofMemory matches a crash on a signal, a sanitizer's or the allocator's report, and a reply that is not RESP.
var ofMemory = lazyre.New(`signal:? (7|11|bus|segm)|after-free|double.free|buffer-overflow|corrupted (size|top|double)|: resp: |not RESP`)

// LackedMemory reports whether the kernel has killed a server because the machine, or its container, was out of memory.
func (s Signature) LackedMemory() bool { return s == crashed+oracle.KilledForMemory }

// OfMemory reports whether a failure shows that a server's memory is corrupt.
func (s Signature) OfMemory() bool { return ofMemory.MatchString(string(s)) }

func (s Signature) is(kind Signature) bool { return strings.HasPrefix(string(s), string(kind)) }

// String is "lives" for a server that has not failed.
func (s Signature) String() string { return cmp.Or(string(s), "lives") }
