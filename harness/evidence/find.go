package evidence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence/mark"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Found has the directories of runs and campaigns that a merge has found.
type Found struct {
	// Finished have a summary. Unfinished are those whose process was killed, or is still running.
	Finished, Unfinished []string
}

// FindRuns returns the directories of runs and campaigns at or below paths, which is how CI systems deliver artifacts. Duplicates count once, such
// as a "latest" link that was copied as a directory.
func FindRuns(paths ...string) (found Found, _ error) {
	seen := map[string]bool{}
	for _, root := range paths {
		dir, err := filepath.EvalSymlinks(root)
		if err != nil {
			return Found{}, err
		}
		n := 0
		err = filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.IsDir() {
				return err
			}
			if IsUnfinished(name) {
				n, found.Unfinished = n+1, append(found.Unfinished, name)
				return fs.SkipDir
			}
			text, err := fileutil.ReadIn(name, "summary.json")
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			} else if err != nil {
				return err
			}
			n++
			if key := digest(text); !seen[key] {
				seen[key], found.Finished = true, append(found.Finished, name)
			}
			return fs.SkipDir
		})
		if err != nil {
			return Found{}, err
		}
		if n == 0 {
			return Found{}, fmt.Errorf("%s: no summary.json in or below this directory", root)
		}
	}
	return found, nil
}

// IsUnfinished reports whether a directory is that of a run or a campaign without a final result. That shows even if its mark is lost.
func IsUnfinished(dir string) bool {
	has := func(file string) bool {
		_, err := os.Lstat(filepath.Join(dir, file))
		return err == nil
	}
	switch name := filepath.Base(dir); {
	case mark.Exists(dir):
		return true
	case strings.HasPrefix(name, partialPrefix):
		return fileutil.IsRunName(strings.TrimPrefix(name, partialPrefix))
	case has("summary.json"):
		return false
	case !fileutil.IsRunName(name):
		return false
	}
	entries, _ := os.ReadDir(dir) // an unreadable directory has no result either
	return len(entries) == 0 || slices.ContainsFunc([]string{"log.jsonl", "state.json", "engines"}, has)
}
