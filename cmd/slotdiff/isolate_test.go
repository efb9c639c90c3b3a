package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/app/setup/selection"
)

// The process in the namespace has reported everything, so the first one only passes its exit code on.
func TestRerunIsReportedOnce(t *testing.T) {
	opt := running.Options{Command: "run", Shard: "1/2", Output: reporting.Options{Dir: t.TempDir()}}
	for _, code := range []int{0, 1, 3, exit.BisectSkip} {
		err := selection.WithInvalid(running.RecordFailure(t.Context(), opt, exit.OfRerun(code, nil)), errors.New("a bad case"))
		err = replay.AbortBisect([]string{"--bisect"}, err)
		var out strings.Builder
		printError(&out, err)
		if exit.Code(err) != code || out.Len() > 0 {
			t.Errorf("exit code %d became %d, with the output %q", code, exit.Code(err), &out)
		}
	}
}
