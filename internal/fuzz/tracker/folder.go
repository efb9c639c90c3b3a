package tracker

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/base/fileutil"
)

// These files are in a bug's folder, besides its reproducer. A finding's folder has the last two as well.
const (
	RecordFile = "bug.txt"
	PageFile   = "README.md"
	ScriptFile = "repro.py"
)

// IsFolder reports whether a directory is that of a bug.
func IsFolder(dir string) bool { return exists(filepath.Join(dir, RecordFile)) }

// Folders returns those of the bugs in a directory. There are none if it is no collection.
func Folders(dir string) (folders []string) {
	entries, _ := os.ReadDir(dir) // Load reports a directory that cannot be read
	for _, e := range entries {
		if folder := filepath.Join(dir, e.Name()); !strings.HasPrefix(e.Name(), ".") && IsFolder(folder) {
			folders = append(folders, folder)
		}
	}
	return folders
}

func readFolder(dir string) (*Bug, error) {
	if file := ReproducerIn(dir); file != "" {
		if kind := KindOfFile(file); filepath.Base(file) != kind.File() {
			return nil, fmt.Errorf("%s: by its content, this file must be named %s", file, kind.File())
		}
		return ReadFile(file)
	}
	b := new(Bug)
	return b, b.readRecord(dir)
}

func (b *Bug) readRecord(dir string) error {
	file := filepath.Join(dir, RecordFile)
	text, err := readText(file)
	if err != nil {
		return err
	}
	b.ID, b.Status = filepath.Base(dir), Open
	b.Title = b.ID
	return b.parseRecord(file, text)
}

// Files returns the page and the script of a bug that has been run.
func (b *Bug) Files() []evidence.File {
	page := b.Described()
	if b.Kind != "" {
		page.Replay = "slotdiff replay " + b.Kind.File() + " --target cmd:./my-server"
	}
	files := []evidence.File{{Name: PageFile, Data: report.BugMarkdown(page)}}
	if b.Script != nil {
		files = append(files, evidence.File{Name: ScriptFile, Data: b.Script})
	}
	return files
}

// write brings a bug's folder up to date. earlier is nil for a new bug. Each file is replaced atomically, and the record comes last, so a
// kill leaves no bug without its reproducer.
func (b *Bug) write(dir string, earlier *Bug) error {
	record, err := readText(filepath.Join(dir, RecordFile))
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case missing && earlier != nil: // the user has deleted it meanwhile
		return nil
	case err == nil && earlier == nil: // another shard has found it meanwhile
		return nil
	case missing:
		err = os.MkdirAll(dir, 0o755)
	}
	var files []evidence.File
	if b.Kind != "" && (earlier == nil || !bytes.Equal(earlier.Text, b.Text)) {
		files = append(files, evidence.File{Name: b.Kind.File(), Data: b.Text})
		os.Remove(filepath.Join(dir, ScriptFile)) // it has the old steps
	}
	if b.Page != nil {
		files = append(files, b.Files()...)
	}
	for _, f := range append(files, evidence.File{Name: RecordFile, Data: b.record(record, earlier)}) {
		if err == nil {
			err = fileutil.Replace(filepath.Join(dir, f.Name), f.Data)
		}
	}
	return err
}

// remove deletes a bug's own files. The folder stays if the user has put others there.
func (b *Bug) remove(dir string) error {
	if err := os.RemoveAll(filepath.Join(dir, RecordFile)); err != nil {
		return err
	}
	for _, name := range []string{PageFile, ScriptFile, b.Kind.File(), "."} {
		os.Remove(filepath.Join(dir, name))
	}
	return nil
}
