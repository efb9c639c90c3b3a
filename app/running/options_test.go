package running

import (
	"strings"
	"testing"
)

func TestSelectionErrors(t *testing.T) {
	for _, tc := range []struct {
		s    Options
		want string
	}{
		{Options{Shard: "0/4"}, `--shard: shard "0/4": want i/n`},
		{Options{Shard: "5/4"}, "--shard"},
		{Options{MaxTime: -1}, "--max-time -1ns"},
		{Options{Shard: "4/4", MaxTime: 1}, ""},
	} {
		err := tc.s.checkLimits()
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%+v: %v, want %q", tc.s, err, tc.want)
		}
	}
}
