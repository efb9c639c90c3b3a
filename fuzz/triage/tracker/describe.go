package tracker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file gives a bug its page, its title and its id.

// Described returns the bug's page, with what the collection knows.
func (b *Bug) Described() *bugpage.Page {
	p := cmp.Or(b.Page, new(bugpage.Page)).Clipped()
	_, rest, _ := strings.Cut(string(b.Text), "\n"+subject.RealTimeMark)
	p.RealTime, _, _ = strings.Cut(rest, "\n")
	p.ID, p.Status, p.Title, p.Note, p.Build = b.ID, string(b.Status), b.Title, b.Note, b.Last
	p.Unreduced = !b.IsSmall()
	if row := bugs.Named(b.Row); row != nil {
		p.Row = strings.Join(append([]string{row.Name}, row.Upstream...), ", ")
		p.Cause, p.Upstream = row.What+".", strings.Join(row.UpstreamLinks(), " ")
	}
	switch {
	case b.Hits > 0:
		p.Rate = fmt.Sprintf("%d of %d runs.", b.Hits, b.Runs)
	case b.Runs > 0:
		p.Rate = fmt.Sprintf("Seen once, and in none of %d reruns.", b.Runs)
	}
	if b.Inherited != Unknown {
		p.Rate += map[Answer]string{Yes: " The reference has it too.", No: " The reference does not have it."}[b.Inherited]
	}
	if b.Script != nil {
		p.Script = "python3 " + ScriptFile + " ./my-server"
	}
	if b.Timeline != nil {
		p.Timeline = timelineFile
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
