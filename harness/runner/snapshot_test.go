package runner

import (
	"testing"
	"time"
)

func TestTimeToSettleBeginsAfterATransfer(t *testing.T) {
	var wait settling
	for _, look := range []struct {
		at, want  time.Duration
		transfers bool
	}{
		{0, settleTime, false},
		{time.Second, transferTime, true},
		{5 * time.Second, transferTime, true},
		{6 * time.Second, 5*time.Second + settleTime, false},
	} {
		if got := wait.limit(t.Context(), look.at, look.transfers); got != look.want {
			t.Errorf("at %v, the wait ends at %v, want %v", look.at, got, look.want)
		}
	}
}
