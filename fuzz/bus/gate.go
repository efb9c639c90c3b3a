package bus

import (
	"context"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/ownbug"
)

// In a gate, an episode has a fixed amount of work: the packets that its seed generates, and its share of the unsafe cases and of the tour. The tour
// sends every known packet to a node in every role, such as master or replica.

// generatedInGate is the number of generated episodes that both sides get in each episode of a gate. Together they have about 5,000 packets.
const generatedInGate = 8

// gate is the state that an engine needs only when it runs in a gate.
type gate struct {
	// episodes is the number of the gate's episodes in all shards together.
	episodes uint64
	// unsafe has all cases of the unsafe profile, including those that send only commands.
	unsafe []*scenario.Case
	// holds lists the packets that generated episodes leave out: those that the baseline holds back, and those that break a server other than Redis
	// 8.6.
	holds *quirks.List
}

// openGate prepares the engine for a gate. It keeps the packets that trigger a known bug of any server out of the generated episodes, because the
// unsafe cases try those bugs, although perhaps in another shard.
func (e *Engine) openGate(episodes uint64) error {
	packets, err := e.quirks.Cases()
	if err != nil {
		return err
	}
	for _, c := range packets {
		e.steer.avoid(twin.Judge(c))
	}
	commands, err := bugs.CommandCases()
	if err != nil {
		return err
	}
	e.gate = &gate{episodes: episodes, unsafe: append(packets, commands...)}
	var others []string
	for _, bug := range bugs.All() {
		if bug.Packet != "" && !slices.ContainsFunc(packets, func(c *scenario.Case) bool { return c.Header.RedisBug.Name == bug.Name }) {
			others = append(others, bug.Packet)
		}
	}
	e.gate.holds, err = e.quirks.With(others)
	return err
}

// sendsNoPackets reports whether a gate has only the unsafe cases, because one of its builds lacks the bus.
func (e *Engine) sendsNoPackets() bool {
	return e.gate != nil && (e.env.Server.Lacks | e.env.Reference.Lacks).Has(feature.Bus)
}

// beginInGate is [Engine.Begin] for a gate. The unsafe cases keep running after it has returned, because seeing a hang takes many seconds.
func (e *Engine) beginInGate(ctx context.Context, b *batch) (wait func() (campaign.Stats, error)) {
	// Once the reference has shown corrupt memory, every episode gets new servers, which take two seconds each. Reset that here: it would otherwise
	// last for the rest of the gate, although the search soon avoids the trigger.
	e.corrupts.Store(false)
	var ofCases, alone []result
	b.pending.Go(func() {
		defer ownbug.Recover()
		cases := Portion(e.gate.unsafe, b.Index, e.gate.episodes)
		ofCases = make([]result, len(cases))
		forEach(ctx, make([]struct{}, e.parallel), len(cases), func(_ struct{}, i int) {
			ofCases[i] = e.tryUnsafe(ctx, cases[i])
			e.submit(ctx, b, &ofCases[i], func() {})
		})
	})
	var wg sync.WaitGroup
	wg.Go(func() {
		defer ownbug.Recover()
		alone = e.sendAlone(ctx, b)
	})
	compared := e.compareInGate(ctx, b)
	wg.Wait()
	return func() (campaign.Stats, error) {
		b.pending.Wait()
		st, err := sum(ctx, slices.Concat(ofCases, alone, compared))
		e.underway.Add(-st.Packets)
		if len(e.lanes) == 0 {
			st.Facts.Add(outcomes.Unavailable, generatedInGate)
		}
		st.Facts.Add(outcomes.Unmodeled, int(st.Cut))
		return st, err
	}
}

// sendAlone runs an episode on the target alone. The gate's first episode also runs the sweep, which sends one packet for each rule by which a node
// rejects packets, and the part of the packet matrix that is unsafe for Redis. The safe part is among the gate's cases.
func (e *Engine) sendAlone(ctx context.Context, b *batch) (results []result) {
	if len(e.solos) == 0 {
		return nil
	}
	if b.Index == 0 {
		swept, failures := e.sweep(ctx)
		results = append(e.sendUnsafeMatrix(ctx, b, nil), swept, e.reportSweep(ctx, b, failures))
	}
	return append(results, e.runSolos(ctx, b, int(b.Index%2), 1)...)
}

// compareInGate runs on both sides the generated episodes of one episode of a gate, and its share of [busgen.Tour], which sends every known packet to
// a node in every role.
func (e *Engine) compareInGate(ctx context.Context, b *batch) []result {
	legs := Portion(busgen.Tour(), b.Index, e.gate.episodes)
	results := make([][]result, generatedInGate+len(legs))
	forEach(ctx, e.lanes, len(results), func(ln *lane, i int) {
		if i >= generatedInGate {
			results[i] = e.travel(ctx, b, ln, legs[i-generatedInGate])
			return
		}
		ep := e.compared(b.Seed).Episode(campaign.EpisodeSeed(b.Seed, uint64(i)))
		results[i] = []result{e.runCompared(ctx, b, ln, ep, ep.Free)}
	})
	return slices.Concat(results...)
}

// maxSetbacks is the number of failures after which the rest of a [busgen.Leg] or of a sheet is skipped. A regression that most packets show would
// otherwise cost seconds for each packet.
const maxSetbacks = 8

// travel runs one leg of the tour: a list of known packets, from one sender to a node in one role. Unlike the search, it does not avoid the triggers
// of earlier findings. It also goes on after a packet that ends an episode, so that an old bug hides no other packet.
func (e *Engine) travel(ctx context.Context, b *batch, ln *lane, leg busgen.Leg) (results []result) {
	o := e.compared(b.Seed)
	o.Detour, o.Quirks = busgen.Detour{}, e.quirks
	for setbacks := 0; leg.Packets() > 0 && ctx.Err() == nil; {
		ep, rest := o.Travel(leg)
		r := e.runCompared(ctx, b, ln, ep, ep.Free)
		leg = rest(r.lastOp)
		if r.failed {
			setbacks++
		}
		if setbacks > maxSetbacks {
			r.Facts.Add(outcomes.AfterFailure, leg.Packets())
			leg = busgen.Leg{}
		}
		results = append(results, r)
	}
	return results
}

// generating returns the list that says which packets the generated episodes must leave out.
func (e *Engine) generating() *quirks.List {
	if e.gate != nil {
		return e.gate.holds
	}
	return e.withoutFailingPackets()
}

// tryUnsafe runs an unsafe case on the target, and has triage examine a failure.
func (e *Engine) tryUnsafe(ctx context.Context, c *scenario.Case) (r result) {
	if e.env.Baseline.Skip(c.Name()) != "" {
		r.Facts.Add(outcomes.Skipped, 1)
		return r
	}
	switch r = e.tryKnownBug(ctx, c); {
	case r.Held != nil:
		r.Facts.Add(outcomes.Held, 1)
	case r.tokens == nil:
		r.Facts.Add(outcomes.Unavailable, 1)
	case r.candidate == nil:
		r.Facts.Add(outcomes.Equal, 1)
	default:
		r.candidate.Note = c.Name()
	}
	return r
}

// Portion returns the inputs of all that the episode with this number must send, so that a gate's shards together send each once.
// Neighboring inputs tend to cost the same, so they go to episodes that are far apart, which balances the shards.
func Portion[T any](all []T, number, episodes uint64) (own []T) {
	for i, input := range all {
		if uint64(i)*portionStride%episodes == number {
			own = append(own, input)
		}
	}
	return own
}

// portionStride is the distance between the episodes of neighboring inputs. It is a prime, so it reaches every episode unless the number of episodes is a
// multiple of it.
const portionStride = 7919
