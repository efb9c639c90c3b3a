package fileutil

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// MakeCache creates a directory in the user's cache. If it cannot be written, the error says how to choose another cache.
func MakeCache(dir string) error {
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		err = unix.Access(dir, unix.W_OK)
	}
	if err == nil {
		return nil
	}
	variable := "XDG_CACHE_HOME"
	if runtime.GOOS == "darwin" { // os.UserCacheDir ignores that variable there
		variable = "HOME"
	}
	return fmt.Errorf("cannot write to the cache %s: %w; set %s to a writable directory", dir, err, variable)
}
