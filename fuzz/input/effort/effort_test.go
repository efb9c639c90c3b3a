package effort

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyInnermostWorkCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		work := func(ctx context.Context, d time.Duration) {
			_, end := Begin(ctx)
			<-time.After(d)
			end()
		}
		var m Meter
		episode, end := Begin(m.Search(m.Reruns(t.Context())))
		<-time.After(time.Hour)
		work(episode, 3*time.Second)
		end()
		cutOff, end := Begin(m.Search(t.Context()))
		Defer(cutOff)
		<-time.After(time.Hour)
		end()
		work(m.Reruns(t.Context()), time.Second)
		work(t.Context(), time.Hour)
		if got := m.SearchShare(); got != 0.75 {
			t.Errorf("the share is %v, want 0.75", got)
		}
	})
}
