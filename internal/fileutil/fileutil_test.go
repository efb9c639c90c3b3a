package fileutil

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantContent(t *testing.T, file, want string) {
	t.Helper()
	if got, err := os.ReadFile(file); err != nil || string(got) != want {
		t.Errorf("%s has %q, want %q: %v", file, got, want, err)
	}
}

func TestRewriteFollowsLinksAndKeepsTheMode(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("deep/er", 0o755))
	must(t, os.WriteFile("deep/file", []byte("old"), 0o600))
	for link, to := range map[string]string{"dir": "deep/er", "deep/er/up": "../file", "link": "dir/up", "dangling": "new", "loop": "loop"} {
		must(t, os.Symlink(to, link))
	}
	must(t, Rewrite("link", []byte("new")))
	wantContent(t, "deep/file", "new")
	if info, err := os.Stat("deep/file"); err != nil || info.Mode() != 0o600 {
		t.Errorf("the mode has changed: %v, %v", info, err)
	}
	must(t, Rewrite("dangling", []byte("made")))
	wantContent(t, "new", "made")
	if Rewrite("loop", nil) == nil {
		t.Error("a loop of links is written")
	}
}

func TestReplaceTouchesNothingElse(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("notes", []byte("mine"), 0o644))
	must(t, os.Symlink("notes", "report"))
	must(t, os.Symlink("notes", "report.partial"))
	must(t, Replace("report", []byte("new")))
	wantContent(t, "report", "new")
	wantContent(t, "notes", "mine")
}

func TestAddKeepsOtherContent(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, step := range [][2]string{{"one", "in/a.case"}, {"two", "in/a-2.case"}, {"one", "in/a.case"}, {"three", "in/a-3.case"}} {
		if got, err := Add("in/a", ".case", []byte(step[0])); got != step[1] || err != nil {
			t.Errorf("%s is saved as %s, want %s: %v", step[0], got, step[1], err)
		}
		wantContent(t, step[1], step[0])
	}
}

func TestPointLatestReplacesOnlyItsOwnLink(t *testing.T) {
	const first, second = "20270101T000000Z-run", "20270101T000001Z-run"
	own := t.TempDir()
	must(t, PointLatest(own, first))
	must(t, PointLatest(own, second))
	if to, err := os.Readlink(filepath.Join(own, latest)); to != second {
		t.Errorf("latest leads to %q: %v", to, err)
	}
	withFile, withLink := t.TempDir(), t.TempDir()
	must(t, os.WriteFile(filepath.Join(withFile, latest), []byte("mine"), 0o644))
	must(t, os.Symlink("v1.2", filepath.Join(withLink, latest)))
	for _, dir := range []string{withFile, withLink} {
		if PointLatest(dir, first) == nil {
			t.Error("the user's latest is replaced")
		}
	}
	wantContent(t, filepath.Join(withFile, latest), "mine")
}

func TestCheckContained(t *testing.T) {
	for to, contained := range map[string]bool{"20270101T000000Z-bus": true, "..": false, "/etc": false, "../../x": false} {
		dir := t.TempDir()
		must(t, os.Mkdir(filepath.Join(dir, "engines"), 0o755))
		must(t, os.Symlink(to, filepath.Join(dir, "engines", latest)))
		if err := CheckContained(dir); (err == nil) != contained {
			t.Errorf("a link to %s: %v", to, err)
		}
	}
}

func TestForeignFilesAreRefused(t *testing.T) {
	mine := filepath.Join(t.TempDir(), "mine")
	must(t, os.WriteFile(mine, []byte("private"), 0o644))
	for want, create := range map[string]func(file string) error{
		"larger than the limit of 256 MiB": func(file string) error {
			return errors.Join(os.WriteFile(file, nil, 0o644), os.Truncate(file, MaxStored+1))
		},
		"not a regular file": func(file string) error { return syscall.Mkfifo(file, 0o644) },
		"log.jsonl":          func(file string) error { return os.Symlink(mine, file) },
	} {
		dir := t.TempDir()
		must(t, create(filepath.Join(dir, "log.jsonl")))
		_, readErr := ReadIn(dir, "log.jsonl")
		for _, err := range []error{readErr, CheckReadable(dir)} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
	if text, err := ReadIn(filepath.Dir(mine), "mine"); string(text) != "private" {
		t.Errorf("a regular file: %q, %v", text, err)
	}
	if _, err := ReadIn(filepath.Dir(mine), "missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}
