package oracletest

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/ulikunitz/xz"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// DebianMovedOn imitates a bare machine whose mirror has none of the pinned releases. It returns the directory that is its PATH.
func DebianMovedOn(t testing.TB) (bin string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("Debian's packages run only on Linux")
	}
	bin = setuptest.BareMachine(t)
	var list bytes.Buffer
	w, err := xz.NewWriter(&list)
	if err == nil {
		_, err = fmt.Fprint(w, "Package: valkey-server\nVersion: 9.1.99-1\n")
		err = errors.Join(err, w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	mirror := t.TempDir()
	setuptest.Write(t, filepath.Join(mirror, "dists/sid/main/binary-"+runtime.GOARCH, "Packages.xz"), list.Bytes())
	t.Setenv("SLOTDIFF_DEBIAN_MIRROR", "file:"+mirror)
	return bin
}
