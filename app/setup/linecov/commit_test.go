//go:build slow

package linecov

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestMissingFileIsNotAnUnreadableOne(t *testing.T) {
	t.Chdir(t.TempDir())
	shell(t, git+"git init -q; mkdir d; echo old >d/f; git add .; git commit -qm one; echo new >d/f")
	ctx := t.Context()
	base, err := Resolve(ctx, ".", "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"d/f": "old\n", "d/g": "", "e/f": "", filepath.Join(t.TempDir(), "f"): ""} {
		if got, err := base.File(ctx, name); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
		}
	}
	for pattern, want := range map[string]int{"ol+d": 1, "new": 0} {
		if got, err := base.FilesMatching(ctx, pattern); err != nil || len(got) != want {
			t.Errorf("%s: got %q, %v, want %d files", pattern, got, err, want)
		}
	}
	shell(t, `rm -f .git/objects/$(git rev-parse HEAD:d/f | sed 's|..|&/|')`)
	if _, err := base.File(ctx, "d/f"); err == nil {
		t.Error("a lost object counts as a missing file")
	}
	if _, err := base.FilesMatching(ctx, "old"); err == nil {
		t.Error("a lost object counts as no match")
	}
}

// CI makes a shallow clone for each build, so neither has the other's commit.
func TestDiffBetweenShallowClones(t *testing.T) {
	t.Chdir(t.TempDir())
	shell(t, git+`git init -q origin; cd origin; echo old >f; git add .; git commit -qm one; git clone -q --depth 1 "file://$PWD" ../base
echo 'r hexpire' >new.tcl; git add .; git commit -qm two; git clone -q --depth 1 "file://$PWD" ../change; echo edited >../change/f`)
	base, err := Resolve(t.Context(), "base", "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	diff, err := base.Diff(t.Context(), "change")
	if err != nil || !strings.Contains(diff, "\n+r hexpire\n") || !strings.Contains(diff, "\n-old\n+edited\n") {
		t.Errorf("%v\n%s", err, diff)
	}
}
