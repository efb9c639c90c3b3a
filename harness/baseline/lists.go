package baseline

import (
	"io/fs"
	"os"
	"path"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Dir is the directory of the built-in lists in a checkout.
const Dir = "fixtures/versions"

// BuiltIn returns the built-in lists. In a checkout it reads them from disk, so that an edit needs no new build.
func BuiltIn() ([]*Differences, error) {
	dir, prefix := os.DirFS(path.Dir(Dir)), Dir+"/"
	if !fileutil.InCheckout() {
		dir, prefix = fixtures.Versions, ""
	}
	names, err := fs.Glob(dir, "versions/*.txt")
	if err != nil {
		return nil, err
	}
	var out []*Differences
	for _, name := range names {
		text, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		d, err := ParseDifferences(prefix+path.Base(name), text)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
	}
	return out, nil
}
