package launch

import (
	"math"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
)

func TestOnlyAKillIsPutDownToMemory(t *testing.T) {
	const kernelHasKilled, kernelHasNot = -1, math.MaxInt
	for _, row := range []struct {
		status string
		before int
		want   string
	}{
		{"signal: killed", kernelHasKilled, oracle.KilledForMemory},
		{"exit status 137", kernelHasKilled, oracle.KilledForMemory},
		{"signal: killed", kernelHasNot, "signal: killed"},
		{"signal: aborted", kernelHasKilled, "signal: aborted"},
	} {
		if got := explainKill(row.status, row.before); got != row.want {
			t.Errorf("%+v: got %q", row, got)
		}
	}
}
