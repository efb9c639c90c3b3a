package main

import (
	"strings"
	"testing"
)

func TestSelectionErrors(t *testing.T) {
	for _, tc := range []struct {
		s    selection
		want string
	}{
		{selection{shard: "0/4"}, `--shard: shard "0/4": want i/n`},
		{selection{shard: "5/4"}, "--shard"},
		{selection{maxTime: -1}, "--max-time -1ns"},
		{selection{shard: "4/4", maxTime: 1}, ""},
	} {
		err := tc.s.check()
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: %v, want %q", tc.s, err, tc.want)
		}
	}
}
