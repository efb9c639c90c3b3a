//go:build slow

package commands

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// What a seed sends to a server that differs does not depend on what earlier episodes found.
func TestStreamDoesNotDependOnEarlierEpisodes(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	other := fuzztest.Configured(redis,
		[2]string{"user", "default on nopass sanitize-payload ~* &* +@all -lpush"}, // stores other data
		[2]string{"cluster-allow-replica-migration", "no"},                         // answers CONFIG GET otherwise
	)
	var notes []string
	run := func(e *Engine, seed uint64) [sha256.Size]byte {
		stats, found, err := e.Episode(t.Context(), seed)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range found {
			notes = append(notes, c.Note)
		}
		return stats.Digest
	}
	found := func(prefix string) bool {
		return slices.ContainsFunc(notes, func(n string) bool { return strings.HasPrefix(n, prefix) })
	}
	opts := Options{Oracle: redis, Target: other, Commands: 4000, ShrinkBudget: -1}
	e := newEngine(t, opts)
	const complete = 2 // a seed whose stream has no difference that ends it early
	alone := run(e, complete)
	if alone == [sha256.Size]byte{} {
		t.Fatalf("the stream ended early; found %q", notes)
	}
	if longtest.Enabled() { // another probe must give the same stream too
		e, notes = newEngine(t, opts), nil
	}
	for seed := uint64(6); seed == 6 || !found("config|get: ") || !found("lpush: "); seed++ {
		if seed == 40 {
			t.Fatalf("want findings about config|get and lpush, got %q", notes)
		}
		run(e, seed)
	}
	if run(e, complete) != alone {
		t.Errorf("seed %d gives another stream after episodes that found %q", complete, notes)
	}
}
