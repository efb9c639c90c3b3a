package fileutil

import (
	"errors"
	"os"
	"path/filepath"
)

// StateDir returns the directory in which slotdiff remembers what this user has done: $XDG_STATE_HOME/slotdiff, or else ~/.local/state/slotdiff. It
// need not exist. Unlike the cache, it is not meant to be shared between machines or CI jobs.
func StateDir() (string, error) {
	if base := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(base) {
		return filepath.Join(base, "slotdiff"), nil
	}
	if home := os.Getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".local", "state", "slotdiff"), nil
	}
	return "", errors.New("neither XDG_STATE_HOME nor HOME is an absolute path")
}
