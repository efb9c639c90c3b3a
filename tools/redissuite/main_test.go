package main

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestExpand(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"unit/cluster/links", "unit/cluster/slots", "unit/type/set", "unit/expire"} {
		setuptest.Write(t, filepath.Join(dir, f+".tcl"), "")
	}
	for _, tc := range []struct{ patterns, want []string }{
		{nil, []string{"unit/cluster/links", "unit/cluster/slots"}},
		{[]string{"unit/expire", "unit/type/*"}, []string{"unit/expire", "unit/type/set"}},
		{[]string{"unit/none"}, nil},
	} {
		got, err := expand(dir, tc.patterns)
		if !slices.Equal(got, tc.want) || (err == nil) != (tc.want != nil) {
			t.Errorf("%q: %q, %v, want %q", tc.patterns, got, err, tc.want)
		}
	}
}
