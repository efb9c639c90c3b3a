package campaign

import (
	"io"
	"path/filepath"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Early says how a campaign shows its failures while it goes on. With the zero value, they go to [Options].Out unless that has JSON.
type Early struct {
	Printer report.Printer
	// Public is set if anybody may read the output, also outside a CI job.
	Public bool
	// Temporary is set if the campaign's directory is deleted at its end, so that a replay command would lead nowhere.
	Temporary bool
}

// withPrinter returns the Early of some options, with a printer.
func (o *Options) withPrinter() Early {
	e, out := o.Early, o.Out
	if o.JSON || out == nil {
		out = io.Discard
	}
	if e.Printer == nil {
		e.Printer = report.New(report.Text, out, report.Options{})
	}
	return e
}

// mayName reports whether a failure may be named before the campaign has ended. The reference may yet show a crash too, which has then shipped.
func (e Early) mayName(kind cause.Kind, referenceFailed bool) bool {
	return !evidence.HidesShipped(e.Public) || kind == causekey.Divergence && !referenceFailed
}

// showReduction names the first failure that has reproduced, unless one has been shown whole. Its cause, and so whether it fails the
// campaign, is certain only after its reduction.
func (r *runner) showReduction(c cause.Cause) {
	e := r.opts.Early
	if evidence.HidesShipped(e.Public) || r.decided.Err() != nil {
		return
	}
	r.reduction.Do(func() {
		line := "fuzz " + r.eng.Name() + " has reproduced a failure, and reduces it: " + safetext.Ellipsis(c.Title, maxShown)
		r.progress.above(func() { e.Printer.Note(safetext.Line(line)) })
	})
}

// showFailure prints a finding whole if it fails the campaign. line is its line in the log.
func (r *runner) showFailure(g triage.Finding, line evidence.Line) {
	e := r.opts.Early
	if verdictOf(&g, r.policy()) != verdict.Fail || r.opts.UntilFinding { // with UntilFinding, the end of the campaign follows at once
		return
	}
	if e.Temporary {
		g.Replay, g.Path = "", ""
	}
	alone := Summary{Engine: r.eng.Name(), Oracle: r.state.Oracle, Target: r.state.Target, Policy: r.policy(), Findings: []*triage.Finding{&g}}
	run := alone.asRun(nil, map[string]evidence.Line{filepath.Base(g.Dir): line})
	r.progress.above(func() { report.Failed(e.Printer, run) })
}
