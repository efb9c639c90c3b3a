package doctor

import (
	"context"
	"fmt"
	"io"

	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
)

// writeClock says whether the swarm can run the target in virtual time.
func writeClock(ctx context.Context, w io.Writer, cfg runner.Config) {
	// Most servers fail this first part, which does not need the list of their commands.
	err := (&swarm.Server{Driver: cfg.Target, Server: cfg.Probed.Server, Hook: cfg.Probed.Hook}).EnableTurns(ctx)
	if err == nil {
		s := vocabulary.ForSwarm(ctx, cfg.Target)[0]
		s.Server = cfg.Probed.Server
		s.Prepare(ctx)
		err = swarm.ProbeClock(ctx, s)
	}
	if err != nil {
		fmt.Fprintf(w, "The swarm runs it in real time only: %v.\n", err)
	} else {
		fmt.Fprintln(w, "The swarm can run it in virtual time, where a trace repeats exactly.")
	}
}
