//go:build slow

package puppet_test

import (
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestLinkCanBeDialedRightAfterItsClose(t *testing.T) {
	q := newPuppet(t, "q")
	for _, lag := range []time.Duration{0, time.Millisecond} {
		p, err := puppet.New(puppet.Config{Name: "p", Lag: lag})
		must(t, err)
		setuptest.CloseAtEnd(t, p)
		for round := range 20 {
			for _, end := range []func(string) error{p.CloseLink, p.ResetLink} {
				must(t, p.Dial(testContext(t), q.BusAddr(), puppet.Out))
				must(t, end(puppet.Out))
				if !p.Gone(puppet.Out) {
					t.Fatalf("lag %v, round %d: the link still counts as open", lag, round)
				}
			}
		}
	}
}
