//go:build slow

package commands

import (
	"context"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

func TestErrorRatesOfStreams(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const seed = 1
	trigger := strings.Join(cmdgen.Strings(firstWindowInMemory(t, seed).Argv(0)), " ")
	ratetest.CheckOnServers(t, trigger, func(ctx context.Context, t *testing.T, s ratetest.Sides) bool {
		_, found, err := inMemoryEngine(t, s).Episode(ctx, seed)
		if err != nil || len(found) == 0 {
			t.Fatalf("%d candidates, %v", len(found), err)
		}
		return s.Blames(ctx, t, found)
	})
}
