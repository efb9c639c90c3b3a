// Package tracker follows bugs from one campaign to the next. A bug's identity is its small reproducer, not its symptom.
//
// A [Collection] has one folder for each bug (folder.go). It tests whether a failure is a known bug (same.go), and replays and reduces the
// known ones (review.go). How a reproducer is run is left to each fuzzer's [Bench], and who is to blame to package judge.
package tracker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/bugpage"
	"github.com/slotdiff/slotdiff/internal/harness/bugs"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
)

// Status is where a bug is in its life.
type Status string

// The statuses. A bug stays New or Back until a campaign has reported it, so that one which was killed hides nothing.
const (
	New   Status = "new"
	Back  Status = "back"
	Open  Status = "open"
	Fixed Status = "fixed"
)

// Fails reports whether a bug with the status fails a campaign.
func (s Status) Fails() bool { return s == New || s == Back }

// Answer is yes or no. It is empty if nobody has asked.
type Answer string

// The answers.
const (
	Yes Answer = "yes"
	No  Answer = "no"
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
	// ID is the name of its folder. It is empty for a failure that is not filed, and has no row in the table of bugs.
	ID     string
	Status Status
	Fuzzer string
	// Cause is the key of its finding. Signature is empty for a different answer. If both are empty, any failure is the bug.
	Cause     string
	Signature failure.Signature
	// Inherited says whether the reference had it too.
	Inherited Answer
	// First and Last are the builds that had it, and FixedIn the first that did not. Each has its date.
	First, Last, FixedIn string
	Note                 string
	// Row is its name in the table of the references' bugs, if it has one.
	Row string
	Reproducer
}

// Reproducer is an input, and what it was seen to do.
type Reproducer struct {
	Title string
	// Kind and Text are empty for a failure that no file repeats, such as a crash in a probe.
	Kind Kind
	Text []byte
	Seed uint64
	// Hits of Runs have shown the bug.
	Hits, Runs int
	// Reduced is set if a reduction has ended by itself.
	Reduced bool
	Steps   int
	// Trigger, Page and Script follow from a run. A bug that was only read from its folder has none of them.
	Trigger []string
	Page    *bugpage.Page
	Script  []byte
}

// FewSteps is the length up to which a reproducer says what triggers its bug, even if its reduction was cut short.
const FewSteps = 12

// IsSmall reports whether a reproducer has little more than its trigger.
func (r *Reproducer) IsSmall() bool { return r.Reduced || r.Steps <= FewSteps }

// improves reports whether a reproducer is shorter than another, and at least half as reliable.
func (r *Reproducer) improves(old *Reproducer) bool {
	if r.Hits == 0 || old.Hits == 0 {
		return r.Hits > 0
	}
	smaller := r.Steps < old.Steps || r.Steps == old.Steps && r.Reduced && !old.Reduced
	return smaller && 2*r.Hits*old.Runs >= old.Hits*r.Runs
}

const (
	// missChance is the most with which the replays of a bug that is still there may all pass.
	missChance = 0.01
	// usualReplays are for a file that states no rate. They find a failure of one run in five.
	usualReplays = 24
	// maxReplays are enough for a failure of one run in 14.
	maxReplays = 64
	// tokenReplays are for a bug that is too rare to be shown fixed.
	tokenReplays = 4
)

// Replays returns how many runs must pass before the bug counts as gone. enough is false if no affordable number does.
func (r *Reproducer) Replays() (n int, enough bool) {
	if r.Runs == 0 {
		return usualReplays, true
	}
	rate := float64(r.Hits) / float64(r.Runs+1) // as if the next run had passed, because a few hits in a row prove no certainty
	needed := math.Ceil(math.Log(missChance) / math.Log(1-rate))
	if r.Hits == 0 || needed > maxReplays {
		return tokenReplays, false
	}
	return max(int(needed), judge.OftenEnough), true
}

// Described returns the bug's page, with what the collection knows.
func (b *Bug) Described() *bugpage.Page {
	p := cmp.Or(b.Page, new(bugpage.Page)).Clipped()
	p.ID, p.Status, p.Title, p.Note, p.Build = b.ID, string(b.Status), b.Title, b.Note, b.Last
	p.Unreduced = !b.IsSmall()
	if row := bugs.Named(b.Row); row != nil {
		p.Row = strings.Join(append([]string{row.Name}, row.Upstream...), ", ")
	}
	switch {
	case b.Hits > 0:
		p.Rate = fmt.Sprintf("%d of %d runs.", b.Hits, b.Runs)
	case b.Runs > 0:
		p.Rate = fmt.Sprintf("Seen once, and in none of %d reruns.", b.Runs)
	}
	if b.Inherited != "" {
		p.Rate += map[Answer]string{Yes: " The reference has it too.", No: " The reference does not have it."}[b.Inherited]
	}
	if b.Script != nil {
		p.Script = "python3 " + ScriptFile + " ./my-server"
	}
	return p
}

// Title names a bug by its trigger and its symptom.
func Title(trigger []string, symptom string) string {
	const most = 200
	if len(trigger) > 0 {
		symptom = strings.Join(trigger, ", ") + ": " + symptom
	}
	return safetext.Ellipsis(safetext.Line(symptom), most)
}

var notInID = lazyre.New(`[^a-z0-9]+`)

// newID returns the first words of the title, and a digest. Shards that reduce a bug to one trigger give it one id.
func (b *Bug) newID(salt []byte) string {
	const most = 48
	words := notInID.ReplaceAllString(strings.ToLower(b.Title), "-")
	if len(words) > most {
		words = words[:max(strings.LastIndex(words[:most+1], "-"), most/2)]
	}
	digest := sha256.Sum256(fmt.Append(slices.Clip(salt), b.Kind, b.Cause, slices.Sorted(slices.Values(b.Trigger))))
	return fmt.Sprintf("%s-%.3x", cmp.Or(strings.Trim(words, "-"), "bug"), digest)
}
