package evidence

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The replay command starts the tool the way it was started.
func TestProgram(t *testing.T) {
	checkout := must(filepath.Abs(filepath.Join("..", "..")))
	other := t.TempDir()
	setuptest.Write(t, filepath.Join(other, "go.mod"), "module example.com/server\n")
	built := "/var/go-build1392556006/b001/exe/slotdiff"
	cached := "/opt/x/.cache/go-build/21/" + strings.Repeat("0123456789abcdef", 4) + "-d/slotdiff"
	for _, tc := range []struct{ argv0, exe, folder, version, want string }{
		{"slotdiff", "/opt/x/go/bin/slotdiff", other, "v1.2.0", "slotdiff"},
		{"./bin/slotdiff", "/src/bin/slotdiff", other, "(devel)", "./bin/slotdiff"},
		{"/opt/my tools/slotdiff", "/opt/my tools/slotdiff", other, "", "'/opt/my tools/slotdiff'"},
		{"slotdiff", "/opt/x/go/bin/slotdiff", checkout, "(devel)", "slotdiff"},
		{built, built, checkout, "(devel)", "go run ./cmd/slotdiff"},
		{cached, cached, checkout, "v0.0.0-20261118-abcdef", "go run ./cmd/slotdiff"},
		{built, built, filepath.Join(checkout, "cases", "redirect"), "(devel)", "go run ../../cmd/slotdiff"},
		{built, built, filepath.Join(checkout, "cmd", "slotdiff"), "(devel)", "go run ."},
		{cached, cached, other, "v1.2.0", "go run github.com/slotdiff/slotdiff/cmd/slotdiff@v1.2.0"},
		{cached, cached, t.TempDir(), "(devel)", "go run github.com/slotdiff/slotdiff/cmd/slotdiff"},
		{"/var/go-build1/b001/evidence.test", "/var/go-build1/b001/evidence.test", checkout, "", "slotdiff"},
	} {
		if got := program(tc.argv0, tc.exe, tc.folder, tc.version); got != tc.want {
			t.Errorf("%s in %s: %q, want %q", tc.exe, tc.folder, got, tc.want)
		}
	}
}
