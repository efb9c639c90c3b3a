//go:build linux && slow

package virtual

import (
	"context"
	"net/netip"
	"os/exec"
	"sync"
	"testing"
	"time"
)

// A node that restarts listens on its ports again, even while other episodes start their servers.
func TestListenAgainWhileProcessesStart(t *testing.T) {
	w, err := New(t.Context(), Config{TurnLimit: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	starting, done := context.WithCancel(t.Context())
	var starter sync.WaitGroup
	defer starter.Wait()
	starter.Go(func() {
		defer done()
		for range 200 {
			if err := exec.CommandContext(starting, "true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for starting.Err() == nil && w.ctx.Err() == nil {
		w.listenAt(netip.AddrPortFrom(localhost, firstPort), nil).Close()
	}
	if err := context.Cause(w.ctx); err != nil {
		t.Error(err)
	}
}
