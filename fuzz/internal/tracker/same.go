package tracker

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/causekey"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/workload/record"
)

// Same reports whether a failure is a known bug. It runs nothing.
//
// A failure with a stack is the bug with that stack, and a broken rule of the protocol the bug that breaks it. Any other is the bug that breaks
// the same check with the same reduced input. An input on which only the target fails is never the same bug as one on which the reference fails too.
func Same(known, found *Bug) bool {
	switch {
	case known.Inherited != found.Inherited && known.Inherited != Unknown && found.Inherited != Unknown:
		return false
	case known.Signature.HasStack() || found.Signature.HasStack():
		return known.HasStackOf(found.Signature)
	case known.Kind == Schedule && found.Kind == Schedule && namesRule(known.Signature):
		return known.Signature == found.Signature
	}
	return known.Kind == found.Kind && known.check() == found.check() && sameInput(known, found)
}

// namesRule reports whether a failure is a broken rule of the cluster protocol, which all kinds of fault can bring to light.
func namesRule(s failure.Signature) bool {
	check, _, _ := strings.Cut(string(s), ": ")
	return record.Check(check).IsRule()
}

// HasStackOf reports whether a failure has the stack of a known bug.
func (b *Bug) HasStackOf(s failure.Signature) bool { return cmp.Or(b.onPage, b.Signature).Matches(s) }

// identifyBy takes the signature of a run of the bug's own reproducer, if its record has none or one without frames.
func (b *Bug) identifyBy(s failure.Signature) {
	if b.Signature == "" || s.Refines(b.Signature) {
		b.Signature, b.onPage = s, ""
	}
}

// sameInput compares two reproducers by their triggers. While neither is reduced, only their symptoms can tell them apart.
func sameInput(a, b *Bug) bool {
	switch {
	case bytes.Equal(a.Text, b.Text):
		return true
	case !a.IsSmall() && !b.IsSmall():
		return a.symptom() == b.symptom()
	case len(a.Trigger) == 0 && a.IsSmall() != b.IsSmall(): // one needs no input, and the other's trigger is unknown
		return false
	}
	return covers(a.Trigger, b.Trigger) && covers(b.Trigger, a.Trigger)
}

// covers reports whether each feature of other is in trigger. A bare command stands for itself with any option, because a reduction cannot always
// drop a needless one.
func covers(trigger, other []string) bool {
	for _, feature := range other {
		if !slices.ContainsFunc(trigger, func(own string) bool {
			return strings.HasPrefix(own+" ", feature+" ") || strings.HasPrefix(feature, own+" ")
		}) {
			return false
		}
	}
	return true
}

// symptom describes how a bug manifests, regardless of its trigger. It is empty if that was not saved.
func (b *Bug) symptom() string {
	if b.Signature.HasStack() || b.Kind == Trace || b.Cause == "" {
		return b.Signature.Place()
	}
	key := causekey.Parse(b.Cause)
	key.After = ""
	return key.String()
}

// check names the check that a failure breaks. The symptom of a trace adds details to it, such as the type of the key that differs.
func (b *Bug) check() string {
	if b.Kind != Trace || IsFatal(b.Signature) {
		return b.symptom()
	}
	check, _, _ := strings.Cut(b.symptom(), " ")
	return check
}

// IsShownBy reports whether a failure in a run of the bug's own reproducer is that bug. A file that names no symptom matches any failure.
func (b *Bug) IsShownBy(got *Bug) bool {
	switch {
	case b.Signature == "" && b.Cause != "" && b.Kind != Trace:
		return b.symptom() == (&Bug{Cause: got.Cause}).symptom()
	case b.Cause == "" && b.Signature != "", b.Signature.HasStack():
		return b.Signature.Matches(got.Signature)
	case b.symptom() != "":
		return b.symptom() == got.symptom()
	}
	saved, _, _ := strings.Cut(b.Heading(), ":")
	return b.Kind != Trace || saved == "" || strings.HasPrefix(got.Heading(), saved+":")
}

// IsAnswer reports whether a bug is only a different answer, and no crash, hang or broken check.
func (b *Bug) IsAnswer() bool { return strings.HasPrefix(b.Cause, causekey.Divergence+" ") }

// IsFatal reports whether a signature is that of a crash or a hang.
func IsFatal(s failure.Signature) bool { return s.Crashed() || s == failure.Hang }
