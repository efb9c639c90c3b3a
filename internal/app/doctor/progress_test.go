package doctor

import (
	"testing"
	"testing/synctest"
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
	})
}
