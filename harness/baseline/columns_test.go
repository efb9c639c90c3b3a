package baseline

import (
	"slices"
	"testing"
)

func TestColumns(t *testing.T) {
	for line, want := range map[string][]string{
		"ok | config|get | a | b": {"ok", "config|get", "a | b"},
		"ok\t|\ta |b | c":         {"ok", "a |b", "c"},
		"ok |  | ":                {"ok", "", ""},
		"ok | | c":                {"ok", "| c"},
		"| a |":                   {"| a |"},
	} {
		if got := columns(line); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}
