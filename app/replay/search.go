package replay

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
)

// maxDirs bounds a search, which may start in a home directory or a large repository.
const maxDirs = 20000

// notEvidence are directories that are large and never hold a run's evidence.
var notEvidence = []string{"node_modules", "vendor", "proc", "sys"}

// search returns the files in and below root for which match holds, the nearest first. match is given an absolute path with slashes.
// Hidden directories and links are not entered.
func search(root string, match func(file string) bool) (files []string) {
	abs, _ := filepath.Abs(root) // if this fails, match sees a relative path
	queue := []string{"."}
	for i := 0; i < len(queue) && i < maxDirs; i++ {
		entries, _ := os.ReadDir(filepath.Join(root, queue[i])) // a directory that cannot be read is skipped
		for _, e := range entries {
			rel := filepath.Join(queue[i], e.Name())
			switch {
			case e.IsDir() && !strings.HasPrefix(e.Name(), ".") && !slices.Contains(notEvidence, e.Name()):
				queue = append(queue, rel)
			case e.Type().IsRegular() && match(filepath.ToSlash(filepath.Join(abs, rel))):
				files = append(files, filepath.Join(root, rel))
			}
		}
	}
	return files
}

func endingIn(root, suffix string) []string {
	return search(root, func(file string) bool { return strings.HasSuffix(file, "/"+suffix) })
}

// one returns the first of the files if all have the same content, and "" if there are none.
func one(files []string) (string, error) {
	var first []byte
	for i, file := range files {
		text, err := readText(file)
		if err != nil {
			return "", err
		}
		if i == 0 {
			first = text
		} else if !bytes.Equal(first, text) {
			return "", fmt.Errorf("several different cases fit; name one:\n  %s", strings.Join(files[:min(maxListed, len(files))], "\n  "))
		}
	}
	if files == nil {
		return "", nil
	}
	return files[0], nil
}

// Moved looks in and below dir for a case file that is no longer at the path that a replay_cmd gives. It finds a finding's repro.case in a folder of the
// same name, or the copy that a run saved of a case that failed in this mode.
func Moved(file, mode, dir string) (string, error) {
	var files []string
	if parts := strings.Split(filepath.ToSlash(file), "/"); len(parts) > 1 && parts[len(parts)-1] == reproFile {
		// A finding's folder is named for its cause, so the last two parts of the path identify the file. The folder of a run's case is named only for the
		// mode, such as "strict", so the path must match from "cases" on.
		least := 2
		if i := slices.Index(parts, "cases"); i >= 0 && !slices.Contains(parts[i:], "findings") {
			least = len(parts) - i
		}
		files = endingIn(dir, path.Join(parts[len(parts)-least:]...))
		for n := least + 1; n <= len(parts) && len(files) > 1; n++ {
			suffix := "/" + path.Join(parts[len(parts)-n:]...)
			closer := slices.DeleteFunc(slices.Clone(files), func(f string) bool { return !strings.HasSuffix("/"+filepath.ToSlash(f), suffix) })
			if len(closer) > 0 {
				files = closer
			}
		}
	} else {
		files = endingIn(dir, path.Join(evidence.CaseFolder(file, mode), reproFile))
	}
	found, err := one(files)
	if err == nil && found == "" {
		err = fmt.Errorf("%s does not exist, and no copy of it is in or below the current directory; "+
			"go to where the run's evidence is, or pass the folder of the finding or run", file)
	}
	return found, err
}
