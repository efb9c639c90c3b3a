package evidence

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// OfferFile has the lines of an [Offer] in a run directory.
const OfferFile = "accept.txt"

// Offer has the entries that accept the changes of a run.
type Offer struct {
	// File is the baseline to add them to, and InUse says whether the run has read it.
	File       string   `json:"file"`
	InUse      bool     `json:"in_use"`
	Paragraphs []string `json:"paragraphs"`
}

// Text is what to add to the file.
func (o *Offer) Text() string { return "\n" + strings.Join(o.Paragraphs, "\n\n") + "\n" }

// With returns a summary of other results of the same servers, which has only their cases and causes. It is for a CI job's offer, so it
// is public.
func (s *Summary) With(results []*verdict.Result) *Summary {
	out := Summary{Command: s.Command, Live: s.Live, Oracle: s.Oracle, Target: s.Target, Policy: s.Policy}
	var found causes
	for _, res := range results {
		entry := Entry(res, "", nil)
		entry.Causes = found.add(res, "")
		out.Cases = append(out.Cases, entry)
	}
	out.Causes = MergeCauses(found)
	if HidesShipped(true) {
		return out.WithoutShipped()
	}
	return &out
}
