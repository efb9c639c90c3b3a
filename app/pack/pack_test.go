package pack

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// checkout copies what a pack is made of.
func checkout(t *testing.T) string {
	t.Helper()
	const repo = "../.."
	root := t.TempDir()
	for _, dir := range []string{"cases/redirect", Dir} {
		if err := os.CopyFS(filepath.Join(root, dir), os.DirFS(filepath.Join(repo, dir))); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range append([]string{"go.mod", "go.sum"}, Sources...) {
		setuptest.Write(t, filepath.Join(root, name), setuptest.Read(t, filepath.Join(repo, name)))
	}
	measureLever(t, root)
	// The page of the repository may lack a module that is new there.
	mod, err := readModule(root)
	if err != nil {
		t.Fatal(err)
	}
	var legal strings.Builder
	for path := range mod.sums {
		legal.WriteString("| " + path + " | MIT |\n")
	}
	if err := errors.Join(os.WriteFile(filepath.Join(root, Dir, legalFile), []byte(legal.String()), 0o644), Write(root)); err != nil {
		t.Fatal(err)
	}
	return root
}

// measureLever gives the profile the basis that a measurement in root would have.
func measureLever(t *testing.T, root string) {
	t.Helper()
	cases := casetest.Load(t, os.DirFS(filepath.Join(root, "cases")))
	edit(t, filepath.Join(root, Dir, profileFile), func(b []byte) []byte {
		var profile map[string]any
		setuptest.Decode(t, b, &profile)
		var err error
		if profile["basis"], err = BasisOf(root, cases); err != nil {
			t.Fatal(err)
		}
		return text(profile)
	})
}

func TestStaleLever(t *testing.T) {
	for _, tc := range []struct {
		name     string
		newCases int
		newCode  string
		want     string // empty if the files are not stale
	}{
		{"a new case and a comment", 1, "// More.\n", ""},
		{"many new cases", 30, "", "stale: it was measured on "},
		{"new code", 0, "var more int\n", "stale: node/cluster/decisions.go has changed; run slotdiff lever"},
	} {
		root := checkout(t)
		model, err := os.ReadFile(filepath.Join(root, "cases/redirect/moved_after_claim.case"))
		for i := range tc.newCases {
			err = errors.Join(err, os.WriteFile(filepath.Join(root, fmt.Sprintf("cases/redirect/new_%d.case", i)), model, 0o644))
		}
		edit(t, filepath.Join(root, "node/cluster/decisions.go"), func(b []byte) []byte { return append(b, tc.newCode...) })
		if err := errors.Join(err, Write(root)); err != nil {
			t.Fatal(err)
		}
		if faults := check(t, root); !strings.Contains(faults, tc.want) || tc.want == "" && faults != "" {
			t.Errorf("%s: %q, want %q", tc.name, faults, tc.want)
		}
	}
}

func check(t *testing.T, root string) string {
	t.Helper()
	faults, err := Check(root)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(faults, "\n")
}

// edit changes a file and returns a function that changes it back.
func edit(t *testing.T, name string, change func([]byte) []byte) func() {
	t.Helper()
	old := setuptest.Read(t, name)
	setuptest.Write(t, name, change(bytes.Clone(old)))
	return func() { setuptest.Write(t, name, old) }
}

// A changed byte is found in every file, wherever it is, and the file is named.
func TestChangedByte(t *testing.T) {
	longtest.Slow(t)
	root := checkout(t)
	if faults := check(t, root); faults != "" {
		t.Fatalf("as it was made:\n%s", faults)
	}
	for _, name := range contract.PackFiles() {
		for _, part := range []float64{0, 0.3, 0.7, 1} {
			back := edit(t, filepath.Join(root, Dir, name), func(b []byte) []byte {
				b[int(part*float64(len(b)-1))] ^= 1
				return b
			})
			if faults := check(t, root); !strings.Contains(faults, Dir+"/"+name+": ") {
				t.Errorf("a byte of %s, %.0f %% from its beginning: %q", name, part*100, faults)
			}
			back()
		}
	}
}

func TestFaults(t *testing.T) {
	root := checkout(t)
	pack := filepath.Join(root, Dir)
	for _, tc := range []struct {
		name, want string
		do         func() func()
	}{
		{"a case has changed", Dir + "/repro.lock: is out of date: line ", func() func() {
			return edit(t, filepath.Join(root, "cases/redirect/moved_after_claim.case"), func(b []byte) []byte { return append([]byte("# More.\n"), b...) })
		}},
		{"a module has changed", Dir + "/repro.lock: is out of date", func() func() {
			return edit(t, filepath.Join(root, "go.mod"), func(b []byte) []byte { return bytes.Replace(b, []byte("go-cmp v0.7.0"), []byte("go-cmp v0.7.1"), 1) })
		}},
		{"a module is new", Dir + "/LEGAL.md: does not name the license of example.com/new", func() func() {
			return edit(t, filepath.Join(root, "go.mod"), func(b []byte) []byte { return append(b, "\nrequire example.com/new v1.0.0\n"...) })
		}},
		{"a file is missing", Dir + "/post_profile.json: is missing", func() func() {
			back := edit(t, filepath.Join(pack, "post_profile.json"), bytes.Clone)
			os.Remove(filepath.Join(pack, "post_profile.json"))
			return back
		}},
		{"a file too many", Dir + "/more.txt: is not in manifest.json", func() func() {
			os.WriteFile(filepath.Join(pack, "more.txt"), []byte("x"), 0o644)
			return func() { os.Remove(filepath.Join(pack, "more.txt")) }
		}},
		{"another form", Dir + "/env.json: does not match its schema: ", func() func() {
			return edit(t, filepath.Join(pack, "env.json"), func(b []byte) []byte { return bytes.Replace(b, []byte(`"os"`), []byte(`"host"`), 1) })
		}},
	} {
		back := tc.do()
		if faults := check(t, root); !strings.Contains(faults, tc.want) {
			t.Errorf("%s: %q, want %q", tc.name, faults, tc.want)
		}
		back()
	}
	if faults := check(t, root); faults != "" {
		t.Errorf("as it was:\n%s", faults)
	}
}

// Regenerating the pack changes nothing.
func TestRegenerate(t *testing.T) {
	root := checkout(t)
	before, err := readFiles(root)
	if err := errors.Join(err, Write(root)); err != nil {
		t.Fatal(err)
	}
	if after, err := readFiles(root); err != nil || !reflect.DeepEqual(before, after) {
		t.Errorf("the files have changed: %v", err)
	}
}
