package campaign

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Early says how a campaign shows its failures while it goes on. With the zero value, they go to [Options].Out unless that has JSON.
type Early struct {
	Printer report.Printer
	// Public is set if anybody may read the output, also outside a CI job.
	Public bool
	// Dir and Replay are for a campaign whose directory is deleted at its end. The inputs that are shown are then kept below Dir, and Replay returns
	// the command for such a file with its text.
	Dir    string
	Replay func(file string, text []byte) string
	// Failed, if not nil, is called for each finding that fails the campaign, once it is filed.
	Failed func()
}

// shownDir has the inputs that early replay commands name, unless those are in a finding's folder. Its files are never replaced or moved, so that
// the commands outlive the reduction and the campaign.
const shownDir = "confirmed"

// withPrinter returns the Early of some options, with a printer.
func (o *Options) withPrinter() Early {
	e := o.Early
	switch {
	case e.Printer != nil:
	case o.JSON || o.Out == nil:
		e.Printer = report.New(report.JSON, io.Discard, report.Options{})
	default:
		e.Printer = report.New(report.Text, o.Out, report.Options{})
	}
	return e
}

// mayName reports whether a failure may be named before the campaign has ended. The reference may yet show a crash too, which has then shipped.
func (e Early) mayName(kind cause.Kind, referenceFailed bool) bool {
	return !evidence.HidesShipped(e.Public) || kind == causekey.Divergence && !referenceFailed
}

// preview prints a confirmed failure whole before its reduction; see [triage.Options].OnPreview.
func (r *runner) preview(p triage.Preview) (reduced func(*triage.Finding)) {
	g := p.Finding
	g.Dir, g.Path = p.Slug, ""
	shown := r.showWhole(g, evidence.Line{}, func() string {
		if evidence.OmitsShipped() { // the directory is uploaded, and an unreduced input may have other failures that have shipped
			return ""
		}
		return r.keepInput(p.Slug, p.Input, p.Replay)
	})
	if !shown {
		return nil
	}
	return func(reduced *triage.Finding) { r.showReduced(&g, reduced) }
}

// showReduced says what has become of a failure that was shown before its reduction. reduced is nil for a known bug or a known change.
func (r *runner) showReduced(shown, reduced *triage.Finding) {
	var line string
	switch title := safetext.Ellipsis(shown.Title, maxShown); {
	case reduced != nil && !r.opts.Early.mayName(reduced.Kind, reduced.ReferenceFailed):
		return
	case reduced == nil:
		line = fmt.Sprintf("after its reduction, this failure is a known one: %s", title)
	case verdictOf(reduced, r.policy()) != verdict.Fail:
		line = fmt.Sprintf("after its reduction, this failure counts as %s: %s", reduced.Outcome(), title)
	case reduced.Steps < shown.Steps:
		line = fmt.Sprintf("reduced from %d to %s: %s", shown.Steps, plural.Of(reduced.Steps, "step"), r.replayOf(reduced))
	case evidence.OmitsShipped(): // the failure was shown without a command
		line = "not reduced: " + r.replayOf(reduced)
	default:
		return
	}
	r.progress.above(func() { r.opts.Early.Printer.Note(safetext.Line("fuzz " + r.eng.Name() + ": " + line)) })
}

// showFiled prints a finding whole that has had no preview. line is its line in the log.
func (r *runner) showFiled(g triage.Finding, line evidence.Line) {
	if !g.Previewed && !r.opts.UntilFinding { // with UntilFinding, the end of the campaign follows at once
		r.showWhole(g, line, func() string { return r.replayOf(&g) })
	}
}

// showWhole prints a finding if it fails the campaign, may be named, and is one of the first few. Only then does it call replay for the command.
func (r *runner) showWhole(g triage.Finding, line evidence.Line, replay func() string) bool {
	e := r.opts.Early
	if verdictOf(&g, r.policy()) != verdict.Fail || !e.mayName(g.Kind, g.ReferenceFailed) {
		return false
	}
	alone := Summary{Engine: r.eng.Name(), Oracle: r.state.Oracle, Target: r.state.Target, Policy: r.policy(), Findings: []*triage.Finding{&g}}
	lines := map[string]evidence.Line{filepath.Base(g.Dir): line}
	if !report.Shows(e.Printer, alone.asRun(nil, lines)) {
		return false
	}
	if g.Replay = replay(); e.Dir != "" {
		g.Path = ""
	}
	r.progress.above(func() { report.Failed(e.Printer, alone.asRun(nil, lines)) })
	return true
}

// replayOf returns a command that replays a filed finding, also after the campaign. It is empty if the finding has no input.
func (r *runner) replayOf(g *triage.Finding) string {
	if r.opts.Early.Dir == "" || g.Replay == "" {
		return r.finalReplay(g)
	}
	text, err := os.ReadFile(g.Path)
	if err != nil {
		r.fail(fmt.Errorf("campaign: %w", err))
		return ""
	}
	return r.keepInput(filepath.Base(g.Dir), evidence.File{Name: g.Path, Data: text}, nil)
}

// keepInput saves an input in [shownDir], and returns the command that replays it. replay is the engine's command, which [Early].Replay overrides.
func (r *runner) keepInput(slug string, input evidence.File, replay func(path string) string) string {
	e := r.opts.Early
	sum, ext := sha256.Sum256(input.Data), filepath.Ext(input.Name)
	// The file is laid out as in a finding's folder, so that a replay finds it after a download.
	file, err := fileutil.Add(filepath.Join(cmp.Or(e.Dir, r.dir), shownDir, fmt.Sprintf("%s-%x", slug, sum[:4]), "repro"), ext, input.Data)
	switch {
	case err != nil:
		r.fail(fmt.Errorf("campaign: %w", err))
		return ""
	case e.Replay != nil:
		return e.Replay(evidence.Absolute(file), input.Data)
	}
	return replay(evidence.Absolute(file))
}
