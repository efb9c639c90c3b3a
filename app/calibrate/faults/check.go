package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// checker type-checks patched packages of the node, which is much faster than building them.
type checker struct {
	root     string
	packages map[string]*listed // by import path
}

// listed is a package as go list shows it.
type listed struct {
	ImportPath, Export string
	GoFiles            []string
}

// newChecker compiles the unpatched module for its export data.
func newChecker(root string) (*checker, error) {
	cmd := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Export,GoFiles", "./cmd/slotnode", "./app/calibrate/planted")
	cmd.Dir = root
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, strings.TrimSpace(stderr.String()))
	}
	c := &checker{root, map[string]*listed{}}
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		p := new(listed)
		if err := dec.Decode(p); errors.Is(err, io.EOF) {
			return c, nil
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		c.packages[p.ImportPath] = p
	}
}

// check returns the first error of each fault in an overlay, by its number. Errors outside any fault have number 0.
func (c *checker) check(o *Overlay) (map[int]error, error) {
	var dirs []string
	for name := range o.files {
		if d := path.Dir(name); !slices.Contains(dirs, d) {
			dirs = append(dirs, d)
		}
	}
	wrong := map[int]error{}
	for _, dir := range dirs {
		if err := c.checkPackage(o, dir, wrong); err != nil {
			return nil, err
		}
	}
	return wrong, nil
}

func (c *checker) checkPackage(o *Overlay, dir string, wrong map[int]error) error {
	p := c.packages["github.com/slotdiff/slotdiff/"+dir]
	if p == nil {
		return fmt.Errorf("cannot inject a fault: package %s is not part of the node", dir)
	}
	fset := token.NewFileSet()
	note := func(err error) {
		var e types.Error
		if !errors.As(err, &e) {
			wrong[0] = err
			return
		}
		at := fset.Position(e.Pos)
		spans := o.spans[at.Filename]
		i := slices.IndexFunc(spans, func(s span) bool { return s.start <= at.Offset && at.Offset < s.end })
		number := 0
		if i >= 0 {
			number = spans[i].number
		}
		if wrong[number] == nil {
			wrong[number] = err
		}
	}
	var files []*ast.File
	for _, name := range p.GoFiles {
		name = path.Join(dir, name)
		var text any // nil reads the file from disk
		where := filepath.Join(c.root, filepath.FromSlash(name))
		if patched, ok := o.files[name]; ok {
			text, where = patched, name
		}
		f, err := parser.ParseFile(fset, where, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		files = append(files, f)
	}
	conf := types.Config{Error: note, Importer: importer.ForCompiler(fset, "gc", func(name string) (io.ReadCloser, error) {
		return os.Open(c.packages[name].Export)
	})}
	_, _ = conf.Check(p.ImportPath, fset, files, nil) // note receives the errors
	return nil
}
