package cause

import (
	"strings"
	"testing"
)

func TestOnlyAnUnpromisedOrderIsReordered(t *testing.T) {
	array := func(members string) []string {
		return strings.Split("*4\n  "+strings.ReplaceAll(members, " ", "\n  "), "\n")
	}
	for _, tc := range []struct {
		command, options, got string
		want                  bool
	}{
		{"SMEMBERS", "", "2 b 1 a", true}, // so a baseline with "order" misses a set that is no longer sorted
		{"SMEMBERS", "", "a 1 b b", false},
		{"HGETALL", "", "b 2 a 1", true},
		{"HGETALL", "", "a 2 b 1", false},
		{"HRANDFIELD", "withvalues", "a 2 b 1", false},
		{"LRANGE", "", "b 2 a 1", false},
	} {
		if got := isReordered(tc.command, tc.options, array("a 1 b 2"), array(tc.got)); got != tc.want {
			t.Errorf("%+v: got %t", tc, got)
		}
	}
}

func TestTitlesSpellOutAggregates(t *testing.T) {
	if got, want := title("recv", "*7", "%0"), "the next reply: an array of 7, not an empty map"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
