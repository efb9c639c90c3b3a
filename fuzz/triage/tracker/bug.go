// Package tracker follows bugs from one campaign to the next. [Same] says whether a failure is a known bug, [Replay] whether a target has
// one, and a [Collection] keeps a folder for each. How a reproducer is run is left to each fuzzer's [Replayer], and who is to blame to
// package judge.
//
// A folder has the record bug.txt, the reproducer, its page and its script. variants holds other ways to the bug, and earlier the files
// from before a reduction. The known bad packets share one folder, with a checklist in the place of a reproducer. A record begins with its format, "bug 2" or "bug 1", and has one field on each line; lines that begin with # are
// comments.
//
// Invariant: a collection only grows. No reproducer is deleted or replaced by that of another failure, nothing that a person has written is
// lost, and a bug that has not changed leaves its files as they are.
//
// Several processes may share a directory (shared.go). A file that cannot be read is never written, and is listed in the [News].
//
// Limit: a folder keeps up to eight reproducers. A trace with TLS, two builds or a hook gets no repro.py, and a crash in a probe gets no reproducer.
// Changed answers are not kept.
package tracker

import (
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// Status is where a bug is in its life.
type Status string

// The statuses. A bug stays New or Back until a campaign has reported it, so that a killed campaign cannot hide it.
const (
	New   Status = "new"
	Back  Status = "back"
	Open  Status = "open"
	Fixed Status = "fixed"
	// Intended is only set by people. Such a bug is not replayed, and never fails a campaign.
	Intended Status = "intended"
	// duplicate is only in files, in place of [Open] for a record that belongs to another bug.
	duplicate Status = "duplicate"
)

// Fails reports whether a bug with the status fails a campaign.
func (s Status) Fails() bool { return s == New || s == Back }

// Answer is yes, no or unknown.
type Answer string

// The answers.
const (
	Yes     Answer = "yes"
	No      Answer = "no"
	Unknown Answer = ""
)

// AnswerOf returns yes for true.
func AnswerOf(yes bool) Answer {
	if yes {
		return Yes
	}
	return No
}

// Bug is a failure with its reproducer. One that a collection has returned must not be changed.
type Bug struct {
	// ID is the name of its folder. See [IsFiled].
	ID     string
	Status Status
	// lacksStatus is set if its record names no status. Status is then [Open].
	lacksStatus bool
	// statedLines is how many lines its reproducer has according to its record. It is zero if the record does not say.
	statedLines int
	Fuzzer      string
	// Cause is the key of its finding. Signature identifies a crash, a hang or a broken check. [Bug.IsShownBy] compares them.
	Cause     string
	Signature failure.Signature
	// onPage is the signature with the frames on the bug's page, if the record has an assertion without them. A replay then completes the record.
	onPage failure.Signature
	// Inherited says whether the reference had it too.
	Inherited Answer
	// These are builds, each with its date. First and Last had the bug, but Last is updated only when the record changes anyway. FixedIn is the build
	// that last fixed it, and BackIn the build in which it last regressed.
	First, Last, FixedIn, BackIn string
	// DuplicateOf is the id of the bug that it belongs to, or [keptApart]. It is usually empty.
	DuplicateOf string
	// ReducedFrom is the text of a filed reproducer that this one is a smaller form of, or nil.
	ReducedFrom []byte
	Note        string
	// Row is its name in the table of the references' bugs, if it has one.
	Row string
	// OfTable is set if the reproducer comes from that row of the table.
	OfTable bool
	Reproducer
}

// Reproducer is an input, and what it was seen to do.
type Reproducer struct {
	Title string
	// Text is the file of the input, and Kind its format.
	Kind Kind
	Text []byte
	Seed uint64
	// Virtual is set if it runs in virtual time.
	Virtual bool
	// The bug occurred in Hits out of Runs runs.
	Hits, Runs int
	// Passes counts the passing runs since the bug last occurred.
	Passes int
	// Reduced is set if a reduction ran to completion.
	Reduced bool
	Steps   int
	// Trigger names what a small reproducer needs, such as its commands and directives.
	Trigger []string
	// Page, Script and Timeline follow from a run. A bug that was only read from its folder has none of them.
	Page     *bugpage.Page
	Script   []byte
	Timeline func() []byte
}

// IsFiled reports whether a bug belongs to a collection or to the table of bugs. Any other is a failure that has yet to be matched.
func IsFiled(b *Bug) bool { return b.ID != "" }

// hasInput is false for a failure that no file repeats, such as a crash in a probe.
func (r *Reproducer) hasInput() bool { return r.Kind != "" }

// IsSmall reports whether a reproducer has little more than its trigger.
func (r *Reproducer) IsSmall() bool { return r.Reduced || r.Steps <= subject.FewSteps }

// keptApart is what people write after "duplicate of:" so that no campaign joins a bug with another.
const keptApart = "none"

// parent returns the id of the record that this one belongs to, or "".
func (b *Bug) parent() string {
	if folder, _, isVariant := strings.Cut(b.ID, "/"); isVariant {
		return folder
	}
	if b.DuplicateOf == keptApart {
		return ""
	}
	return b.DuplicateOf
}
