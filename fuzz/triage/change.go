package triage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file turns an episode in which two builds answer differently into one [Finding] for each change in behavior. Changes that are filed or accepted
// are set aside (change_known.go). Any other difference is confirmed (change_confirm.go), reduced (change_reduce.go) and filed. A difference that
// looks like noise may be reduced too (change_noise.go).
//
// Invariant: every limit is a count and not a time, so the same episodes in the same order give the same groups.

const (
	// maxChanges is how many changes are filed before the builds count as too different to examine further. Accepted changes do not count.
	maxChanges = 6
	// maxReductions limits the reductions, including those that find an accepted change or no change.
	maxReductions = 30
	// maxRepeats bounds how often an episode is repeated without the steps of its known changes. Each repetition may uncover more such changes.
	maxRepeats = 4
)

// changeJob is the work on one mismatch: an episode in which the answers of two builds differ.
type changeJob struct {
	*Triage
	*answers.Mismatch
	origin Candidate
	// last is the finding that was filed last, and err the first error of the harness.
	last *Finding
	err  error
	// errMu guards err during the concurrent runs of a trial.
	errMu sync.Mutex
}

func (j *changeJob) fail(ctx context.Context, err error) {
	j.errMu.Lock()
	defer j.errMu.Unlock()
	if ctx.Err() == nil {
		j.err = cmp.Or(j.err, err)
	}
}

func (t *Triage) addMismatch(ctx context.Context, c Candidate) (*Finding, error) {
	t.changes.mu.Lock()
	defer t.changes.mu.Unlock()
	if t.changes.filed == nil {
		t.changes.filed, t.changes.triggers = map[string]*Finding{}, map[causekey.Key][]string{}
	}
	j := &changeJob{Triage: t, Mismatch: c.Mismatch, origin: c}
	j.examine(ctx)
	return j.last, j.err
}

// Unexamined counts the episodes whose differences were passed over, because the builds are too far apart.
func (t *Triage) Unexamined() int { return int(t.changes.unexamined.Load()) }

// examine loops until each difference is classified as a known change, an effect of one, or noise.
func (j *changeJob) examine(ctx context.Context) {
	if ctx.Err() != nil { // a stopped gate has seconds to end, and may have dozens of episodes waiting
		j.Facts.Add(outcome.Stopped, 1)
		return
	}
	in := j.Input
	found, _ := in.Pair().Compare()
	for repeats := 0; len(found) > 0 && j.err == nil; {
		s := j.classify(in, found)
		j.Facts.Merge(s.known)
		switch hasKnownCause := len(s.steps)+len(s.features) > 0; {
		case s.open == nil:
			return
		case ctx.Err() != nil:
			j.Facts.Add(outcome.Stopped, len(s.open))
			return
		case j.changes.failing >= maxChanges || j.changes.reductions >= maxReductions:
			j.countUnexamined(len(s.open))
			return
		case hasKnownCause && repeats == maxRepeats:
			j.Facts.Add(outcome.AfterExcuse, len(s.open))
			return
		case hasKnownCause:
			var err error
			in, err = in.Without(ctx, s.steps, s.features)
			j.fail(ctx, err)
			found, _ = in.Pair().Compare()
			j.Facts.Add(outcome.AfterExcuse, max(0, len(s.open)-len(found)))
			repeats++
		default:
			found = j.fileFirst(ctx, in, s.open)
		}
	}
}

// countUnexamined counts differences that were not examined because a limit was reached. Unless a change already fails the run, they count as
// unconfirmed, so that the run cannot pass.
func (j *changeJob) countUnexamined(differences int) {
	o := outcome.AfterFailure
	if j.changes.failing == 0 {
		o = outcome.Unconfirmed
	}
	j.Facts.Add(o, differences)
	j.changes.unexamined.Add(1)
}

// fileFirst finds the change that causes the first confirmed difference, and files it. It returns the differences that remain to be classified.
// Differences that look like noise come last, because they may be effects of that change.
func (j *changeJob) fileFirst(ctx context.Context, in answers.Input, open []answers.Difference) (left []answers.Difference) {
	began := time.Now()
	all, unstable := j.confirm(ctx, in, open, episodeSeeds, func(race judge.Ruling) bool {
		return race != judge.Rare || j.changes.vainTrials < maxVainTrials
	})
	if ctx.Err() != nil {
		return open
	}
	j.Facts.Add(outcome.Transient, len(open)-len(all)-len(unstable))
	if all == nil {
		return j.fileLeaning(ctx, in, unstable, began)
	}
	for _, d := range all {
		left = append(left, d.Difference)
	}
	left = append(left, unstable...)
	j.changes.reductions++
	defer PauseSearch(ctx)()
	c := change{input: in, sought: all[0]}
	var shown followUp
	holds := j.holdsUnreduced(ctx, &c)
	if holds {
		shown = j.previewChange(&c)
	}
	c, ok := j.reduceToOrigin(ctx, c)
	if ok = ok || holds; !ok && ctx.Err() == nil {
		j.Facts.Add(outcome.Transient, 1)
		return left[1:]
	}
	c.outOfTime, c.shown = !ok, shown
	j.fileOrigin(&c, all[0], in.Steps(), began)
	return j.afterFiling(in, left)
}

// fileOrigin files c, a change that was found by reducing the difference effect. It reports whether the change is new; a known one is only counted.
func (j *changeJob) fileOrigin(c *change, effect confirmed, originalSteps int, began time.Time) (isNew bool) {
	origin := j.identify(c.input, c.sought.Difference)
	j.changes.noteEffects(origin, append(slices.Clip(c.all), effect))
	if o := j.known(origin); o != "" {
		j.Facts.Add(o, 1)
		c.shown.send(nil)
		return false
	}
	j.fileChange(c, origin, originalSteps, began)
	c.shown.send(j.copy(j.last))
	return true
}

// afterFiling returns the differences that remain to be classified once the origin of the first one is known.
func (j *changeJob) afterFiling(in answers.Input, left []answers.Difference) []answers.Difference {
	if s := j.classify(in, left[:1]); s.open != nil && len(s.features) == 0 { // the change has no steps that could be left out
		return slices.DeleteFunc(left, func(d answers.Difference) bool { return d.Symptom == s.open[0].Symptom })
	}
	return left
}

// partsOfChange returns origin, the difference that names a change, and the other new differences of the same kind in the same answer.
func (j *changeJob) partsOfChange(c *change, origin answers.Difference) []answers.Difference {
	parts := []answers.Difference{origin}
	for _, d := range c.all {
		isOtherPart := d.Place == origin.Place && d.Kind == origin.Kind && d.Symptom != c.sought.Symptom
		if part := j.identify(c.input, d.Difference); isOtherPart && j.known(part) == "" {
			parts = append(parts, part)
		}
	}
	return parts
}

func (j *changeJob) fileChange(c *change, origin answers.Difference, originalSteps int, began time.Time) {
	g := Finding{Confirmed: judge.Seeds, Times: judge.Seeds}
	files, page := c.input.Describe(origin, c.sought.rate())
	if race := c.sought.race; race != nil {
		g = Ruled(race.Tally, judge.Difference)
		files = append(files, evidence.File{Name: outcome.TrialsFile, Data: race.Saved().Text(evidence.OmitsShipped())})
	}
	if c.outOfTime { // it held under one set of seeds: too suspicious to pass, but not proven
		g.Flaky, g.OutOfTime = true, true
	}
	g.Steps, g.General, g.Previewed = c.input.Steps(), cause.Stable(origin.Symptom.String()), c.shown != nil
	if c.tries > 0 {
		g.Reduction = fmt.Sprintf("from %d steps to %d in %d tries", originalSteps, g.Steps, c.tries)
	}
	var keys, titles []string
	for _, part := range j.partsOfChange(c, origin) {
		keys, titles = append(keys, part.Entries()...), append(titles, part.Title())
		if j.opts.Baseline != nil && !c.outOfTime {
			g.Known = j.opts.Baseline.AddChange(part.Entries(), part.Title())
		}
	}
	named := causeOfChange(origin, strings.Join(titles, "; "))
	page.Title = named.Title
	g.Page = *page
	// The finding is published directly. The baseline has been applied above, and a directory of bugs could not replay a change without the other build.
	found := &Investigation{Finding: g, Result: resultOf(named, sha256.Sum256(files[0].Data), began), Files: files, Replay: j.Replay}
	filed, err := j.publishOrShorten(found.Finding.identify(named, j.origin, found.Result), found)
	j.last, j.err = filed, cmp.Or(j.err, err)
	for _, key := range keys {
		j.changes.filed[key] = filed
	}
	if g.Known == "" {
		j.changes.failing++
	}
}

// causeOfChange returns the cause of the change that the difference d names.
func causeOfChange(d answers.Difference, title string) cause.Cause {
	const mostTitle = 400
	core := strings.TrimPrefix(keyOf(d), string(causekey.Divergence)+" ")
	return cause.Cause{Kind: causekey.Divergence, Core: core, Title: safetext.Ellipsis(title, mostTitle)}
}
