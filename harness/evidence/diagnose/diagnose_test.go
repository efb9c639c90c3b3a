package diagnose

import (
	"fmt"
	"testing"
)

func TestMatches(t *testing.T) {
	d := Dictionary{{Name: "wide", Failed: Symptoms{"a": "1", "b": "2"}}, {Name: "narrow", Failed: Symptoms{"a": "1"}}}
	for _, tt := range []struct {
		run  Symptoms
		want string
	}{
		{Symptoms{"a": "", "b": ""}, ""},
		{Symptoms{"c": "1"}, ""},
		{Symptoms{"a": "1", "b": "2"}, "wide=1.00 narrow=0.50 "},
		{Symptoms{"a": "1", "b": ""}, "narrow=1.00 wide=0.50 "},
		{Symptoms{"a": "9", "b": ""}, "narrow=0.33 wide=0.20 "},
		{Symptoms{"b": "2"}, "wide=1.00 "}, // a did not run
	} {
		got := ""
		for _, m := range d.Matches(tt.run) {
			got += fmt.Sprintf("%s=%.2f ", m.Name, m.Similarity)
		}
		if got != tt.want {
			t.Errorf("%v: got %q, want %q", tt.run, got, tt.want)
		}
	}
}
