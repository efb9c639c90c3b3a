package main

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence/diagnose"
)

func TestOrder(t *testing.T) {
	var faults diagnose.Dictionary
	for _, failing := range [][]string{{"wide", "twin", "costly"}, {"wide", "twin", "costly"}, {"narrow", "costly"}, {"deleted"}} {
		f := diagnose.Fault{Failed: diagnose.Symptoms{}}
		for _, name := range failing {
			f.Failed[name] = "0000"
		}
		faults = append(faults, f)
	}
	got := order(faults, map[string]int{"wide": 1, "twin": 1, "narrow": 1, "costly": 20, "blind": 1})
	if want := []string{"twin", "narrow", "wide", "costly"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
