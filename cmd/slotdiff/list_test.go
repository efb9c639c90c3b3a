package main

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

func TestListOnATerminalSaysWhatACaseTests(t *testing.T) {
	c := &scenario.Case{Comments: []string{"A node that owns every slot", "serves a key.", "", "This paragraph is a detail."}}
	var got strings.Builder
	if err := printPurposes(&got, []listed{{Case: "keys/get", About: about(c)}}, 28); err != nil {
		t.Fatal(err)
	}
	const want = "keys/get\n    A node that owns every\n    slot serves a key.\n"
	if got.String() != want {
		t.Errorf("got %q, want %q", got.String(), want)
	}
}
