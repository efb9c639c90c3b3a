package swarm

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/show"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
)

// comparison is a trace with its run on each build. It is an [answers.Input].
type comparison struct {
	engine            *Engine
	trace             *trace.Trace
	reference, target *drive.Result
	// uncut is the reference's run without short reads and writes. It may be nil.
	uncut *answers.Transcript
	// unlimited is set if reruns have no limit on the memory of clients.
	unlimited bool
}

func (c *comparison) Pair() answers.Pair {
	return answers.Pair{
		Reference: &c.reference.Transcript, Target: &c.target.Transcript, Uncut: c.uncut,
		Added: c.engine.gains.Names, Request: c.request,
	}
}

func (c *comparison) request(step int) []string {
	if step < 1 || step > len(c.trace.Steps) {
		return nil
	}
	return c.trace.Steps[step-1].Args
}

func (c *comparison) Steps() int { return len(c.trace.Steps) }

func (c *comparison) Rerun(ctx context.Context, side answers.Side, reseed, until int) (*answers.Transcript, error) {
	build := c.engine.target
	if side == answers.Reference {
		build = c.engine.reference
	}
	res, err := c.engine.run(ctx, build, c.reseeded(reseed), drive.Options{Transcribe: true, Until: until})
	return &res.Transcript, err
}

func (c *comparison) Has(feature string) bool { return c.engine.traits.features(c.trace)[feature] }

func (c *comparison) Without(ctx context.Context, steps []int, features []string) (answers.Input, error) {
	t := keeping(c.trace, func(i int) bool { return !slices.Contains(steps, i+1) })
	return c.engine.runBoth(ctx, c.engine.traits.without(t, features...))
}

// A reduction is bounded by counts, so that its result does not depend on the machine. Its candidates may have mostSteps in all, and the start of a
// cluster costs about as much as stepsPerTry. Most reductions need a third of mostSteps.
const mostSteps, stepsPerTry = 60000, 200

func (c *comparison) Shrink(ctx context.Context, sought answers.Difference, keeps func(answers.Input, answers.Difference) bool) (
	stages []answers.Input, tries int, err error,
) {
	reducing, stop := context.WithCancel(ctx)
	defer stop()
	byRun, spent := map[*drive.Result]*comparison{c.target: c}, 0
	try := func(t *trace.Trace, _ drive.Options) sighting {
		tries++
		if spent += stepsPerTry + len(t.Steps); spent >= mostSteps {
			stop()
		}
		candidate, failed := c.engine.runBoth(ctx, t)
		err = cmp.Or(err, failed)
		found, _ := candidate.Pair().Compare()
		at := slices.IndexFunc(found, func(d answers.Difference) bool { return d.Symptom == sought.Symptom })
		if at < 0 || !keeps(candidate, found[at]) {
			return sighting{Result: candidate.target}
		}
		byRun[candidate.target] = candidate
		return sighting{candidate.target, violationOf(found[at])}
	}
	runs, _ := c.engine.reduce(reducing, sighting{c.target, violationOf(sought)}, subject.Proof{}, try)
	for _, run := range runs {
		stages = append(stages, byRun[run.Result])
	}
	return stages, tries, err
}

// violationOf names the client, the key and the step around which a reduction looks first.
func violationOf(d answers.Difference) *record.Violation {
	return &record.Violation{Check: record.Answers, Cause: d.Symptom.String(), Detail: fmt.Sprintf("%s %q", d.Place.Actor, d.Place.Key), Step: d.Place.Step}
}

// Trigger leaves out the commands on keys, which mostly create the data. If no reply shows the difference, the list begins with the last step of any
// kind. Otherwise it begins with the first condition, which is usually a directive or a mode. For a reply that leads, the step during which it has
// arrived goes before all these, because the later steps only show its effects.
func (c *comparison) Trigger(d answers.Difference) (features []string) {
	ts, last, waking := c.engine.traits, "", ""
	for i := range c.trace.Steps {
		s := &c.trace.Steps[i]
		own := ts.featuresOf(s)
		if showsIt := d.Kind == answers.Reply && i+1 == d.Place.Step; own == nil || showsIt {
			continue
		}
		last = own[0]
		if cl := ts.classOfPlainest(s); cl != nil {
			last = cmp.Or(cl.feature, last)
		}
		if d.Leads && i < d.Since {
			waking = last
		}
		if !ts.isKeyed(s) {
			features = withFeature(features, last)
		}
	}
	if d.Kind != answers.Reply && last != "" {
		features = append([]string{last}, features...)
	}
	if waking != "" {
		features = append([]string{waking}, features...)
	}
	return append(features, setupFeatures(&c.trace.Setup)...)
}

func (c *comparison) Describe(d answers.Difference, rate string) ([]evidence.File, *bugpage.Page) {
	want, got := d.Values()
	page := show.Page(c.target, violationOf(d), c.engine.opts.Target)
	page.Expected, page.Actual, page.Rate = d.About+": "+want, d.About+": "+got, rate
	head := fmt.Sprintf("%s%s\n# reference: %s\n# target:    %s\n# %s\n", trace.ChangedMark, d.About, want, got, rate)
	return []evidence.File{{Name: TraceFile, Data: append([]byte(head), c.trace.Text()...)}}, page
}
