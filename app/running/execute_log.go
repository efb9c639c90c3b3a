package running

import (
	"cmp"

	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// resultLog adds results to the run directory and to the report, one at a time.
type resultLog struct {
	run           *opened
	out           report.Printer
	announceFixes func(evidence.CaseEntry)
	// held has the failures that are kept out of a public log until the run ends. The reference may still fail in the same way, and the failure
	// would then be a vulnerability of a released build.
	held []*verdict.Result
	// err is the first error in writing the run directory.
	err error
}

func newResultLog(r *opened, out report.Printer) *resultLog {
	return &resultLog{run: r, out: out, announceFixes: r.fixAnnouncer(out)}
}

// finished receives the final result of a case, after any retries.
func (l *resultLog) finished(res *verdict.Result) {
	if l.run.Output.IsPublic() && l.run.suite.ReferenceKind().IsLive() && res.TargetFailed() {
		report.Held(l.out, res.Case, res.Mode)
		l.held = append(l.held, res)
		return
	}
	if entry := l.add(res); entry.Verdict == verdict.Fail && l.run.isLong() {
		report.Failed(l.out, l.run.dir.Alone(entry))
	}
}

// isLong reports whether the run goes on for a while after a typical case. Otherwise its end shows a failure soon enough.
func (r *opened) isLong() bool {
	return len(r.Cases) > suite.FewCases || r.episodes.Swarm.Searches() || r.episodes.Bus.Searches()
}

func (l *resultLog) add(res *verdict.Result) evidence.CaseEntry {
	l.run.suite.MarkPrivate(res)
	entry, err := l.run.dir.Add(res)
	if err != nil && l.err == nil {
		l.err = err
		l.out.Note(err.Error())
	}
	if l.run.Servers.Control && entry.Ruling == outcome.Fixed && entry.Verdict == verdict.OracleFault {
		entry.Ruling = "" // in a control both sides run the reference, so print "unclear", as the result does
	}
	l.out.Done(entry)
	l.announceFixes(entry)
	if res.Verdict == verdict.Pass {
		res.Sides = nil // nothing shows the traffic and logs of a case that passed, and they would fill the heap
		for i := range res.Steps {
			res.Steps[i].Score = nil // the entry has their sum
		}
	}
	return entry
}

// finish adds the results that were held back from a public log, and then others, which belong to no case, such as a fuzzer's findings. It returns
// the first error in writing any result.
func (l *resultLog) finish(others []swarm.Part) error {
	for _, res := range l.held {
		l.add(res)
	}
	for _, p := range others {
		_, err := l.run.dir.AddBug(p.Result, p.Files, p.Input, p.Page)
		l.err = cmp.Or(l.err, err)
	}
	return l.err
}
