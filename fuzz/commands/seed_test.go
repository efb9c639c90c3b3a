package commands

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// configured is a driver that adds directives, so that its servers differ from the plain ones.
type configured struct {
	oracle.Driver
	directives [][2]string
}

func (d configured) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	spec.Directives = slices.Concat(spec.Directives, d.directives)
	return d.Driver.Start(ctx, spec)
}

// What a seed sends to a server that differs does not depend on what earlier episodes found.
func TestStreamDoesNotDependOnEarlierEpisodes(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	other := configured{redis, [][2]string{
		{"user", "default on nopass sanitize-payload ~* &* +@all -lpush"}, // stores other data
		{"cluster-allow-replica-migration", "no"},                         // answers CONFIG GET otherwise
	}}
	run := func(seeds ...uint64) (last [sha256.Size]byte, notes []string) {
		e := New(Options{Oracle: redis, Target: other, Commands: 4000, ShrinkBudget: -1})
		defer e.Close()
		for _, seed := range seeds {
			bed, found, err := e.Episode(t.Context(), seed)
			if err != nil {
				t.Fatal(err)
			}
			last = bed.Digest
			for _, c := range found {
				notes = append(notes, c.Note)
			}
		}
		return last, notes
	}
	alone, _ := run(5)
	later, notes := run(3, 4, 5)
	if alone == [sha256.Size]byte{} {
		t.Fatalf("the stream ended before its time; found %q", notes)
	}
	if alone != later {
		t.Errorf("seed 5 gives another stream after seeds 3 and 4, which found %q", notes)
	}
	for _, what := range []string{"config|get: ", "lpush: "} {
		if !slices.ContainsFunc(notes, func(n string) bool { return strings.HasPrefix(n, what) }) {
			t.Errorf("no finding is about %s: %q", what, notes)
		}
	}
}
