package faults

import (
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
)

func parseFaults(text string) ([]Fault, error) {
	return readRegistry(fstest.MapFS{"faults/row.txt": {Data: []byte(text)}})
}

func TestRegistryFormat(t *testing.T) {
	const text = "scenario: E003\n\n# a comment\nfault: one\ndoc: It fails: twice.\nstate: S2\norigin: real-bug\nreference: redis/redis#1\n" +
		"edit: a.go\n- \tx := 1\n-\n+ y = $\nedit: b.go\n- gone()\n"
	want := []Fault{{
		Name: "one", Doc: "It fails: twice.", Scenario: "E003", State: S2, Origin: RealBug, Reference: "redis/redis#1",
		Edits: []Edit{{"a.go", "\tx := 1\n", "y = "}, {"b.go", "gone()", ""}},
	}}
	for _, text := range []string{text, strings.ReplaceAll(text, "\n", "\r\n")} {
		if got, err := parseFaults(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %q, %v\nwant %q", got, err, want)
		}
	}
}

func TestRegistryErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"doc: x":                         "faults/row.txt:1: ",
		"fault: a\n- x":                  "faults/row.txt:2: a \"-\" or",
		"fault: a\ncolour: red":          "faults/row.txt:2: \"colour: red\"",
		"fault: a\nedit: a.go\n-x":       "faults/row.txt:3: want a space",
		"fault: a\nedit: a.go\n+ y\n- x": "faults/row.txt:4: a - line",
	} {
		if _, err := parseFaults(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// A process can have all faults of the yardstick only if no two change the same function.
func TestYardstickFaultsAreIndependent(t *testing.T) {
	c, err := combine(root, Yardstick())
	if err != nil {
		t.Fatal(err)
	}
	for _, u := range c.units {
		if len(u.variants) > 1 {
			t.Errorf("faults %d and %d change the same function", u.variants[0].number, u.variants[1].number)
		}
	}
}

func TestYardstickHasEqualHalves(t *testing.T) {
	all := Yardstick()
	for _, name := range []string{tuning, heldOut} {
		if half, err := Select(all, []string{name}); err != nil || 2*len(half) != len(all) {
			t.Errorf("%s has %d of %d faults: %v", name, len(half), len(all), err)
		}
		if _, err := Select(Faults(), []string{name}); err == nil {
			t.Errorf("Faults includes the %s half", name)
		}
	}
}
