package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// include reads the file that an include directive names, or all files that match its pattern, in name order. A pattern may match nothing.
// Mirrors config.c:loadServerConfig.
func include(path string) (string, error) {
	files := []string{path}
	if strings.ContainsAny(path, "*?[") {
		var err error
		if files, err = filepath.Glob(path); err != nil {
			return "", fmt.Errorf("invalid include pattern '%s': %w", path, err)
		}
	}
	var b strings.Builder
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			return "", fmt.Errorf("can't open config file '%s': %s", f, reason(err))
		}
		b.WriteString(strings.TrimPrefix(string(text), "\ufeff") + "\n")
	}
	return b.String(), nil
}
