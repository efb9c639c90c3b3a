package tracker

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file has the one rule of identity.

// Same reports whether a failure is a known bug. It runs nothing. The first of these that applies decides:
//
//  1. An input on which only the target fails is never the same bug as one on which the reference fails too.
//  2. If both have a row in the table of bugs, the row decides.
//  3. If either has a stack, the stack decides.
//  4. A broken rule of the cluster protocol is one bug, whichever faults have brought it to light.
//  5. Otherwise the check, the symptom and the guilty command of the reduced input must all be the same.
func Same(known, found *Bug) bool {
	switch {
	case known.Inherited != found.Inherited && known.Inherited != Unknown && found.Inherited != Unknown:
		return false
	case known.Row != "" && found.Row != "":
		return known.Row == found.Row
	}
	return failsAlike(known, found)
}

// failsAlike is [Same] from its third rule on.
func failsAlike(known, found *Bug) bool {
	switch {
	case known.Signature.HasStack() || found.Signature.HasStack():
		return known.HasStackOf(found.Signature)
	case known.Kind != Case && record.CheckOf(known.Signature).IsRule():
		return known.Signature.Matches(found.Signature)
	case known.Kind != found.Kind:
		return false
	case bytes.Equal(known.Text, found.Text):
		return known.check() == found.check()
	case known.IsSmall() != found.IsSmall(): // the guilty command of one is not known yet
		return known.Kind == Case && known.symptom() == found.symptom() && known.hasCulpritOf(found) // a case ends at it
	}
	return known.generalSymptom() == found.generalSymptom() && (!known.IsSmall() || known.hasCulpritOf(found))
}

// HasStackOf reports whether a failure has the stack of a known bug.
func (b *Bug) HasStackOf(s failure.Signature) bool { return cmp.Or(b.onPage, b.Signature).Matches(s) }

// identifyBy takes the signature of a run of the bug's own reproducer, if its record has none or one without frames.
func (b *Bug) identifyBy(s failure.Signature) {
	if b.Signature == "" || s.Refines(b.Signature) {
		b.Signature, b.onPage = s, ""
	}
}

// culprit returns the guilty command of a small reproducer, without its options. It is empty if the bug needs no input. A schedule has no
// commands, so its kinds of event stand for one.
func (b *Bug) culprit() string {
	switch {
	case len(b.Trigger) == 0:
		return ""
	case b.Kind == Schedule:
		return strings.Join(slices.Sorted(slices.Values(b.Trigger)), ", ")
	case b.Kind == Case: // a second command only reads what the first has broken
		return b.Trigger[0]
	}
	return subject.WithoutOptions(b.Trigger[len(b.Trigger)-1])
}

func (b *Bug) hasCulpritOf(other *Bug) bool {
	return safetext.Comparable(b.culprit()) == safetext.Comparable(other.culprit())
}

// typeOfKey ends a symptom such as "a replica differs from its master in the expiry time of a list".
var typeOfKey = lazyre.New(` of a \S+$`)

// generalSymptom leaves out the type of the key that differs, because a command such as RENAME has the same bug with every type.
func (b *Bug) generalSymptom() string {
	if b.Kind == Trace {
		return typeOfKey.ReplaceAllString(b.symptom(), "")
	}
	return b.symptom()
}

// symptom describes how a bug manifests, regardless of its trigger. It is empty if that was not saved.
func (b *Bug) symptom() string {
	if b.Signature.HasStack() || b.Kind == Trace || b.Cause == "" {
		return safetext.Comparable(b.Signature.Place())
	}
	key := causekey.Parse(b.Cause)
	key.After = ""
	return safetext.Comparable(key.String())
}

// check names the check that a failure breaks. The symptom of a trace begins with it.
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
