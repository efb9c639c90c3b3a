package tracker

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// These files are in a bug's folder, besides its reproducer. A finding's folder has the last two as well.
const (
	RecordFile = "bug.txt"
	PageFile   = "README.md"
	ScriptFile = "repro.py"
)

// timelineFile is in the folder of a bug or a finding of fuzz cluster.
const timelineFile = "timeline.html"

// variantsDir, in a bug's folder, has a folder for each further reproducer.
const variantsDir = "variants"

// earlierFolder, in a bug's folder, has each [earlierDir].
const earlierFolder = "earlier"

// earlierDir returns where a bug's folder keeps a reproducer that has been reduced since.
func earlierDir(folder string, text []byte) string {
	return filepath.Join(folder, earlierFolder, digestOf(text))
}

func digestOf(text []byte) string { return fmt.Sprintf("%.4x", sha256.Sum256(text)) }

// IsFolder reports whether a directory is that of a bug.
func IsFolder(dir string) bool { return exists(filepath.Join(dir, RecordFile)) }

// Folders returns the bug folders in dir. It returns nil if dir is not a collection.
func Folders(dir string) (folders []string) {
	for _, name := range namesIn(dir, IsFolder) {
		folders = append(folders, filepath.Join(dir, name))
	}
	return folders
}

// namesIn returns the names of the chosen entries of dir, other than hidden ones.
func namesIn(dir string, chosen func(path string) bool) (names []string) {
	entries, _ := os.ReadDir(dir) // Load reports a directory that cannot be read
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") && chosen(filepath.Join(dir, e.Name())) {
			names = append(names, e.Name())
		}
	}
	return names
}

// hasBugFiles reports whether a directory is that of a bug, or was until it lost its record, or may be because it cannot be looked into.
func hasBugFiles(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, RecordFile))
	if errors.Is(err, fs.ErrPermission) {
		return filepath.Base(dir) != "lost+found" // a mounted volume has it
	}
	return err == nil || ReproducerIn(dir) != "" || exists(filepath.Join(dir, checklistFile))
}

// Reproducers returns the files of the bug in a folder: its own first, and then those of its variants and its duplicates.
func Reproducers(folder string) (files []string) {
	c := read(filepath.Join(folder, ".."))
	if own := ReproducerIn(folder); own != "" {
		files = append(files, own)
	}
	abs, _ := filepath.Abs(folder) // without a working directory, nothing was read either
	id := filepath.Base(abs)
	return append(files, c.files(func(e *entry) bool { return e.ID != id && (e.main().ID == id || e.parent() == id) })...)
}

// FixedReproducers returns the files of all fixed bugs in a directory, and a line for each record that cannot be read.
func FixedReproducers(dir string) (files, problems []string) {
	c := read(dir)
	return c.files(func(e *entry) bool { return e.main().Status == Fixed && !e.damaged }), c.problems
}

func (c *Collection) files(chosen func(*entry) bool) (files []string) {
	for _, b := range c.snapshot(chosen) {
		if b.hasInput() {
			files = append(files, filepath.Join(c.Folder(b.ID), b.Kind.File()))
		}
	}
	return files
}

// readFolder returns as much of a bug as can be read, even if it returns an error.
func readFolder(dir string) (b *Bug, err error) {
	switch file := ReproducerIn(dir); {
	case file == "":
	case filepath.Base(file) != KindOfFile(file).File():
		err = fmt.Errorf("%s: by its content, this file must be named %s", file, KindOfFile(file).File())
	default:
		b, err = ReadFile(file)
	}
	if b == nil {
		b = new(Bug)
		err = cmp.Or(err, b.readRecord(dir))
	}
	if err != nil {
		return b, err
	}
	return b, b.checkComplete(dir)
}

// checkComplete returns an error if the folder of a bug lacks what a campaign needs to tell whether the bug is new or back.
func (b *Bug) checkComplete(dir string) error {
	hadInput := b.Seed != 0 || b.Trigger != nil // a crash in a probe has neither
	switch {
	case b.lacksStatus:
		return fmt.Errorf(`%s: the record has no status; add the line "status: open" or "status: fixed"`, filepath.Join(dir, RecordFile))
	case !b.hasInput() && hadInput:
		return fmt.Errorf("%s: the reproducer is missing; restore it, or delete the folder", dir)
	case b.hasInput() && KindOf(b.Text) == "":
		return fmt.Errorf("%s: the reproducer is empty or cut short; restore it, or delete the folder", filepath.Join(dir, b.Kind.File()))
	case b.hasInput() && linesIn(b.Text) < b.statedLines && !b.recordLagsBehind(dir):
		return fmt.Errorf(`%s: the reproducer has only %d of its %d lines; restore it, or delete "lines" from %s if you have shortened it`,
			filepath.Join(dir, b.Kind.File()), linesIn(b.Text), b.statedLines, RecordFile)
	}
	return nil
}

// linesIn counts the complete lines of a text, so that a cut at any byte lowers the count.
func linesIn(text []byte) int { return bytes.Count(text, []byte("\n")) }

// recordLagsBehind reports whether the record has the length of an earlier reproducer. A kill leaves that if it comes after a reduced one is written.
func (b *Bug) recordLagsBehind(dir string) bool {
	root := filepath.Join(dir, earlierFolder)
	return namesIn(root, func(folder string) bool {
		text, err := readText(filepath.Join(folder, b.Kind.File()))
		return err == nil && linesIn(text) == b.statedLines
	}) != nil
}

func (b *Bug) readRecord(dir string) error {
	b.ID, b.Status = filepath.Base(dir), Open
	if above := filepath.Dir(dir); filepath.Base(above) == variantsDir && IsFolder(filepath.Dir(above)) {
		b.ID = path.Join(filepath.Base(filepath.Dir(above)), variantsDir, b.ID)
	}
	b.Title = b.ID
	file := filepath.Join(dir, RecordFile)
	text, err := readText(file)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: the record is missing; restore it, or delete the folder", file)
	}
	if err != nil {
		return err
	}
	err = b.parseRecord(file, text)
	if s := b.Signature; s.HasStack() && s.Key() == s.Place() {
		page, _ := readText(filepath.Join(dir, PageFile)) // the user may delete it
		if framed := s.WithFramesIn(string(page)); framed != s {
			b.onPage = framed
		}
	}
	return err
}

// Files returns the page and the script of a bug that has been run.
func (b *Bug) Files() []evidence.File {
	page := b.Described()
	if page.Replay == "" && b.hasInput() { // only triage knows which flags the bug needs
		page.Replay = bugpage.Command(b.Kind.File(), "--target", bugpage.AnyBuild)
	}
	files := []evidence.File{{Name: PageFile, Data: report.BugMarkdown(page)}}
	if b.Script != nil {
		files = append(files, evidence.File{Name: ScriptFile, Data: b.Script})
	}
	return files
}

// ownFiles names the files that describe a bug's reproducer.
func (b *Bug) ownFiles() []string { return []string{b.Kind.File(), PageFile, ScriptFile, timelineFile} }

// write brings a bug's folder up to date. earlier is nil for a new bug. A kill leaves no file in part, and no bug without its reproducer
// or its record.
func (b *Bug) write(dir string, earlier *Bug) error {
	if isNew := earlier == nil; isNew == IsFolder(dir) { // meanwhile, another shard has found it or the user has deleted it
		return nil
	}
	return createFolder(dir, func(dir string) error { return b.writeFiles(dir, earlier) })
}

func (b *Bug) writeFiles(dir string, earlier *Bug) error {
	if b.hasInput() && (earlier == nil || !bytes.Equal(earlier.Text, b.Text)) {
		if err := b.writeReproducer(dir); err != nil {
			return err
		}
	}
	if b.Page != nil {
		for _, f := range b.Files() {
			if err := writeIfMissing(filepath.Join(dir, f.Name), f.Data); err != nil {
				return err
			}
		}
	}
	if file := filepath.Join(dir, timelineFile); b.Timeline != nil && !exists(file) {
		if err := fileutil.Replace(file, b.Timeline()); err != nil {
			return err
		}
	}
	return b.writeRecord(filepath.Join(dir, RecordFile), earlier)
}

// writeReproducer first moves the folder's current reproducer to [earlierDir], with its page and its script.
func (b *Bug) writeReproducer(dir string) error {
	file := filepath.Join(dir, b.Kind.File())
	old, _ := readText(file) // it only names the directory
	for _, name := range b.ownFiles() {
		from := filepath.Join(dir, name)
		err := copyIfMissing(earlierDir(dir, old), dir, name)
		if err == nil && from != file {
			err = os.Remove(from)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return fileutil.Replace(file, b.Text)
}

func writeIfMissing(file string, data []byte) error {
	if exists(file) {
		return nil
	}
	return cmp.Or(os.MkdirAll(filepath.Dir(file), 0o755), fileutil.Replace(file, data))
}
