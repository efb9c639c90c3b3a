package bus

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/internal/rounds"
)

// Speed is in packets a second. Packets is the rate of the complete fuzzer on both sides. Ceiling is the rate of the same episodes,
// generated in advance, on the same nodes and with the same fences, without any comparison or state check.
type Speed struct{ Packets, Ceiling float64 }

// Bench alternates between running that many episodes on each lane and sending their packets again without checks. It returns the median
// rates. An episode on which the sides differ counts only with its time.
func (e *Engine) Bench(ctx context.Context, seed uint64, n, episodes int) (Speed, error) {
	// The warm-up starts the servers and does the restart checks for the common shapes of nodes.conf.
	b := benchRound{Engine: e}
	if _, err := b.full(ctx, seed, 2*episodes); err != nil {
		return Speed{}, err
	}
	if _, err := b.bare(ctx); err != nil {
		return Speed{}, err
	}
	rates, err := rounds.Run(ctx, n, rounds.Pair[float64]{Ordered: true, Measure: func(round, side int) (float64, error) {
		if side == 0 {
			return b.full(ctx, campaign.EpisodeSeed(seed, uint64(round)), episodes)
		}
		return b.bare(ctx)
	}})
	if err != nil {
		return Speed{}, err
	}
	median := func(side int) float64 { return rounds.Median(rates[0], func(r [2]float64) float64 { return r[side] }) }
	return Speed{median(0), median(1)}, nil
}

// benchRound passes the episodes from the checked half of a round to the unchecked half.
type benchRound struct {
	*Engine
	episodes [][]*busgen.Episode // by lane
	packets  uint64
}

// full runs episodes as a campaign does, and returns the packets a second.
func (b *benchRound) full(ctx context.Context, seed uint64, episodes int) (float64, error) {
	passed := make([][]uint64, len(b.lanes))
	runtime.GC() // neither phase pays for the garbage of the other
	start := time.Now()
	err := b.onLanes(func(i int, ln *lane) error {
		for try := uint64(0); len(passed[i]) < episodes && ctx.Err() == nil; try++ {
			ep := busgen.Generate(campaign.EpisodeSeed(seed, try*uint64(len(b.lanes))+uint64(i)), false, b.quirks)
			ep.Digest() // a campaign computes it too
			f, err := ln.run(ctx, ep, false)
			ep.Free()
			if err != nil {
				return err
			}
			if f == nil { // an episode with a failure ends early
				passed[i] = append(passed[i], ep.Seed)
			}
		}
		return ctx.Err()
	})
	took := time.Since(start)
	if err != nil {
		return 0, err
	}
	// A campaign frees each episode when it has run, so the timed run does too, and the episodes are generated again here.
	b.episodes, b.packets = make([][]*busgen.Episode, len(b.lanes)), 0
	for i := range passed {
		for _, seed := range passed[i] {
			ep := busgen.Generate(seed, false, b.quirks)
			b.episodes[i], b.packets = append(b.episodes[i], ep), b.packets+ep.Script().Packets()
		}
	}
	return float64(b.packets) / took.Seconds(), nil
}

// bare sends the packets of the same episodes without checks, and returns the packets a second.
func (b *benchRound) bare(ctx context.Context) (float64, error) {
	all := b.episodes
	b.episodes = nil // the garbage collector would scan them in the next round
	runtime.GC()
	start := time.Now()
	err := b.onLanes(func(i int, ln *lane) error {
		for _, ep := range all[i] {
			if err := ln.prepare(ctx, false); err != nil {
				return err
			}
			if _, err := ln.meet(ep.Met); err != nil {
				return err
			}
			if err := ln.bare(ep); err != nil {
				return err
			}
		}
		return nil
	})
	took := time.Since(start)
	for _, ep := range slices.Concat(all...) {
		ep.Free() // the next round reuses the memory, as a campaign does
	}
	return float64(b.packets) / took.Seconds(), err
}

// onLanes calls f for all lanes concurrently.
func (e *Engine) onLanes(f func(i int, ln *lane) error) error {
	n := len(e.lanes)
	return errors.Join(parallel.Repeat(context.Background(), n, n, func(i int) error { return f(i, e.lanes[i]) })...)
}

// bare performs the steps of an episode with the same waits, and ignores everything that comes back.
func (ln *lane) bare(e *busgen.Episode) error {
	sc := e.Script()
	for i := range sc.Steps {
		st := &sc.Steps[i]
		if st.Do != busgen.DoSend {
			ln.flush()
		}
		for _, s := range ln.sides {
			switch st.Do {
			case busgen.DoSend:
				s.queue(st)
			case busgen.DoDial:
				if err := s.dial(st.Link); err != nil {
					return fmt.Errorf("%s: %w", s.name, err)
				}
			case busgen.DoClose:
				s.closeWrite(st.Link)
			case busgen.DoAdmin:
				if _, err := s.execute(st.Args); err != nil {
					return err
				}
			}
		}
		if st.Do == busgen.DoSend && st.Waits() {
			ln.flush()
			ln.awaitExpected(st)
		}
		for _, s := range ln.sides {
			if st.Do == busgen.DoClose {
				_ = s.await(st.Link, 0, true, s.within)
				s.closeLink(st.Link)
			} else if c := s.links[st.Link.Index()]; c != nil {
				c.forget()
			}
		}
	}
	return nil
}
