// Package causekey is the grammar of a cause's key: its fields, and the one place where they become text and text becomes fields.
// What the fields say is decided by harness/cause, and how severe that is follows from them.
// The text is stored in users' baselines, so it must never change.
package causekey

import "strings"

// Key is a cause. Its text is "Kind Subject: Got, not Want after After", without the fields that are empty.
type Key struct {
	Kind string // "divergence"
	// Subject is the command, the verb or the invariant: "GET".
	Subject string
	// Got is the class of the target's answer, "-MOVED", or the part that differs: "port of another value".
	Got string
	// Want is the class of the oracle's answer, if that is another one.
	Want string
	// After is the packet or command that led to the difference.
	After string
}

// These kinds are documented in harness/cause. They are here because other packages check for them.
const (
	Divergence    = "divergence"
	TargetCrash   = "target-crash"
	TargetHang    = "target-hang"
	OracleCrash   = "oracle-crash"
	OracleHang    = "oracle-hang"
	OracleCorrupt = "oracle-corrupt"
	Lacks         = "lacks"
	SetUp         = "set-up"
)

// These are the parts of keys that have a meaning outside harness/cause.
const (
	// UnknownCommand is the class of the answer to a command, or a subcommand, that the server does not have.
	UnknownCommand = "-ERR unknown command"
	// StrayReply is the class of a reply that no command asked for.
	StrayReply = "stray reply"
	// Another ends the class of two values of one type.
	Another = " of another value"
	// AnyError is the subject of an error that differs only in its sentence.
	AnyError = "any error"
	// AnyPayload is the subject of a difference in how values are serialized.
	AnyPayload = "any payload"
	// AnyAddress is the subject of an address that the target names where the reference leaves it to the client.
	AnyAddress = "any address"
	// LacksFields precedes the names of the fields that only the reference has in an answer.
	LacksFields = "lacks fields "
	// ExtraFields precedes those that only the target has.
	ExtraFields = "extra fields "
	// Snapshot is the subject of a fact in a full snapshot.
	Snapshot = "snapshot"
	// Counter is the subject of a number that two builds count differently, and the text of its step.
	Counter = "counter"
	// AlwaysBroken is the subject of an invariant that one case reports for all. It is no part of the key.
	AlwaysBroken = "always broken"
	// HookDeclines begins the set-up failure for a topology that the server cannot have.
	HookDeclines = "the topology hook declines"
	// InReference ends the key of a missing feature or a failed set-up, if of two builds only the reference has that.
	InReference = " in the reference"
)

// formerNames has the names that fuzz cluster once had for causes that the swarm reports too.
var formerNames = strings.NewReplacer(
	": a node keeps a key of a slot that it does not own", ": a node has a key outside its slots",
	"hang: a node stops answering", "hang: a node does not answer",
)

// Stored returns the key that a text from a file stands for.
func Stored(text string) string { return formerNames.Replace(text) }

// Fatal reports whether a kind is a crash or a hang of the target, which nothing accepts.
func Fatal(kind string) bool { return kind == TargetCrash || kind == TargetHang }

// OfOracle reports whether a kind is a fault of the oracle, which says nothing against the target.
func OfOracle(kind string) bool {
	return kind == OracleCrash || kind == OracleHang || kind == OracleCorrupt
}

// Anywhere reports whether the difference does not depend on the command that shows it: its subject is "any redirect" or the like.
func (k Key) Anywhere() bool { return strings.HasPrefix(k.Subject, "any ") }

// OfFacts reports whether the difference is one kind of fact about a node, which Got names.
func (k Key) OfFacts() bool { return k.Subject == Snapshot || k.Subject == Counter }

// OfFields reports whether one answer has fields that the other lacks.
func (k Key) OfFields() bool {
	return strings.HasPrefix(k.Got, ExtraFields) || strings.HasPrefix(k.Got, LacksFields)
}

// IsMisrouted reports whether the sides differ in where a key belongs.
func (k Key) IsMisrouted() bool {
	classes := k.Got + " " + k.Want
	return k.Subject == "any redirect" || strings.Contains(classes, "MOVED") || strings.Contains(classes, "CROSSSLOT")
}

const (
	beforeSubject = " "
	beforeGot     = ": "
	beforeWant    = ", not "
	beforeAfter   = " after "
)

func (k Key) String() string {
	var text strings.Builder
	text.WriteString(k.Kind)
	for _, field := range [][2]string{{beforeSubject, k.Subject}, {beforeGot, k.Got}, {beforeWant, k.Want}, {beforeAfter, k.After}} {
		if field[1] != "" {
			text.WriteString(field[0] + field[1])
		}
	}
	return text.String()
}

// Name is the text of a key without its kind.
func (k Key) Name() string {
	k.Kind = ""
	if k.Subject == "" {
		return strings.TrimPrefix(k.String(), beforeGot)
	}
	return strings.TrimPrefix(k.String(), beforeSubject)
}

// Instead is the class of two answers of different kinds: the text of Got and Want.
func Instead(got, want string) string { return Key{Got: got, Want: want}.Name() }

// Lacking is the key of a feature that the target does not have.
func Lacking(feature string) string { return Key{Kind: Lacks, Subject: feature}.String() }

// FailedSetUp is the key of a topology that could not be built.
func FailedSetUp(why string) string { return Key{Kind: SetUp, Got: why}.String() }

// Lacked returns the feature that the target lacks, or the topology that its hook declines.
func (k Key) Lacked() string { return strings.TrimPrefix(k.Name(), HookDeclines+beforeGot) }

// Parse returns a key whose String is text. The text of an error may contain a separator, so After is only looked for in the last field.
func Parse(text string) (k Key) {
	head, answers, _ := strings.Cut(text, beforeGot)
	k.Kind, k.Subject, _ = strings.Cut(head, beforeSubject)
	k.Got, k.Want, _ = strings.CutLast(answers, beforeWant)
	for _, last := range []*string{&k.Want, &k.Got, &k.Subject} {
		if *last != "" {
			*last, k.After, _ = strings.CutLast(*last, beforeAfter)
			break
		}
	}
	if k.String() != text { // a separator is followed by nothing
		return Key{Kind: text}
	}
	return k
}

// A case whose source is BusEpisode ends each link with a ClosingPacket, which proves that the node has processed the rest. A later
// difference is named after the packet before that one. A baseline may name the closing packet instead.
const (
	BusEpisode    = "slotdiff fuzz bus, a compared episode"
	ClosingPacket = "PING length-below-header"
)
