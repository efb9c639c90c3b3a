package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/references"
)

const root = "../.."

func TestBlocksAreFresh(t *testing.T) {
	for _, b := range blocks {
		got := b.place.FindAllString(string(setuptest.Read(t, filepath.Join(root, b.file))), -1)
		if !slices.Equal(got, []string{b.text()}) {
			t.Errorf("%s has %q, want %q; run go generate ./tools/genrefs", b.file, got, b.text())
		}
	}
}

func TestFixturesMatchTheTable(t *testing.T) {
	var names []string
	for _, r := range references.WithOwnAnswers() {
		names = append(names, r.Name())
		for file, remedy := range map[string]string{
			"fixtures/answers/" + r.Name():           "run go run ./tools/recordrefs -only " + r.Name(),
			"fixtures/versions/" + r.Name() + ".txt": "write it as fixtures/versions/README.md says",
			"fixtures/servers/" + r.Name() + ".json": "run go run ./tools/gendocs -run " + r.Name(),
		} {
			if _, err := os.Stat(filepath.Join(root, file)); err != nil {
				t.Errorf("%s is missing; %s", file, remedy)
			}
		}
	}
	entries, err := os.ReadDir(filepath.Join(root, "fixtures", "answers"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && !slices.Contains(names, e.Name()) {
			t.Errorf("fixtures/answers/%s belongs to no recorded row of oracle/references", e.Name())
		}
	}
}
