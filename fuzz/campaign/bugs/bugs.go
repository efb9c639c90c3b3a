// Package bugs lets commands read and replay the folders of --bugs. Package fuzz/triage/tracker has their rules.
//
// Invariant: replay, --bisect, reduce and run all ask [Target.Replay] whether a bug is there, so they agree with a campaign.
package bugs

import (
	"cmp"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// Bug is a saved reproducer with what is known about its failure.
type Bug struct {
	Kind tracker.Kind
	Text []byte
	// ID and FirstSeen come from the record in a bug's folder. They are empty for a file by itself.
	ID, FirstSeen string
	// Title is empty if the file does not say which failure it was saved for.
	Title     string
	Signature failure.Signature
	// Seed may be changed before a replay.
	Seed uint64
	// Attempts is how many runs it may take to show the failure.
	Attempts int

	file   string
	record *tracker.Bug
}

// ReadFile reads a reproducer, and the record next to it if there is one.
func ReadFile(file string) (*Bug, error) {
	b, err := tracker.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return &Bug{
		Kind: b.Kind, Text: b.Text, ID: b.ID, FirstSeen: b.First, Signature: b.Signature, Seed: b.Seed, Attempts: b.Attempts(),
		Title: cmp.Or(b.Title, b.Cause, b.Heading(), string(b.Signature)), file: file, record: b,
	}, nil
}
