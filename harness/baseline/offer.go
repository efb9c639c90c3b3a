package baseline

import (
	"fmt"

	"github.com/slotdiff/slotdiff/harness/evidence"
)

// This file accepts an intended change once: a CI job offers the entries, and they are spent when the reference has them.

// defaultFile is the baseline that the GitHub Action reads unasked.
const defaultFile = "slotdiff-baseline.txt"

// MadeAgainst says which commit the reference was built from, and how to read a file as it was then. New entries are then for one change.
// An empty commit means that the run has none, which [Baseline.Notes] then reports.
func (b *Baseline) MadeAgainst(commit string, read func(file string) []byte) {
	if b.noBase = commit == ""; b.noBase {
		return
	}
	b.once = fmt.Sprintf("%.12s", commit)
	for _, d := range b.own {
		if then, _ := Read(d.File, read(d.File)); then != nil { // what can be read of it counts
			d.Spend(then)
		}
	}
}

// Offer calls run, during which new differences are accepted as in an update. No case may be running.
func (b *Baseline) Offer(run func()) {
	b.offers = true
	defer func() { b.offers = false }()
	run()
}

// Offered returns the entries for the new differences in the summary of such a run, or nil if there are none.
func (b *Baseline) Offered(sum *evidence.Summary) *evidence.Offer {
	offer := &evidence.Offer{File: b.lastFile(), InUse: len(b.own) > 0}
	for _, hits := range sum.Entries(func(h evidence.Hit) bool { return h.New }) {
		for _, e := range b.entries(hits) {
			e.Reviewed = true // with the pull request
			offer.Paragraphs = append(offer.Paragraphs, e.Paragraph())
		}
	}
	for _, e := range b.offered {
		e.Reviewed = true
		offer.Paragraphs = append(offer.Paragraphs, e.Paragraph())
	}
	if offer.Paragraphs == nil {
		return nil
	}
	return offer
}

// lastFile is the baseline that new entries are for.
func (b *Baseline) lastFile() string {
	if len(b.own) == 0 {
		return defaultFile
	}
	return b.own[len(b.own)-1].File
}
