package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// trials has the results of building one set-up of each kind.
type trials struct {
	kinds  int
	failed map[string]string // why, by kind
	// slowdown is the factor with which a set-up has worked after it had timed out, or zero.
	slowdown int
}

var (
	// particular matches the node IDs and numbers in a line of a server's log, which differ between two runs.
	particular = lazyre.New(`\b[0-9a-f]{40}\b|[0-9]{2,}`)
	timedOut   = lazyre.New(`^hang at |says "nothing"|no reply|timeout$|timed out`)
)

// try builds the simplest set-up of each kind. A set-up that fails is tried a second time, so that one lost race does not decide. If the server did not
// answer in time, the second try has longer timeouts.
func try(ctx context.Context, cfg runner.Config, all []runner.SetUp, progress *Progress) trials {
	const patience = 5
	simplest := map[string]runner.SetUp{}
	for _, s := range all {
		if old, seen := simplest[s.Kind]; !seen || s.Cost < old.Cost {
			simplest[s.Kind] = s
		}
	}
	out := trials{kinds: len(simplest), failed: map[string]string{}}
	places := make(chan struct{}, parallel(cfg.Target))
	progress.Stage(fmt.Sprintf("trying %d kinds of set-up", len(simplest)))
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, s := range slices.SortedFunc(maps.Values(simplest), func(a, b runner.SetUp) int { return cmp.Compare(b.Kind, a.Kind) }) {
		places <- struct{}{}
		wg.Go(func() {
			defer func() { <-places }()
			defer progress.step()
			factor := cfg.Probed.Slowdown
			why := s.Try(slowdown.With(ctx, factor), cfg)
			if timedOut.MatchString(why) {
				factor = max(patience, factor)
			}
			if why != "" {
				why = s.Try(slowdown.With(ctx, factor), cfg)
			}
			mu.Lock()
			defer mu.Unlock()
			if answer, log, found := strings.Cut(why, `": `); found {
				why = answer + `": ` + cause.Stable(particular.ReplaceAllString(log, "N"))
			}
			if why != "" {
				out.failed[s.Kind] = why
			} else if factor > cfg.Probed.Slowdown {
				out.slowdown = factor
			}
		})
	}
	wg.Wait()
	return out
}

// parallel returns how many set-ups are built at once. That can be more than the number of CPUs, because a set-up mostly waits.
func parallel(target oracle.Driver) int {
	if _, limited := target.(oracle.Limited); limited || !target.Capabilities().Has(oracle.CapMany) {
		return 1
	}
	const members = 6 // the number of nodes in the largest set-up
	return max(1, min(8*resources.CPUs(), resources.Files()/resources.SideFiles(members)))
}
