package commands

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Features are the features that streams test. If the target lacks one, its commands are left out, and are not reported one by one.
const Features = feature.Admin | feature.Bus | feature.SlotKeys | feature.Dump | feature.Transactions | feature.Scripts |
	feature.Functions | feature.PubSub | feature.RESP3 | feature.ACL | feature.Config

// missingCommand is a command that the oracle has and the target lacks.
type missingCommand struct {
	name string
	// cause is what a case that sends the command would report, so that one baseline entry accepts both.
	cause verdict.Cause
}

// Lacks implements [campaign.Lacking]. It returns the missing commands in up to two entries, those that the baseline accepts and the rest.
// A baseline that is being updated gets an entry for each.
func (e *Engine) Lacks() (lacks []campaign.Lack) {
	var accepted, others []string
	var differences []verdict.Cause
	reason, sameReason := "", true
	for _, m := range e.missing {
		why := ""
		if e.opts.Baseline != nil {
			why = e.opts.Baseline.AddFinding(m.cause)
		}
		if why == "" {
			others, differences = append(others, m.name), append(differences, m.cause)
		} else {
			accepted, reason = append(accepted, m.name), cmp.Or(reason, why)
			sameReason = sameReason && why == reason
		}
	}
	if !sameReason {
		reason += ", and others"
	}
	add := func(names []string, known string, differences []verdict.Cause) {
		if slices.Sort(names); len(names) > 0 {
			cause := causekey.Lacking(count(len(names), "command"))
			lacks = append(lacks, campaign.Lack{Cause: cause, Evidence: strings.Join(names, ", "), Known: known, Differences: differences})
		}
	}
	add(accepted, reason, nil)
	add(others, "", differences)
	return lacks
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// layoutGaps says what each layout cannot test.
var layoutGaps = [...]string{
	cmdgen.LayoutOpenSlots: "the replica role, unassigned slots, and CLUSTER views and slot changes (the peers are real nodes)",
	cmdgen.LayoutPeers:     "the replica role, open and unassigned slots, and CLUSTER views and slot changes (the peers are real nodes)",
	cmdgen.LayoutSingle:    "redirects, and CLUSTER views and slot changes (one node owns every slot)",
}

// leftOut says in one line what streams do not test on this target. It is empty if they test everything.
// differing counts the commands that are skipped or lose options because their writes differ.
func (e *Engine) leftOut(differing int) string {
	sup := e.bed.support
	var parts []string
	add := func(applies bool, format string, args ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	features := e.bed.server.Lacks & Features &^ (feature.Bus | feature.Admin)
	add(e.bed.layout != cmdgen.LayoutPuppets, "%s", layoutGaps[e.bed.layout])
	add(features != 0, "%s", features.Title())
	add(len(e.missing) > 0, "%s", count(len(e.missing), "missing command"))
	add(differing > 0, "%s, or options of them, that write other data", count(differing, "command"))
	add(sup.HidesBlocked, "blocked clients")
	add(sup.ActiveExpiry, "expiry times in the past")
	add(len(sup.Directives) < len(cmdgen.Directives), "%d of %d configuration directives",
		len(cmdgen.Directives)-len(sup.Directives), len(cmdgen.Directives))
	if parts == nil {
		return ""
	}
	return "left out for this target: " + strings.Join(parts, "; ")
}
