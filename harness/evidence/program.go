package evidence

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// module is this module's path, and tool is the directory of its main command.
const (
	module = "github.com/slotdiff/slotdiff"
	tool   = "cmd/slotdiff"
)

// Program returns the words that start this program again from the same directory: "slotdiff", "./bin/slotdiff" or "go run ./cmd/slotdiff".
// In a test it is "slotdiff".
var Program = sync.OnceValue(func() string {
	exe, err := os.Executable()
	if err != nil {
		exe = os.Args[0]
	}
	workDir, err := os.Getwd()
	if err != nil {
		workDir = "" // then no checkout is found
	}
	version := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		version = info.Main.Version
	}
	return program(os.Args[0], exe, workDir, version)
})

// goRun matches the paths where go run puts a program: a temporary build directory, or Go's build cache.
var goRun = lazyre.New(`/go-build[0-9]+/b[0-9]+/exe/[^/]+$|/[0-9a-f]{2}/[0-9a-f]{64}-d/[^/]+$`)

// program infers how a process was started from its argv[0], executable, working directory and module version.
func program(argv0, exe, workDir, version string) string {
	if !goRun.MatchString(filepath.ToSlash(exe)) {
		if name := strings.TrimSuffix(filepath.Base(argv0), ".exe"); strings.HasSuffix(name, ".test") {
			return filepath.Base(tool)
		}
		return quote(argv0)
	}
	if dir := toolFrom(workDir); dir != "" {
		return "go run " + quote(dir)
	}
	if version == "" || strings.HasPrefix(version, "(") { // "(devel)": go run takes what the user's go.mod names
		return "go run " + module + "/" + tool
	}
	return "go run " + module + "/" + tool + "@" + version
}

// toolFrom returns the relative path from a directory of a checkout to the command, for go run. Outside a checkout it returns "".
func toolFrom(workDir string) string {
	for root := workDir; root != ""; root = filepath.Dir(root) {
		mod, err := os.ReadFile(filepath.Join(root, "go.mod"))
		if err != nil {
			if root == filepath.Dir(root) {
				return ""
			}
			continue
		}
		if first, _, _ := strings.Cut(string(mod), "\n"); strings.TrimSpace(first) != "module "+module {
			return ""
		}
		rel, err := filepath.Rel(workDir, filepath.Join(root, filepath.FromSlash(tool)))
		if err != nil {
			return ""
		}
		if rel = filepath.ToSlash(rel); !strings.HasPrefix(rel, ".") {
			rel = "./" + rel
		}
		return rel
	}
	return ""
}
