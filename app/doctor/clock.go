package doctor

import (
	"context"
	"fmt"
	"io"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm"
	"github.com/slotdiff/slotdiff/harness/runner"
)

// writeClock says whether the swarm can run the target in virtual time.
func writeClock(ctx context.Context, w io.Writer, cfg runner.Config) {
	err := swarm.ProbeClock(ctx, campaign.Env{Target: cfg.Target, Server: cfg.Probed.Server, Hook: cfg.Probed.Hook}, swarm.Options{Describe: vocabulary.ForSwarm})
	if err != nil {
		fmt.Fprintf(w, "The swarm runs it in real time only: %v.\n", err)
	} else {
		fmt.Fprintln(w, "The swarm can run it in virtual time, where a trace repeats exactly.")
	}
}
