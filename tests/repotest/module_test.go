package repotest

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/mod/zip"
)

// moduleFile is a file of the repository as the go command packs it.
type moduleFile string

func (f moduleFile) Path() string                 { return string(f) }
func (f moduleFile) Lstat() (os.FileInfo, error)  { return os.Lstat(f.onDisk()) }
func (f moduleFile) Open() (io.ReadCloser, error) { return os.Open(f.onDisk()) }
func (f moduleFile) onDisk() string               { return filepath.Join(root, filepath.FromSlash(string(f))) }

// One file that a module zip refuses, by a name that Windows reserves or by two names that differ in case, makes
// go install fail for everyone.
func TestModuleZipTakesEveryFile(t *testing.T) {
	var list []zip.File
	for _, name := range allFiles(t) {
		if !below(name, "tools/apicheck", "tools/clientload", "tools/standin/miniredis") { // modules of their own
			list = append(list, moduleFile(name))
		}
	}
	checked, err := zip.CheckFiles(list)
	if err != nil {
		t.Error(err)
	}
	for _, f := range checked.Omitted {
		t.Errorf("%s is left out: %v", f.Path, f.Err)
	}
	if len(checked.Valid) < len(list) {
		t.Errorf("%d of %d files are valid", len(checked.Valid), len(list))
	}
	if refused, err := zip.CheckFiles([]zip.File{moduleFile("go.mod"), moduleFile("wire/nul")}); err == nil {
		t.Errorf("nul is taken: %+v", refused)
	}
}
