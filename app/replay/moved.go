package replay

import (
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// This file finds what a replay command names after its folder has been moved, renamed or downloaded.

const movedNote = "%s is not here; replaying %s"

// Locate returns the place in or below the current directory to which a reproducer or the folder of a bug has moved, and reports it to note. Any other
// argument, and a path that exists, is returned as it is.
func Locate(arg string, note func(format string, args ...any)) (string, error) {
	parts := strings.Split(path.Clean(filepath.ToSlash(arg)), "/")
	if len(parts) < 2 || exists(arg) || IsLine(arg) {
		return arg, nil
	}
	var moved string
	var err error
	switch parts[len(parts)-1] {
	case tracker.Case.File(): // if it is not found, a run may still have a copy; see [savedCopy]
		moved, err = one(movedReproducers(parts))
	case tracker.Trace.File(), tracker.Schedule.File():
		if moved, err = one(movedReproducers(parts)); moved == "" && err == nil {
			err = notFound(arg)
		}
	default:
		moved, err = movedBug(arg)
	}
	if moved == "" {
		return arg, err
	}
	note(movedNote, arg, moved)
	return moved, nil
}

// movedReproducers returns the files that fit the parts of a reproducer's old path best.
func movedReproducers(parts []string) []string {
	// A finding's folder is named for its cause, so the last two parts of the path identify the file. The folder of a run's case is named only for the
	// mode, such as "strict", so the path must match from "cases" on.
	least := 2
	if i := slices.Index(parts, "cases"); i >= 0 && !slices.Contains(parts[i:], "findings") {
		least = len(parts) - i
	}
	files := endingIn(".", path.Join(parts[len(parts)-least:]...))
	if files == nil {
		return inRenamedFolders(parts[len(parts)-2], parts[len(parts)-1])
	}
	for n := least + 1; n <= len(parts) && len(files) > 1; n++ {
		suffix := "/" + path.Join(parts[len(parts)-n:]...)
		closer := slices.DeleteFunc(slices.Clone(files), func(f string) bool { return !strings.HasSuffix("/"+filepath.ToSlash(f), suffix) })
		if len(closer) > 0 {
			files = closer
		}
	}
	return files
}

// inRenamedFolders returns the files of this name in the folders of a finding whose finding.json says that it was once in folder.
func inRenamedFolders(folder, name string) (files []string) {
	for _, record := range endingIn(".", findingFile) {
		var was struct {
			Path string `json:"path"`
		}
		text, err := readText(record)
		if err != nil || json.Unmarshal(text, &was) != nil { // it may belong to another program
			continue
		}
		if file := filepath.Join(filepath.Dir(record), name); path.Base(path.Dir(filepath.ToSlash(was.Path))) == folder && exists(file) {
			files = append(files, file)
		}
	}
	return files
}

// movedBug returns the folder of the bug whose ID is the last part of arg. It is empty if there is none, or if arg names a case.
func movedBug(arg string) (string, error) {
	if scenario.IsFile(arg) || IsEvidence(arg) || selection.IsSelectable(arg) {
		return "", nil
	}
	record, err := one(endingIn(".", path.Join(filepath.Base(arg), tracker.RecordFile)))
	if record == "" {
		return "", err
	}
	return filepath.Dir(record), nil
}

// savedCopy looks in and below dir for the copy that a run has saved of a case file that failed in this mode.
func savedCopy(file, mode, dir string) (string, error) {
	found, err := one(endingIn(dir, path.Join(evidence.CaseFolder(file, mode), reproFile)))
	if err == nil && found == "" {
		err = notFound(file)
	}
	return found, err
}

func notFound(file string) error {
	return fmt.Errorf("%s does not exist, and no copy of it is in or below the current directory; "+
		"go to where the run's evidence is, or pass the folder of the finding or run", file)
}
