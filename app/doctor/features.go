package doctor

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/oracle"
)

// tryFeatures looks for the effect of each feature, and prints a line of progress about each as soon as it is known. It returns the features that
// turn out to be missing.
func tryFeatures(ctx context.Context, target oracle.Driver, probed *runner.Probed, p *Progress) (feature.Set, error) {
	report := func(features feature.Set) {
		for f := range features.Each() {
			switch {
			case probed.Lacks.Has(f):
				p.Found("lacks " + f.Title())
			case probed.Untried.Has(f):
				p.Found("saw no effect of " + f.Title())
			default:
				p.Found("has " + f.Title())
			}
		}
	}
	report(feature.All &^ (feature.WithEffects() | probed.Untried&feature.Meet) &^ probed.Lacks) // a set-up tries CLUSTER MEET
	report(feature.All & probed.Lacks)
	p.Stage("trying each feature")
	return probed.AskWithSlots(ctx, target, report)
}

// writeFeatures lists what the target has, and what each missing feature costs.
func writeFeatures(w io.Writer, probed *runner.Probed, n *census) {
	least := "no feature that the probe could see at work"
	if probed.AnswersGet {
		least = "GET"
	}
	has := feature.All &^ (probed.Lacks | probed.Untried)
	fmt.Fprintf(w, "\nIt has: %s.\n", cmp.Or(has.Title(), least))
	if untried := probed.Untried &^ (probed.Lacks | feature.Meet); untried != 0 { // a set-up that needs CLUSTER MEET tries it
		fmt.Fprintf(w, "The probe saw no effect of, and does not count on: %s.\n", untried.Title())
	}
	if probed.Lacks == 0 {
		return
	}
	fmt.Fprint(w, "\nit lacks\tname\tblocks\tunlocks\tthe probe saw\n")
	for f := range probed.Lacks.Each() {
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%s\n", f.Title(), f, n.needing[f], n.unlocks[f], probed.Evidence[f])
	}
	fmt.Fprint(w, "\nblocks: cases that need the feature. unlocks: cases that would run if it alone were added.\n")
}
