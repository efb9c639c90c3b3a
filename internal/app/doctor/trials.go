package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/base/resources"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
)

// try builds one set-up of each kind, the simplest, and returns how many kinds there are and why those that failed did so.
func try(ctx context.Context, cfg runner.Config, all []runner.SetUp, progress *Progress) (kinds int, failed map[string]string) {
	simplest := map[string]runner.SetUp{}
	for _, s := range all {
		if old, seen := simplest[s.Kind]; !seen || s.Cost < old.Cost {
			simplest[s.Kind] = s
		}
	}
	ctx, failed = slowdown.With(ctx, cfg.Probed.Slowdown), map[string]string{}
	places := make(chan struct{}, parallel(cfg.Target))
	progress.Stage(fmt.Sprintf("trying %d kinds of set-up", len(simplest)))
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, s := range slices.SortedFunc(maps.Values(simplest), func(a, b runner.SetUp) int { return cmp.Compare(b.Kind, a.Kind) }) {
		places <- struct{}{}
		wg.Go(func() {
			defer func() { <-places }()
			defer progress.step()
			if why := s.Try(ctx, cfg); why != "" {
				mu.Lock()
				defer mu.Unlock()
				failed[s.Kind] = why
			}
		})
	}
	wg.Wait()
	return len(simplest), failed
}

// parallel is how many set-ups are built at once. They mostly wait.
func parallel(target oracle.Driver) int {
	if _, limited := target.(oracle.Limited); limited || !target.Capabilities().Has(oracle.CapMany) {
		return 1
	}
	const members = 6 // of the largest set-up
	return max(1, min(8*resources.CPUs(), resources.Files()/resources.SideFiles(members)))
}
