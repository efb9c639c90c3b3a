package repotest

import (
	"cmp"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
)

// byHand are pages that people write, because they explain what no registry knows.
var byHand = []string{
	"README.md", "baseline.md", "compatibility.md", "cluster.md", "fuzzing.md", "import.md", "library.md", "limits.md", "matrix.md", "modes.md", "node.md", "porting.md",
	"references.md", "snapshots.md", "starting.md", "tls.md", "tutorial.md", "untested.md", "valkey.md", "verdicts.md",
	"calibrate.md", "contract.md", "engines.md", "figures.md", "fuzzers.md", "hardened.md", "judge.md", "reports.md", "runs.md",
	"simulation.md", "swarm.md", "bugs.md", "traces.md", "virtual-time.md", "answers.md",
}

// The pages of docs are what their generator writes today: a registry that
// changed without its page is caught here, and again by CI.
func TestDocsAreFresh(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tmp := t.TempDir()
	bin := setuptest.Build(t, tmp, "../../tools/gendocs")
	// The generator writes below the folder it is started in.
	for _, dir := range []string{"dev", "reference"} {
		if err := os.MkdirAll(filepath.Join(tmp, "docs", dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	const node = "docs/reference/node.md" // It has one generated table.
	if err := os.WriteFile(filepath.Join(tmp, node), []byte(read(t, node)), 0o644); err != nil {
		t.Fatal(err)
	}
	source, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	run := exec.Command(bin, "-source", source)
	run.Dir = tmp
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("gendocs: %v\n%s", err, out)
	}
	made := pages(t, tmp)
	for _, name := range made {
		if !exists(name) || read(t, name) != string(setuptest.Read(t, filepath.Join(tmp, name))) {
			t.Errorf("%s is stale: go generate ./internal/tools/gendocs", name)
		}
	}
	for _, name := range pages(t, root) {
		if strings.HasPrefix(read(t, name), "<!-- Code generated") && !slices.Contains(made, name) {
			t.Errorf("%s is made by no generator", name)
		}
	}
}

// pages returns the Markdown files of the manual below a directory.
func pages(t *testing.T, dir string) (names []string) {
	t.Helper()
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, found...)
	}
	return names
}

var (
	link       = regexp.MustCompile(`\]\(([^):#\s]*)(?:#([^)]*))?\)`)
	heading    = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInSlugs = regexp.MustCompile(`[^\w -]`)
)

// Every link within the manual leads to a file, and to a heading if it names one.
func TestLinks(t *testing.T) {
	for _, name := range pages(t, root) {
		for _, m := range link.FindAllStringSubmatch(read(t, name), -1) {
			to := path.Join(path.Dir(name), cmp.Or(m[1], path.Base(name)))
			named := func(h []string) bool {
				return strings.ReplaceAll(notInSlugs.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-") == m[2]
			}
			if !exists(to) || m[2] != "" && !slices.ContainsFunc(heading.FindAllStringSubmatch(read(t, to), -1), named) {
				t.Errorf("%s: %s leads nowhere", name, m[0][1:])
			}
		}
	}
}

// The tests that the page on the judge names exist.
func TestPromisesNameTheirTests(t *testing.T) {
	var tests strings.Builder
	err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, "_test.go") {
			tests.Write(setuptest.Read(t, name))
		} else if strings.HasSuffix(name, ".txtar") {
			tests.WriteString("func " + filepath.Base(name) + "(")
		}
		return err
	})
	names := regexp.MustCompile("`(Test\\w+|\\w+\\.txtar)`").FindAllStringSubmatch(read(t, "docs/dev/judge.md"), -1)
	if err != nil || len(names) == 0 {
		t.Fatalf("the page names %d tests: %v", len(names), err)
	}
	for _, m := range names {
		if !strings.Contains(tests.String(), "func "+m[1]+"(") {
			t.Errorf("docs/dev/judge.md names %s, which does not exist", m[1])
		}
	}
}

// The README and each guide are read from top to bottom, so they stay short. Whatever stands between blanks counts as a word, as in wc -w.
func TestReadmeAndGuidesAreShort(t *testing.T) {
	const limit = 1200 // about five minutes of reading
	for _, name := range pages(t, root) {
		if name != "README.md" && !below(name, "docs/guides") {
			continue
		}
		if words := len(strings.Fields(read(t, name))); words > limit {
			t.Errorf("%s has %d words, want at most %d: move details to docs/reference", name, words, limit)
		}
	}
}

// The index says of every package what it does.
func TestIndexHasEveryPackage(t *testing.T) {
	longtest.Slow(t)
	text := read(t, "docs/dev/packages.md")
	for _, p := range allPackages(t) {
		if !strings.Contains(text, "`"+p.path()+"`") {
			t.Errorf("%s is missing in docs/dev/packages.md: give it a comment, and run go generate ./...", p.path())
		}
	}
}

// A user's page may point to docs/dev for a method or a measurement. How to use something belongs in docs/reference.
func TestUsersPagesStandAlone(t *testing.T) {
	background := []string{"README.md", "contract.md", "figures.md", "judge.md", "valkey.md"}
	for _, name := range pages(t, root) {
		if !below(name, "docs") || below(name, "docs/dev") {
			continue
		}
		for _, m := range link.FindAllStringSubmatch(read(t, name), -1) {
			if to := path.Join(path.Dir(name), m[1]); below(to, "docs/dev") && !slices.Contains(background, path.Base(to)) {
				t.Errorf("%s sends its reader to %s", name, to)
			}
		}
	}
}
