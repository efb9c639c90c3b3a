package commands

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/internal/rounds"
)

// Speed is the number of command pairs that an engine compares in a second. Its ceiling is the rate for the same bytes over plain sockets,
// without the generator and without any check of replies or state.
type Speed struct{ Pairs, Ceiling float64 }

// Ratio returns the fraction of the ceiling that is reached.
func (s Speed) Ratio() float64 { return s.Pairs / s.Ceiling }

// Bench alternates between running the stream of a seed and resending its bytes over plain sockets, so that other load slows both alike. It
// returns the medians of the speed and of the ratio. Set-up is not timed, and the target must agree with the oracle.
func (e *Engine) Bench(ctx context.Context, seed uint64, n int) (Speed, error) {
	e.bed.bind(ctx)
	if err := e.prepare(ctx); err != nil {
		return Speed{}, err
	}
	type measured struct {
		pairs uint64
		took  time.Duration
	}
	var ep *episode
	all, err := rounds.Run(ctx, n, rounds.Pair[measured]{Ordered: true, Measure: func(round, side int) (m measured, err error) {
		if side == 0 {
			ep = e.benchEpisode(seed+uint64(round), uint64(n))
		}
		if err := e.bed.build(ctx, ep.topo); err != nil {
			return m, err
		}
		if side == 1 {
			m.took, err = ep.p.resend(ctx)
			return m, err
		}
		start := time.Now()
		d, err := ep.run(ctx)
		if err != nil {
			return m, err
		}
		m = measured{ep.p.pairs, time.Since(start)}
		if m.pairs < uint64(e.opts.Commands) && d != nil {
			e.opts.Progress("bench: seed " + fmt.Sprint(ep.seed) + " ends early: " + d.note())
		}
		return m, nil
	}})
	if err != nil {
		return Speed{}, err
	}
	pairs := rounds.Median(all[0], func(r [2]measured) float64 { return float64(r[0].pairs) / r[0].took.Seconds() })
	ratio := rounds.Median(all[0], func(r [2]measured) float64 { return r[1].took.Seconds() / r[0].took.Seconds() })
	return Speed{Pairs: pairs, Ceiling: pairs / ratio}, nil
}

// benchEpisode tries seed, seed+step and so on, and returns the first episode whose node is a master that does not require full slot coverage.
func (e *Engine) benchEpisode(seed, step uint64) *episode {
	for ; ; seed += step {
		if ep := e.newEpisode(seed); !ep.topo.Replica && !ep.topo.FullCoverage {
			ep.topo.Config = nil
			return ep
		}
	}
}

// resend sends the session's windows again and returns how long that took. It only counts the replies and compares their bytes.
func (p *session) resend(ctx context.Context) (time.Duration, error) {
	start := time.Now()
	mute := &session{bed: p.bed, coverage: p.coverage, lockstep: p.lockstep}
	for _, w := range p.sent {
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		if w.Mode != cmdgen.ModeCount || w.Len() == 0 {
			mute.send(w)
			if _, err := mute.receive(ctx); err != nil {
				return 0, err
			}
			continue
		}
		if err := p.raw(w); err != nil {
			return 0, err
		}
	}
	return time.Since(start), nil
}

// raw exchanges a window of cmdgen.ModeCount.
func (p *session) raw(w *cmdgen.Window) error {
	if w.Waits {
		defer p.bed.keepAwake(w.Conn)()
	}
	if !p.lockstep {
		return p.exchange(w.Conn, w.Buf, w.Len())
	}
	for i := range w.Len() {
		if err := p.exchange(w.Conn, w.Bytes(i), 1); err != nil {
			return err
		}
	}
	return nil
}

// exchange writes to both sides, reads n replies from both, and compares.
func (p *session) exchange(conn int, out []byte, n int) error {
	var got [2][]byte
	for _, s := range p.bed.sides {
		c, err := s.conn(conn)
		if err != nil {
			return err
		}
		c.Begin()
		if err := c.Write(out); err != nil {
			return err
		}
	}
	for i, s := range p.bed.sides {
		var err error
		if got[i], err = s.conns[conn].Replies(n); err != nil {
			return err
		}
	}
	_ = bytes.Equal(got[0], got[1]) // the comparison is only timed
	return nil
}
