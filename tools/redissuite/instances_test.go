package main

import (
	"slices"
	"testing"
)

func TestParseInstances(t *testing.T) {
	got := parseInstances(`Starting redis #0 at port 30000
10:00:00> (init) Restart: redis/0 OK
10:00:01> Step: one: OK
10:00:02> Kill node #3: OK
10:00:03> Kill node #7: FAILED: expected: 1
(Jumping to next unit after error)
10:00:04> Reshard: ...
more output
OK
10:00:05> Hangs: `)
	want := []test{
		{"(init) Restart", true, ""},
		{"Step: one", true, ""},
		{"Kill node #N", false, "expected: 1"},
		{"Reshard", true, ""},
		{"Hangs", false, "it has no result"},
	}
	if !slices.Equal(got.tests, want) {
		t.Errorf("got  %v\nwant %v", got.tests, want)
	}
}
