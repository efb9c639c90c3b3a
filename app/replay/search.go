package replay

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
