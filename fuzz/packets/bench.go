package packets

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
)

// Speed is in packets a second. Packets is the rate of the complete fuzzer on both sides. Ceiling is the rate of the same episodes,
// generated in advance, on the same nodes and with the same fences, without any comparison or state check.
type Speed struct{ Packets, Ceiling float64 }

// Bench alternates between running that many episodes on each lane and sending their packets again without checks. It returns the median
// rates. An episode on which the sides differ counts only with its time.
func (e *Engine) Bench(ctx context.Context, seed uint64, rounds, episodes int) (Speed, error) {
	// The warm-up starts the servers and does the restart checks for the common shapes of nodes.conf.
	if _, _, err := e.benchRound(ctx, seed, 2*episodes); err != nil {
		return Speed{}, err
	}
	var full, bare []float64
	for r := range uint64(rounds) {
		f, b, err := e.benchRound(ctx, campaign.EpisodeSeed(seed, r), episodes)
		if err != nil {
			return Speed{}, err
		}
		full, bare = append(full, f), append(bare, b)
	}
	slices.Sort(full)
	slices.Sort(bare)
	return Speed{full[len(full)/2], bare[len(bare)/2]}, nil
}

func (e *Engine) benchRound(ctx context.Context, seed uint64, episodes int) (full, bare float64, err error) {
	passed := make([][]uint64, len(e.lanes))
	runtime.GC() // neither phase pays for the garbage of the other
	start := time.Now()
	err = e.onLanes(func(i int, ln *lane) error {
		for try := uint64(0); len(passed[i]) < episodes && ctx.Err() == nil; try++ {
			ep := Generate(campaign.EpisodeSeed(seed, try*uint64(len(e.lanes))+uint64(i)), false, e.quirks)
			ep.Digest() // a campaign computes it too
			f, err := ln.run(ctx, ep, false)
			ep.mem.free()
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
		return 0, 0, err
	}
	// A campaign frees each episode when it has run, so the timed run does too, and the episodes are generated again here.
	all, packets := make([][]*Episode, len(e.lanes)), uint64(0)
	for i := range passed {
		for _, seed := range passed[i] {
			ep := Generate(seed, false, e.quirks)
			all[i], packets = append(all[i], ep), packets+scriptOf(ep).packets()
		}
	}
	runtime.GC()
	start = time.Now()
	err = e.onLanes(func(i int, ln *lane) error {
		for _, ep := range all[i] {
			if err := ln.prepare(ctx, false); err != nil {
				return err
			}
			if err := ln.meet(ep.Met); err != nil {
				return err
			}
			if err := ln.bare(ep); err != nil {
				return err
			}
		}
		return nil
	})
	tookBare := time.Since(start)
	return float64(packets) / took.Seconds(), float64(packets) / tookBare.Seconds(), err
}

// onLanes calls f for all lanes concurrently.
func (e *Engine) onLanes(f func(i int, ln *lane) error) error {
	errs := make([]error, len(e.lanes))
	var wg sync.WaitGroup
	for i, ln := range e.lanes {
		wg.Go(func() { errs[i] = f(i, ln) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// bare performs the steps of an episode with the same waits, and ignores everything that comes back.
func (ln *lane) bare(e *Episode) error {
	sc := scriptOf(e)
	for i := range sc.steps {
		st := &sc.steps[i]
		if st.do != DoSend {
			ln.flush()
		}
		for _, s := range ln.sides {
			switch st.do {
			case DoSend:
				s.queue(st)
			case DoDial:
				if err := s.dial(st.link); err != nil {
					return fmt.Errorf("%s: %w", s.name, err)
				}
			case DoClose:
				s.closeWrite(st.link)
			case DoAdmin:
				if _, err := s.execute(st.args); err != nil {
					return err
				}
			}
		}
		if st.do == DoSend && st.waits() {
			ln.flush()
			ln.awaitExpected(st)
		}
		for _, s := range ln.sides {
			if st.do == DoClose {
				_ = s.await(st.link, 0, true, s.within)
				s.closeLink(st.link)
			} else if c := s.links[st.link.index()]; c != nil {
				c.forget()
			}
		}
	}
	return nil
}
