//go:build slow

package commands

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// largeSeed returns the first seed whose case has all the texts in its comment.
func largeSeed(t *testing.T, texts ...string) uint64 {
	for seed := range uint64(10000) {
		if p := planLarge(seed); !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(p.String(), text) }) {
			return seed
		}
	}
	t.Fatalf("no seed gives %q", texts)
	return 0
}

func largeEngine(t *testing.T, reference, target oracle.Driver) *Engine {
	return unprobedEngine(t, Options{Oracle: reference, Target: target, Large: 1, Progress: func(line string) { t.Error(line) }})
}

// A list item of about 2^16 bytes takes every route, on Redis and on the bundled node alike.
func TestLargeRoutes(t *testing.T) {
	t.Parallel()
	redis, target := oracletest.Redis(t), oracletest.Bundled(t)
	var routes sync.WaitGroup // they mostly wait, so -parallel should not limit them
	defer routes.Wait()
	for _, route := range largeRoutes {
		seed := largeSeed(t, "item of size 655", ", "+route.name)
		routes.Go(func() {
			stats, found, err := largeEngine(t, redis, target).Episode(t.Context(), seed)
			if err != nil || !slices.Contains(stats.Tokens, "large:"+route.name+"-2^16") {
				t.Errorf("%s: tokens %q: %v", route.name, stats.Tokens, err)
			}
			for _, c := range found {
				t.Errorf("%s: %s", route.name, c.Note)
			}
		})
	}
}

func TestLargeFindsALimit(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	target := fuzztest.Configured(redis, [2]string{"proto-max-bulk-len", "1mb"})
	_, found, err := largeEngine(t, redis, target).Episode(t.Context(), largeSeed(t, "gap of size 1048577, local"))
	if err != nil || len(found) != 1 || !strings.Contains(found[0].Note, "exceeds maximum allowed size") {
		t.Errorf("%d findings: %v", len(found), err)
	}
}
