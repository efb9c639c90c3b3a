package bundled

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// cachedDigest is [fileutil.Digest] for the running executable, which takes longer to hash than a case takes to run. The user's cache
// keeps the last digest with the file's status, which changes whenever the file is written or replaced.
func cachedDigest(exe string) (string, error) {
	var st unix.Stat_t
	cache, err := os.UserCacheDir()
	if err != nil || unix.Stat(exe, &st) != nil {
		return fileutil.Digest(exe)
	}
	file := filepath.Join(cache, "slotdiff", "executable-digest")
	status := fmt.Sprintln(st.Dev, st.Ino, st.Size, st.Mtim.Nano(), st.Ctim.Nano())
	entry, _ := os.ReadFile(file) // a missing entry matches nothing
	// The status comes last, so that an incomplete entry does not match either.
	if digest, saved, _ := strings.Cut(string(entry), " "); saved == status {
		return digest, nil
	}
	digest, err := fileutil.Digest(exe)
	if err == nil && fileutil.MakeCache(filepath.Dir(file)) == nil {
		_ = fileutil.Replace(file, []byte(digest+" "+status)) // without it, the next run hashes again
	}
	return digest, err
}
