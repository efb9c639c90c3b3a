package campaign

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// episode is an episode that has begun but is not in the totals yet.
type episode struct {
	stats    Stats
	complete bool // it has run to its end
	cutOff   bool // the campaign ended first; a resumed one repeats it
	failed   bool // a server has failed in it
	unjudged bool // a candidate was dropped for a shortage; a resumed campaign repeats it
	left     int  // candidates that are not filed yet
}

// corpusLag is how many episodes of a shard lie between the one that adds a case to the corpus and the first that is given it. A fixed
// distance makes what an episode sends independent of which one happens to end first. It also bounds how many overlap.
const corpusLag = 16

// runEpisodes runs episodes until the search ends or enough have run. Their candidates may still be pending when it returns.
func (r *runner) runEpisodes(p phases) {
	defer r.watchCodec()()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, shard, first := p.search, r.state.Shard, r.state.Next
	left := r.opts.Execs - min(r.opts.Execs, r.state.Totals.Episodes)
	for i := first; r.opts.Execs == 0 || left > 0; i, left = shard.after(i+1), left-1 {
		r.source.AwaitRoom(ctx)
		if ctx.Err() != nil || p.confirming.Err() != nil {
			return
		}
		seed := r.seedOf(i)
		report := func(c triage.Candidate) { r.report(p, i, c) }
		eng, overlaps := r.eng.(Overlapping)
		if !overlaps {
			r.begin(i)
			end := r.source.BeginEpisode()
			running.Add(1)
			r.triaging.Go(func() {
				defer end()
				stats, found, err := r.episode(ctx, seed)
				running.Done()
				r.keepTimeline(&stats)
				r.finish(ctx, i, stats, found, err, report)
			})
			continue
		}
		kept, ok := r.keptFor(ctx, i)
		if !ok {
			return
		}
		r.begin(i)
		ep := Episode{Seed: seed, CampaignSeed: r.state.Seed, Index: i, Kept: kept, Report: report}
		searching, end := effort.Begin(r.effort.Search(ctx))
		if r.opts.Serial {
			stats, found, err := collect(searching, eng, ep)
			end()
			r.finish(ctx, i, stats, found, err, report)
			continue
		}
		ep.notify = r.progress.seen
		wait := beginEpisode(searching, eng, ep)
		running.Go(func() {
			stats, err := wait()
			end()
			r.finish(ctx, i, stats, nil, err, report)
		})
	}
}

// watchCodec files each fault of the codec as soon as it occurs, until stop is called.
func (r *runner) watchCodec() (stop func()) {
	faults, stopWatching := guard.Watch()
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer ownbug.Recover()
		for open := true; open; _, open = <-faults { // the first round files those of the set-up
			if err := triage.FileCodecFaults(r.tri); err != nil {
				r.fail(err)
			}
		}
	})
	return func() {
		stopWatching()
		watcher.Wait()
	}
}

// episode is [Engine.Episode]. A panic in it stops the campaign, which then takes the episode as cut off.
func (r *runner) episode(ctx context.Context, seed uint64) (stats Stats, found []triage.Candidate, err error) {
	err = context.Canceled //nolint:wastedassign // a recovered panic returns it
	defer ownbug.Recover()
	ctx, end := effort.Begin(r.effort.Search(ctx))
	defer end()
	return r.eng.Episode(ctx, seed)
}

// beginEpisode is the same for [Overlapping.Begin].
func beginEpisode(ctx context.Context, eng Overlapping, ep Episode) (wait func() (Stats, error)) {
	wait = func() (Stats, error) { return Stats{}, context.Canceled } //nolint:wastedassign // a recovered panic returns it
	defer ownbug.Recover()
	return eng.Begin(ctx, ep)
}

// seedOf returns the seed of the episode with an index.
func (r *runner) seedOf(i uint64) uint64 {
	seed := EpisodeSeed(r.state.Seed, i)
	switch eng := r.eng.(type) {
	case Counting:
		return r.state.Seed + i
	case Rotating:
		n := eng.Period()
		return seed - seed%n + (r.state.Seed%n+i)%n
	}
	return seed
}

// Collect runs one episode to its end and returns its candidates, as [Engine.Episode] does.
func Collect(ctx context.Context, eng Overlapping, seed uint64, kept []*scenario.Case) (Stats, []triage.Candidate, error) {
	return collect(ctx, eng, Episode{Seed: seed, Kept: kept})
}

func collect(ctx context.Context, eng Overlapping, ep Episode) (Stats, []triage.Candidate, error) {
	var mu sync.Mutex
	var found []triage.Candidate
	ep.Report = func(c triage.Candidate) {
		mu.Lock()
		defer mu.Unlock()
		found = append(found, c)
	}
	stats, err := eng.Begin(ctx, ep)()
	return stats, found, err
}

// keptFor waits until the episodes that episode i may build on have ended, and returns the cases that they kept. ok is false if ctx ended
// first.
func (r *runner) keptFor(ctx context.Context, i uint64) (cases []*scenario.Case, ok bool) {
	lag := corpusLag * max(1, r.state.Shard.Count)
	for {
		r.mu.Lock()
		if r.harvested+lag > i {
			break
		}
		r.mu.Unlock()
		select {
		case <-r.progressed:
		case <-ctx.Done():
			return nil, false
		}
	}
	defer r.mu.Unlock()
	for _, k := range r.state.Kept {
		if c := r.corpus[k.Name]; c != nil && k.Episode+lag <= i {
			cases = append(cases, c)
		}
	}
	return cases, true
}

func (r *runner) begin(i uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending[i] = &episode{}
}

// report submits a candidate of episode i to triage. After a shortage, such as a full disk, it drops the candidate, which the machine may have caused.
func (r *runner) report(p phases, i uint64, c triage.Candidate) {
	r.mu.Lock()
	if resources.Short(p.confirming) != nil {
		r.pending[i].unjudged = true
		r.mu.Unlock()
		return
	}
	c.Seed, c.Episode = r.state.Seed, int(i)
	r.queued++
	r.pending[i].left++
	r.pending[i].failed = r.pending[i].failed || isFailure(c)
	r.mu.Unlock()
	r.source.Submit(p.confirming, p.allSearches, c, func(known bool, err error) {
		if err != nil {
			r.fail(err)
		}
		r.filed(c, known)
	})
}

func isFailure(c triage.Candidate) bool { return c.Kind != causekey.Divergence }

// finish records the result of an episode. One that failed or was cut off does not advance the sequence, but its statistics and findings
// are reported.
func (r *runner) finish(ctx context.Context, i uint64, stats Stats, found []triage.Candidate, err error, report func(triage.Candidate)) {
	if err != nil && ctx.Err() == nil {
		r.fail(fmt.Errorf("%s: episode %d: %w", r.eng.Name(), i, err))
	} else if err == nil && stats.Abandoned == 0 {
		r.complete()
	}
	r.mu.Lock()
	ep := r.pending[i]
	ep.stats, ep.complete, ep.cutOff = stats, err == nil, err != nil
	ep.failed = ep.failed || slices.ContainsFunc(found, isFailure)
	ep.left++ // until every candidate is reported
	r.harvest()
	r.mu.Unlock()
	slices.SortStableFunc(found, func(a, b triage.Candidate) int { return cmp.Compare(a.Severity(), b.Severity()) })
	for _, c := range found {
		report(c)
	}
	r.mu.Lock()
	ep.left--
	r.count()
	r.mu.Unlock()
	r.saveState(false)
}

// filed notes that a candidate is done. The hit of a known bug has no group, so its episode counts it.
func (r *runner) filed(c triage.Candidate, known bool) {
	if c.Mismatch != nil {
		r.keepDropped(answers.DroppedOf(c.Mismatch.Dropped))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.queued--
	ep := r.pending[uint64(c.Episode)]
	if c.Mismatch != nil {
		ep.stats.Facts.Merge(c.Mismatch.Facts)
	} else if known {
		ep.stats.Ruled.Add(outcome.Duplicate, 1)
	}
	ep.left--
	r.count()
}

// keepDropped saves the traces of differences that were ruled to be noise.
func (r *runner) keepDropped(traces answers.DroppedTraces) {
	r.mu.Lock()
	err := traces.AddTo(r.dir)
	r.mu.Unlock()
	if err != nil {
		r.fail(fmt.Errorf("campaign: %w", err))
	}
}

// count adds the episodes that are done to the totals, in order. r.mu is held.
func (r *runner) count() {
	for {
		i := r.state.Next
		ep := r.pending[i]
		done := ep != nil && ep.complete && !ep.unjudged && ep.left <= 0
		if !done || !r.tri.Settled(int(i)) {
			return
		}
		delete(r.pending, i)
		r.state.Next = r.state.Shard.after(i + 1)
		r.state.Totals.add(&ep.stats)
		if ep.stats.Digest != [sha256.Size]byte{} {
			sum := sha256.Sum256(append([]byte(r.state.Stream), ep.stats.Digest[:]...))
			r.state.Stream = hex.EncodeToString(sum[:])
		}
	}
}

// harvest adds the cases of the episodes that have ended to the corpus, in order. Unlike count it does not wait for their candidates,
// because later episodes wait for it and a reduction can take minutes. r.mu is held.
func (r *runner) harvest() {
	for ep := r.pending[r.harvested]; ep != nil && ep.complete; ep = r.pending[r.harvested] {
		if err := r.keep(r.harvested, &ep.stats); err != nil && r.failed == nil {
			r.failed = err
			r.stop()
		}
		for _, token := range ep.stats.Tokens {
			r.seen[token] = true
		}
		ep.stats.Case, ep.stats.Offers = nil, nil // the episode may stay pending for a long time
		r.harvested = r.state.Shard.after(r.harvested + 1)
		select {
		case r.progressed <- struct{}{}:
		default:
		}
	}
}

// keep puts the cases of an episode that reach a token which no earlier episode reached into the campaign's corpus. r.mu is held.
func (r *runner) keep(i uint64, s *Stats) error {
	isNew := func(token string) bool { return !r.seen[token] && r.state.Totals.Tokens[token] == 0 }
	offers := s.Offers
	if s.Case != nil && slices.ContainsFunc(s.Tokens, isNew) {
		offers = append(offers, Offer{s.Case(), s.Tokens})
	}
	for _, o := range offers {
		if o.Case == nil || !slices.ContainsFunc(o.Tokens, isNew) {
			continue
		}
		e, err := corpus.New(o.Case, o.Tokens)
		if err != nil {
			return err
		}
		if !r.pending[i].failed || !evidence.OmitsShipped() { // the corpus is uploaded, and the failure may have shipped
			if err := corpus.Write(filepath.Join(r.dir, "corpus"), e); err != nil {
				return err
			}
			r.kept++
		}
		if _, uses := r.eng.(Overlapping); uses {
			r.corpus[e.Name] = e.Case
			r.state.Kept = append(r.state.Kept, Kept{Episode: i, Name: e.Name})
		}
	}
	return nil
}

// currentTotals returns the totals including pending episodes, and the share of episodes that were cut off. r.mu is held.
func (r *runner) currentTotals() (t Totals, p Partial) {
	t = r.state.Totals.clone()
	for _, ep := range r.pending {
		if t.add(&ep.stats); !ep.complete {
			t.Episodes--
		}
		if ep.cutOff {
			p.Commands += ep.stats.Commands
			p.Packets += ep.stats.Packets
		}
	}
	return t, p
}
