package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/test/setuptest"
)

// byHand are pages that people write, because they explain what no registry knows.
var byHand = map[string]bool{"simulation.md": true, "fuzzing.md": true, "cluster.md": true, "findings.md": true, "figures.md": true, "baseline.md": true, "references.md": true, "ci": true, "library.md": true, "limits.md": true, "calibrate.md": true, "node.md": true, "modes.md": true, "contract.md": true, "starting.md": true, "porting.md": true, "hooks": true, "tutorial.md": true, "import.md": true, "valkey.md": true}

// The pages of docs are what their generator writes today: a registry that
// changed without its page is caught here, and again by CI.
func TestDocsAreFresh(t *testing.T) {
	t.Parallel()
	tmp := t.TempDir()
	bin := filepath.Join(tmp, "gendocs")
	build := exec.Command("go", "build", "-o", bin, "./internal/tools/gendocs")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build ./internal/tools/gendocs: %v\n%s", err, out)
	}
	// The generator writes below the folder it is started in.
	if err := os.Mkdir(filepath.Join(tmp, "docs"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(tmp, "docs/node.md"), []byte(read(t, "docs/node.md")), 0o644); err != nil { // it has one generated table
		t.Fatal(err)
	}
	run := exec.Command(bin)
	run.Dir = tmp
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("gendocs: %v\n%s", err, out)
	}
	pages, err := os.ReadDir(filepath.Join(tmp, "docs"))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]bool{}
	for _, p := range pages {
		want[p.Name()] = true
		made := setuptest.Read(t, filepath.Join(tmp, "docs", p.Name()))
		if name := "docs/" + p.Name(); !exists(name) || read(t, name) != string(made) {
			t.Errorf("%s is stale: go generate ./internal/tools/gendocs", name)
		}
	}
	have, err := os.ReadDir(filepath.Join(root, "docs"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range have {
		if !want[p.Name()] && !byHand[p.Name()] {
			t.Errorf("docs/%s is made by no generator", p.Name())
		}
	}
}

// ARCHITECTURE.md says of every package what it does.
func TestArchitectureHasEveryPackage(t *testing.T) {
	text := read(t, "ARCHITECTURE.md")
	for _, p := range allPackages(t) {
		if !strings.Contains(text, "`"+p.path()+"`") {
			t.Errorf("%s is missing in the table of folders", p.path())
		}
	}
}
