package setuptest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// FilesWith returns the files below a directory whose relative name or content matches a regular expression.
func FilesWith(t testing.TB, dir, pattern string) (names []string) {
	t.Helper()
	re := regexp.MustCompile(pattern)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && (re.MatchString(name) || d.Type().IsRegular() && re.Match(Read(t, filepath.Join(dir, name)))) {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
