package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/app/replay"
)

// The process in the namespace has reported everything, so the first one only passes its exit code on.
func TestRerunIsReportedOnce(t *testing.T) {
	opt := new(suiteOptions)
	opt.shard, opt.out = "1/2", t.TempDir()
	for _, code := range []int{0, 1, 3, replay.BisectSkip} {
		err := withInvalid(opt.recordFailure("run", &rerunError{exitError{code, nil}}), errors.New("a bad case"))
		err = abortBisect([]string{"--bisect"}, err)
		var out strings.Builder
		printError(&out, err)
		if exitCode(err) != code || out.Len() > 0 {
			t.Errorf("exit code %d became %d, with the output %q", code, exitCode(err), &out)
		}
	}
}
