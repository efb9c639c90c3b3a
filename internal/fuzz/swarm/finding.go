package swarm

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// finding is a violation that has been investigated. It is a [triage.Subject].
type finding struct {
	*Engine
	proof
	original *trace.Trace
	began    time.Time
	// reduced is set if the trace has only what matters, and reduction says how it got smaller.
	reduced   bool
	reduction string
	// trigger is nil unless it is reduced.
	trigger *trigger
	// asCase is the text of a case that shows the same, or nil.
	asCase []byte
}

// Cause implements [triage.Subject].
func (f *finding) Cause() cause.Cause {
	v := f.Violation
	detail, _, _ := strings.Cut(v.Detail, "\n")
	c := cause.Cause{Kind: cause.Invariant, Core: "swarm " + string(v.Check) + ": " + v.Cause, Title: v.Cause + ": " + detail}
	switch v.Check {
	case drive.Crash:
		c.Kind, c.Core = cause.TargetCrash, v.Cause
	case drive.Hang:
		c.Kind, c.Core = cause.TargetHang, v.Cause
	case drive.Logged:
		c.Core = "logged " + v.Cause
	}
	if v.OfReference { // the target's part is only what it has sent to that node
		c.Kind, c.Core, c.Title = cause.Invariant, "swarm mixed: "+inMixed+v.Cause, inMixed+c.Title
	}
	if f.reduced && !v.Located {
		c.Trigger = strings.Join(slices.Sorted(slices.Values(f.triggers.triggerOf(f.Trace, "").own)), ", ")
	}
	return c
}

const inMixed = "a node of the reference fails in a cluster with the target: "

// Judged marks a subject on which the judge has ruled, so that triage files each one under its own ruling.
func (*finding) Judged() {}

// Investigate implements [triage.Subject].
func (f *finding) Investigate(context.Context, context.Context, int) (*triage.Investigation, error) {
	g := triage.Ruled(f.Tally, classOf(f.Violation))
	if g.Rule(f.Outcome()); f.Ruling == judge.Inherited {
		g.OutOfTime = false
	}
	g.Signature, g.ReferenceFailed = f.Signature(), f.referenceFailed
	g.Steps, g.Reduction = len(f.Trace.Steps), f.reduction
	return &triage.Investigation{Group: g, Result: triage.ResultOf(f, sha256.Sum256(f.Trace.Text()), f.began), Files: f.files(), Replay: f.Replay}, nil
}

// TraceFile is the name of a finding's trace.
const TraceFile = "repro" + trace.Ext

// triggerMark begins the comment of a reduced trace that has its signature.
const triggerMark = "# reduced for: "

// traceText returns the trace under comments that say how it fails.
func (f *finding) traceText() []byte {
	head := "# " + strings.ReplaceAll(strings.TrimSpace(f.Violation.Error()), "\n", "\n# ") + "\n# " + f.rate() + "\n"
	if f.reduced {
		head += triggerMark + string(f.Signature()) + "\n"
	}
	return append([]byte(head), f.Trace.Text()...)
}

func (f *finding) files() (files []evidence.File) {
	if f.asCase != nil {
		files = append(files, evidence.File{Name: "repro" + scenario.Ext, Data: f.asCase})
	}
	files = append(files,
		evidence.File{Name: TraceFile, Data: f.traceText()},
		evidence.File{Name: "original" + trace.Ext, Data: f.original.Text()})
	if samples := f.trials.Text(evidence.OmitsShipped()); samples != nil {
		files = append(files, evidence.File{Name: outcome.TrialsFile, Data: samples})
	}
	for role, log := range f.Logs {
		files = append(files, evidence.File{Name: "target-" + string(role) + ".log", Data: []byte(log)})
	}
	return files
}

func (f *finding) rate() string {
	if f.Rates != "" {
		return "seen " + f.Rates
	} else if f.Runs == 0 && f.Ruling == judge.Inherited {
		return "seen once on each side"
	}
	return fmt.Sprintf("reproduced in %d of %d runs", f.Hits, f.Runs)
}

// Recall learns the triggers of the findings in a campaign's directory. A file that cannot be read teaches nothing.
func (e *Engine) Recall(dir string) {
	folders, _ := os.ReadDir(filepath.Join(dir, "findings"))
	for _, folder := range folders {
		text, _ := os.ReadFile(filepath.Join(dir, "findings", folder.Name(), TraceFile))
		_, rest, reduced := strings.Cut(string(text), "\n"+triggerMark)
		signature, _, _ := strings.Cut(rest, "\n")
		if t, err := trace.Parse(TraceFile, string(text)); reduced && err == nil {
			e.triggers.learn(e.triggers.triggerOf(t, failure.Signature(signature)))
		}
	}
}
