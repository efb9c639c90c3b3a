package triage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/crash"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// Watch returns a driver that notes every crash and sanitizer report of its servers, whoever started them and whatever became of that
// run. [Triage.Close] files those of the target. A driver of servers that slotdiff does not own is returned as it is, and so is nil.
func Watch(d oracle.Driver) oracle.Driver {
	if _, limited := d.(oracle.Limited); limited || d == nil {
		return d
	}
	return &watched{Driver: d, running: map[oracle.Node]bool{}, failures: map[failure.Signature]sighting{}}
}

type watched struct {
	oracle.Driver

	mu       sync.Mutex
	running  map[oracle.Node]bool
	failures map[failure.Signature]sighting // the first of each
}

// sighting is a crash or a sanitizer report, with the server's log.
type sighting struct {
	cause.Cause
	log string
	// report is the key of the report that names it, or empty. Crashes without one cannot be told apart.
	report    string
	signature failure.Signature
}

func (w *watched) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n, err := w.Driver.Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running[n] = true
	done := n.Done()
	go func() {
		<-done
		w.inspect(n)
		if s, ok := n.(crash.Sanitized); ok && w.Identity().FindsLeaks { // it may be restarted, and its last process has the leaks
			<-s.Gone()
			w.inspect(n)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.running, n)
	}()
	return n, nil
}

// inspect notes the failures of a node.
func (w *watched) inspect(n oracle.Node) {
	log := n.Log()
	var found []sighting
	if exit, ok := errors.AsType[*oracle.ExitError](n.Err()); ok && exit.Crashed {
		core := cmp.Or(exit.Cause, cause.Fold(exit.Status))
		found = append(found, sighting{cause.Cause{Kind: TargetCrash, Core: core, Title: "target: crash: " + core}, log, exit.Cause, failure.Exit(exit)})
	} else {
		for _, r := range crash.Logged(log) {
			ca := cause.Cause{Kind: Invariant, Core: logged + r.Key(), Title: "target: " + logged + r.Key()}
			found = append(found, sighting{ca, log, r.Key(), failure.Logged(r.Key())})
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range found {
		if _, seen := w.failures[f.signature]; !seen {
			w.failures[f.signature] = f
		}
	}
}

// all returns the failures so far, including those of servers that are still running. It stops those of a sanitizer build.
func (w *watched) all() []sighting {
	w.mu.Lock()
	running := slices.Collect(maps.Keys(w.running))
	w.mu.Unlock()
	for _, n := range running {
		if w.Identity().FindsLeaks {
			_ = n.Stop() // the driver's Close reports what is left
		}
		w.inspect(n)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.SortedFunc(maps.Values(w.failures), func(a, b sighting) int { return cmp.Compare(a.signature, b.signature) })
}

// HasFailed reports whether a server that a driver from [Watch] started has ended with a failure.
func HasFailed(d oracle.Driver, want failure.Signature) bool {
	w, ok := d.(*watched)
	if !ok {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failures[want].report != ""
}

// Paced implements [oracle.Paced].
func (w *watched) Paced() bool {
	p, ok := w.Driver.(oracle.Paced)
	return ok && p.Paced()
}

// LeftOut implements [oracle.Configurable].
func (w *watched) LeftOut() []string {
	if c, ok := w.Driver.(oracle.Configurable); ok {
		return c.LeftOut()
	}
	return nil
}

// TakesConf implements [oracle.Configurable].
func (w *watched) TakesConf() bool {
	c, ok := w.Driver.(oracle.Configurable)
	return !ok || c.TakesConf()
}

// logged begins the core of a report that a server has survived.
const logged = "logged "

// Close files the crashes, hangs and reports of the target that no finding shows: those of servers between episodes, and those that came
// up while something else was confirmed or reduced. No call of Add may be running.
func (t *Triage) Close() error {
	var errs []error
	for _, f := range slices.Clone(t.incidents) {
		if t.showsNew(f.cause.Kind) {
			continue
		}
		if t.asksReference(f) {
			t.StopReducing()
			t.reduce(t.running, f)
		}
		_, err := t.save(f)
		errs = append(errs, err)
	}
	if reference, ok := t.opts.Oracle.(*watched); ok {
		reference.all() // its running servers may have logged a report
	}
	w, ok := t.opts.Target.(*watched)
	if !ok {
		return errors.Join(errs...)
	}
	for _, f := range w.all() {
		if _, explained := t.explained.Load(f.signature); explained || t.shows(f.Kind, f.report) {
			continue
		}
		g := Ruled(judge.Tally{}, judge.Fatal)     // it was seen, and cannot be run again
		if HasFailed(t.opts.Oracle, f.signature) { // there is no input to ask with
			g.Rule(outcome.InheritedUnsafe)
		}
		t.withoutReplay(&g, false)
		_, err := t.saveSubject(Candidate{Episode: noEpisode}, f.Cause, &Investigation{
			Group: g, Result: &verdict.Result{Scenario: contract.NoScenario, Reason: contract.ReasonGeneral, Mode: mode, Started: time.Now()},
			Files: []evidence.File{{Name: "target.log", Data: []byte(f.log)}}, Replay: func(string) string { return "" },
		})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// noEpisode is the episode of a failure that no episode has reported.
const noEpisode = -1

// shows reports whether a confirmed finding of a kind names a crash report. Any such finding does if report is empty. If only what is new
// counts, a second finding without a replay would add nothing to an unconfirmed one.
func (t *Triage) shows(kind Kind, report string) bool {
	return slices.ContainsFunc(t.Groups(), func(g *Group) bool {
		return g.Kind == kind && (g.Reproducible() || t.opts.OnlyNew && report != "") && strings.Contains(g.Cause, report)
	})
}

// showsNew reports whether there is a confirmed finding of a kind that is not inherited.
func (t *Triage) showsNew(kind Kind) bool {
	return slices.ContainsFunc(t.Groups(), func(g *Group) bool { return g.Kind == kind && g.Reproducible() && !g.Ruling.IsInherited() })
}
