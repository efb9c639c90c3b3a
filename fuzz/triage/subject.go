package triage

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Subject is a possible finding that has no input to run again, such as a series of measurements. It is grouped and saved like any other.
type Subject interface {
	// Cause names what has gone wrong.
	Cause() cause.Cause
	// Investigate reruns the subject at least the given number of times. It stops reducing when the context reducing ends, and returns what it has so
	// far when ctx ends.
	Investigate(ctx, reducing context.Context, times int) (*Investigation, error)
}

// Investigation is the result of [Subject.Investigate].
type Investigation struct {
	// Finding must have the counts from [Ruled], the ruling from [Finding.Rule], and the fields Steps, Reduction and Bug. Triage fills in the rest.
	Finding Finding
	// Result is the entry for the campaign's log.
	Result *verdict.Result
	// Files go into the finding's directory. The first is the one to replay.
	Files []evidence.File
	// Replay returns the command that replays the first of Files, given the path at which that file was saved.
	Replay func(path string) string
	// Bug describes the subject for the collection of bugs, with its id if it has been filed. If Bug is nil, triage makes one from Files.
	Bug *tracker.Bug
}

// ResultOf returns the result to log for a subject. input is the digest of its input.
func ResultOf(s Subject, input [sha256.Size]byte, began time.Time) *verdict.Result {
	return resultOf(s.Cause(), input, began)
}

func resultOf(c cause.Cause, input [sha256.Size]byte, began time.Time) *verdict.Result {
	return &verdict.Result{
		Scenario: contract.NoScenario, Reason: contract.ReasonGeneral, Mode: mode, Started: began, Duration: time.Since(began),
		InputDigest: fmt.Sprintf("%x", input), OutputDigest: fmt.Sprintf("%x", sha256.Sum256([]byte(c.Key()))),
	}
}

// Conclude is [judge.Conclude] for the packages of the engines, which may not import the judge.
func Conclude(res *verdict.Result, p outcome.Policy) { judge.Conclude(res, p) }

// addSubject has a [Subject] rerun itself, and files the result.
func (t *Triage) addSubject(ctx context.Context, c Candidate) (*Finding, error) {
	reducing, stop := until(ctx, t.reducing)
	defer stop()
	defer time.AfterFunc(t.reduceOptions().Budget, stop).Stop()
	found, err := c.Subject.Investigate(ctx, reducing, t.opts.Times)
	if err != nil {
		return nil, err
	}
	return t.saveSubject(c, c.Subject.Cause(), found)
}

// saveSubject adds an investigation to the finding of its cause, which it creates if necessary.
func (t *Triage) saveSubject(c Candidate, ca cause.Cause, found *Investigation) (*Finding, error) {
	g := &found.Finding
	ca = g.identify(ca, c, found.Result)
	t.excuseBug(g)
	t.rejudge(g)
	if found.Bug == nil {
		found.Bug = t.plainBug(ca, found)
	}
	found.Files = append(found.Files, t.track(g, found.Bug)...)
	return t.publishOrShorten(ca, found)
}

// publishOrShorten publishes an investigation whose finding is filled in. If that finding exists already, it gets the new files only if their input is
// much shorter.
func (t *Triage) publishOrShorten(ca cause.Cause, found *Investigation) (*Finding, error) {
	found.Result.Seed = found.Finding.Seed
	g, old, err := t.publish(found.Finding, ca, found.Result, func(g *Finding) ([]evidence.File, error) {
		g.Path = filepath.Join(g.Dir, found.Files[0].Name)
		g.Replay, g.Seal = found.Replay(evidence.Absolute(g.Path)), t.opts.Seal
		return found.Files, nil
	})
	if old {
		err = t.shorten(g, found)
	}
	return g, err
}

// shorten gives a finding the files of a later investigation whose input has at most half as many steps, and fails as reliably.
func (t *Triage) shorten(g *Finding, found *Investigation) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	later := &found.Finding
	// The log has printed the finding's replay command already, so the new files must include the file that this command names.
	hasFile := slices.ContainsFunc(found.Files, func(f evidence.File) bool { return f.Name == filepath.Base(g.Path) })
	lessReliable := later.Confirmed == 0 || later.Confirmed*g.Times < g.Confirmed*later.Times
	noImprovement := 2*later.Steps > g.Steps || lessReliable
	if g.Dir == "" || !hasFile || noImprovement {
		return nil
	}
	g.Steps, g.Reduction, g.Confirmed, g.Times = later.Steps, later.Reduction, later.Confirmed, later.Times
	g.Kind, g.Cause, g.Title, g.Signature, g.Page = later.Kind, later.Cause, later.Title, later.Signature, later.Page
	g.ReferenceFailed = g.ReferenceFailed || later.ReferenceFailed
	return t.writeFolder(g, found.Files)
}
