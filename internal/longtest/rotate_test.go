package longtest

import (
	"flag"
	"fmt"
	"path/filepath"
	"strconv"
	"testing"
)

// runs reports whether a rotating test with this name gets past Rotate.
func runs(t *testing.T, name string) bool {
	t.Helper()
	test := &named{TB: t, name: name}
	Rotate(test)
	return !test.skipped
}

// named is a test that has any name, and only notes that it is skipped.
type named struct {
	testing.TB
	name    string
	skipped bool
}

func (n *named) Name() string         { return n.name }
func (n *named) Skip(...any)          { n.skipped = true }
func (n *named) Skipf(string, ...any) { n.skipped = true }

// choose enables the slow tests, and selects among the rotating ones.
func choose(t *testing.T, sixth, changed string) {
	t.Helper()
	t.Setenv("SLOTDIFF_LONG", "1")
	t.Setenv(sixthVariable, sixth)
	t.Setenv(changedVariable, changed)
	t.Cleanup(admitted.Clear)
}

func TestEachTestIsInOneSixth(t *testing.T) {
	const tests = 600
	seen := map[string]int{}
	for sixth := 1; sixth <= sixths; sixth++ {
		choose(t, strconv.Itoa(sixth), "")
		size := 0
		for i := range tests {
			name := fmt.Sprintf("TestTable/row_%d", i)
			if runs(t, name) {
				seen[name]++
				size++
			}
		}
		if size < 70 || size > 130 {
			t.Errorf("sixth %d has %d of %d tests", sixth, size, tests)
		}
	}
	for name, times := range seen {
		if times != 1 {
			t.Errorf("%s ran %d times", name, times)
		}
	}
	if len(seen) != tests {
		t.Errorf("%d of %d tests ran", len(seen), tests)
	}
}

func TestSelection(t *testing.T) {
	here, err := filepath.Abs(".")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		sixth, changed string
		want           bool
	}{
		{"", "", true},
		{"all", "", true},
		{"none", "", false},
		{"none", here + "/rotate.go\n" + here + "/deleted/rotate_test.go", false},
		{"none", here + "/rotate.go\n" + here + "/rotate_test.go", true},
	} {
		choose(t, tc.sixth, tc.changed)
		if got := runs(t, "TestAny"); got != tc.want {
			t.Errorf("sixth %q, changed %q: the test runs: %v, want %v", tc.sixth, tc.changed, got, tc.want)
		}
	}
}

func TestSubtestsRunWithTheirParent(t *testing.T) {
	choose(t, strconv.Itoa(sixthOf("TestParent")), "")
	if !runs(t, "TestParent") {
		t.Fatal("the parent is skipped in its sixth")
	}
	for i := range 20 {
		if name := fmt.Sprintf("TestParent/group/%d", i); !runs(t, name) {
			t.Errorf("%s is skipped", name)
		}
	}
}

func TestRotatingTestIsSlow(t *testing.T) {
	choose(t, "all", "")
	t.Setenv("SLOTDIFF_LONG", "")
	want := slowTag || flag.Lookup("test.run").Value.String() != ""
	if got := runs(t, "TestAny"); got != want {
		t.Errorf("the test runs: %v, want %v", got, want)
	}
}

// A typing error must not skip all rotating tests.
func TestUnknownSixthIsAnError(t *testing.T) {
	for _, sixth := range []string{"0", "7", "1/6", "All"} {
		if _, err := parseSelection(sixth, ""); err == nil {
			t.Errorf("%s is accepted", sixth)
		}
	}
}
