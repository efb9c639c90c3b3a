package faults

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const root = "../../.."

// Every fault still applies: its texts stand once in the sources of today, and what comes out is Go.
func TestFaultsApply(t *testing.T) {
	longtest.Slow(t)
	name := regexp.MustCompile(`^[a-z][a-z-]*[a-z]$`)
	reference := regexp.MustCompile(`^[\w-]+/[\w-]+(#\d+|@[0-9a-f]{9,40})$`)
	seen := map[string]bool{}
	for _, f := range slices.Concat(Faults(), Yardstick()) {
		if !name.MatchString(f.Name) || seen[f.Name] {
			t.Errorf("%q is no name, or that of two faults", f.Name)
		}
		seen[f.Name] = true
		if _, ok := contract.ScenarioByID(f.Scenario); !f.inYardstick() && (!ok || f.Reason() == "") {
			t.Errorf("%s: no scenario %s", f.Name, f.Scenario)
		}
		if f.State != S1 && f.State != S2 {
			t.Errorf("%s: state %q", f.Name, f.State)
		}
		if f.Origin != ModelWritten && f.Origin != RealBug || len(f.Edits) == 0 {
			t.Errorf("%s: origin %q, %d edits", f.Name, f.Origin, len(f.Edits))
		}
		if (f.Origin == RealBug || f.Reference != "") && !reference.MatchString(f.Reference) {
			t.Errorf("%s: %q is no public reference", f.Name, f.Reference)
		}
		if f.Doc == "" || f.Doc[len(f.Doc)-1] != '.' {
			t.Errorf("%s: %q is no sentence", f.Name, f.Doc)
		}
	}
	o, err := Combine(root, registry())
	if err != nil {
		t.Fatal(err)
	}
	c, err := newChecker(root)
	if err != nil {
		t.Fatal(err)
	}
	wrong, err := c.check(o)
	if err != nil {
		t.Fatal(err)
	}
	for number, err := range wrong {
		if number == 0 {
			t.Error(err)
		} else {
			t.Errorf("%s: %v", registry()[number-1].Name, err)
		}
	}
}

// Of all faults in a source a process has the one that is chosen.
func TestCombine(t *testing.T) {
	longtest.Slow(t)
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":                           "module github.com/slotdiff/slotdiff\n\ngo 1.24\n",
		"app/calibrate/planted/planted.go": "package planted\n\nvar Chosen int\n\nfunc Among(...int) int { return Chosen }\n",
		"main.go": `package main

const limit = 3

var names = map[string]func(int) int{"double": func(n int) int { return 2 * n }}

func capped(n int) (out int, ok bool) {
	if n > limit {
		return limit, false
	}
	return n, true
}

func say(s string) { println(s) }
`,
		"main_test.go": `package main

import (
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/app/calibrate/planted"
)

func Test(t *testing.T) {
	for planted.Chosen = range 4 {
		n, ok := capped(4)
		fmt.Println(planted.Chosen, n, ok, names["double"](1))
	}
}
`,
	} {
		name = filepath.Join(dir, name)
		setuptest.Write(t, name, text)
	}
	o, err := Combine(dir, []Fault{
		{Name: "one", Edits: []Edit{{"main.go", "limit = 3", "limit = 2"}}},
		{Name: "two", Edits: []Edit{{"main.go", "n > limit", "n >= limit+2"}, {"main.go", "2 * n", "n"}}},
		{Name: "three", Edits: []Edit{{"main.go", "println(s)", ""}, {"main.go", "return n, true", "return 0, true"}, {"main.go", "n > limit", "false"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	list, err := o.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "test", "-vet=off", "-v", "-overlay", list, ".")
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if want := "0 3 false 2\n1 2 false 2\n2 4 true 1\n3 0 true 2\n"; err != nil || !strings.Contains(string(out), want) {
		t.Errorf("%v\n%s\nwant %s", err, out, want)
	}
	for _, e := range []Edit{{"main.go", "package main", "package x"}, {"main.go", "(n int) (out", "(n int64) (out"}, {"main.go", "return", ""}} {
		if _, err := Combine(dir, []Fault{{Name: "bad", Edits: []Edit{e}}}); err == nil || !strings.Contains(err.Error(), "fault bad: ") {
			t.Errorf("%q: %v", e.Old, err)
		}
	}
}

func TestSelect(t *testing.T) {
	all := []Fault{{Name: "a-one", Scenario: "E003"}, {Name: "a-two", Scenario: "E016"}, {Name: "b", Scenario: "E003", Origin: RealBug}}
	for _, c := range []struct {
		pattern, want string
	}{{"a-*", "a-one a-two"}, {"B03", "a-one b"}, {"e016", "a-two"}, {"b", "b"}, {"real-bug", "b"}} {
		got, err := Select(all, []string{c.pattern})
		var names []string
		for _, f := range got {
			names = append(names, f.Name)
		}
		if err != nil || strings.Join(names, " ") != c.want {
			t.Errorf("Select(%s) = %v, %v; want %s", c.pattern, names, err, c.want)
		}
	}
	if _, err := Select(all, []string{"c*"}); err == nil {
		t.Error("Select takes a pattern that matches nothing")
	}
}

func TestSummarize(t *testing.T) {
	s := Summarize([]Outcome{
		{Row: "B02", Case: "x", Reason: "r", Want: "r", Origin: RealBug},
		{Row: "B01", Origin: RealBug},
		{Row: "B02", Case: "y", Reason: "q", Want: "r"},
	})
	var b strings.Builder
	if err := s.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	want := `       row  faults  detected  missed  false negatives  right reason
       B01       1         0       1          100.0 %             -
       B02       2         2       0            0.0 %        50.0 %
  real-bug       2         1       1           50.0 %       100.0 %
       all       3         2       1           33.3 %        50.0 %
`
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
}
