package triage

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file turns bugs in the code that slotdiff shares with the bundled node into findings, such as a panic in the bus codec. Such a bug has occurred
// in this very process, so there is nothing to confirm, and no reference can have it too.

// FileCodecFaults files the bugs of the codec that have occurred so far. Bugs of the node's core wait for [Triage.Close], because the target may still
// show the same bug with a reduced input.
func FileCodecFaults(t *Triage) error {
	return t.fileFaults(func(f *guard.Bug) bool { return !f.Stateful })
}

var kindOfFault = map[guard.Kind]cause.Kind{guard.Panic: causekey.TargetCrash, guard.Loop: causekey.TargetHang, guard.Wrong: cause.Invariant}

// fileFaults files the bugs of shared code that wanted selects, or all of them if wanted is nil. If findings are not saved, it leaves the bugs for the
// command to report.
func (t *Triage) fileFaults(wanted func(*guard.Bug) bool) error {
	if t.opts.Dir == "" || !guard.Pending() {
		return nil
	}
	for _, g := range t.Findings() {
		if g.Kind == causekey.TargetCrash && g.Outcome() == outcome.Different {
			guard.Covered(g.Cause)
		}
	}
	var errs []error
	for _, f := range guard.Take(wanted) {
		ca := cause.Cause{Kind: kindOfFault[f.Kind], Core: f.Key, Title: f.Title()}
		text := packettext.CaseOfFault(f)
		files := []evidence.File{{Name: tracker.Case.File(), Data: text}, {Name: "stack.log", Data: []byte(f.Report)}}
		bug := tracker.OfText(text)
		bug.Cause, bug.Title, bug.Hits, bug.Runs, bug.Reduced = ca.Key(), tracker.Title(nil, ca.Title), 1, 1, f.Case == nil
		bug.Page = &bugpage.Page{Expected: "The code returns, and its results agree.", Actual: ca.Title, Stack: cmp.Or(stackIn(f.Report), f.Report)}
		bug.Page.Replay = bugpage.Command(tracker.Case.File(), "--oracle", "recorded")
		if len(f.Input) > 0 {
			files = append(files, evidence.File{Name: "packet.bin", Data: f.Input})
			bug.Page.Trigger = packetTrigger("send "+packettext.Absolute(f.Input), f.Input)
		}
		_, err := t.saveSubject(Candidate{Episode: noEpisode}, ca, &Investigation{
			Finding: Finding{Confirmed: 1, Times: 1, Steps: 1},
			Result:  resultOf(ca, sha256.Sum256(text), time.Now()),
			Files:   files,
			Replay:  func(path string) string { return evidence.CommandLine("replay", path, "--oracle", "recorded") },
			Bug:     bug,
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
