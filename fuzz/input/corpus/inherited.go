package corpus

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// inheritedFile has a line for each failure that a reference was tested for: a digest, and "yes" if it had the failure too, or else "no".
const inheritedFile = "inherited.txt"

// ReadInherited returns, by digest, whether the reference has each failure that a corpus records. It skips the lines that it cannot read.
func ReadInherited(dir string) (map[string]bool, error) {
	text, err := fileutil.ReadIn(dir, inheritedFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("corpus: %w", err)
	}
	all := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 2 {
			all[words[0]] = words[1] == "yes"
		}
	}
	return all, nil
}

// AddInherited adds records of inherited failures to a corpus, and replaces those with the same digest.
func AddInherited(dir string, more map[string]bool) error {
	if len(more) == 0 {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("corpus: %w", err)
	}
	unlock, err := fileutil.Lock(dir)
	if err != nil {
		return fmt.Errorf("corpus: %w", err)
	}
	defer unlock()
	all, err := ReadInherited(dir)
	if err != nil {
		return err
	}
	maps.Copy(all, more)
	var text []byte
	for _, digest := range slices.Sorted(maps.Keys(all)) {
		text = fmt.Appendln(text, digest, map[bool]string{true: "yes", false: "no"}[all[digest]])
	}
	return write(dir, inheritedFile, text)
}

func write(dir, name string, text []byte) error {
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		err = fileutil.Replace(filepath.Join(dir, name), text)
	}
	if err != nil {
		return fmt.Errorf("corpus: %w", err)
	}
	return nil
}
