//go:build slow

package commands

import (
	"context"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/test/ratetest"
)

func TestErrorRatesOfStreams(t *testing.T) {
	t.Parallel()
	const seed = 1
	engine := func(t *testing.T, s ratetest.Sides) *Engine {
		e := unprobedEngine(t, Options{Oracle: s.Reference, Target: s.Target, OnlyNew: true, Commands: 1, Window: 1})
		e.bed.layout, e.bed.alike, e.bed.server = cmdgen.LayoutSingle, true, feature.Server{Lacks: feature.Admin, StartsFull: true}
		return e
	}
	var first cmdgen.Window
	engine(t, ratetest.Sides{}).newEpisode(seed).gen.Next(&first)
	trigger := strings.Join(cmdgen.Strings(first.Argv(0)), " ")
	ratetest.CheckOnServers(t, trigger, func(ctx context.Context, t *testing.T, s ratetest.Sides) bool {
		_, found, err := engine(t, s).Episode(ctx, seed)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d candidates, %v", len(found), err)
		}
		return s.Blames(ctx, t, found)
	})
}
