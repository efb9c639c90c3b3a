package doctor

import (
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/internal/slowdown"
)

func TestProgressRepeatsALongStage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines := make(chan string, 1)
		want := func(line string) {
			t.Helper()
			if got := <-lines; got != line {
				t.Errorf("got %q, want %q", got, line)
			}
		}
		p := NewProgress(func(line string) { lines <- line })
		defer p.Stop()
		p.Stage("trying")
		want("trying")
		want("trying (5s)")
		p.step()
		want("trying: 1 done (10s)")
		ctx := p.Watching(t.Context())
		first, second := slowdown.BeginWait(ctx, "the step wait a\nCLUSTER INFO"), slowdown.BeginWait(ctx, "a reply")
		want("trying: 1 done, waiting for the step wait a: CLUSTER INFO (15s)")
		first()
		want("trying: 1 done, waiting for a reply (20s)")
		second()
		want("trying: 1 done (25s)")
	})
}
