package main

import (
	"context"
	"errors"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/packets"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/harness/sides"
)

// benchEpisodes is how many episodes each pair of nodes runs per round.
const benchEpisodes = 6

func init() {
	benchmarks = append(benchmarks, benchmark{
		name: "bus",
		doc:  "fuzz bus with generation, comparison and state checks, against the same packets and fences alone",
		run: func(ctx context.Context, s *sides.Sides, rounds int) ([]reading, error) {
			list, err := quirks.Load()
			if err != nil {
				return nil, err
			}
			e, err := packets.New(campaign.Env{Oracle: s.Oracle, Target: s.Target, Quirks: list}, 0)
			if err != nil {
				return nil, err
			}
			speed, err := e.Bench(ctx, 1, rounds, benchEpisodes)
			if err := errors.Join(err, e.Close()); err != nil {
				return nil, err
			}
			return []reading{{"fenced", speed.Packets, speed.Ceiling, "packets/s", 0.85}}, nil
		},
	})
}
