package faults

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// combiner writes source code that contains many faults, so that one build serves for all. planted.Env selects those of a process.
//
// A fault changes the bodies of functions, or the values of constants. Each changed function first switches to the body for the selected
// fault:
//
//	func (n *Node) quorum() int {
//		switch planted.Among(17) {
//		case 17:
//			return func() int { return (n.size + 1) / 2 }()
//		}
//		return n.size/2 + 1
//	}
//
// A changed constant is declared again in the fault's copy of every function that uses it.
type combiner struct {
	src   *sources
	fset  *token.FileSet
	files map[string]*ast.File // by path in the module
	units map[unitKey]*unit

	bodies map[string][]*ast.FuncLit // functions of the files that were searched
}

// unit is an outermost function with a body.
type unit struct {
	unitKey
	close    int    // offset of the closing brace
	results  string // as they are written, with parentheses
	variants []*variant
	marks    []mark // of its own body
}

// mark is a change that records what is reached. Its compile errors are reported under -number.
type mark struct {
	change
	number int
}

type unitKey struct {
	file string
	open int // offset of the opening brace
}

// variant is the body of a unit with a fault.
type variant struct {
	number  int
	consts  []string // declarations
	changes []change
}

func newCombiner(src *sources) *combiner {
	return &combiner{src, token.NewFileSet(), map[string]*ast.File{}, map[unitKey]*unit{}, map[string][]*ast.FuncLit{}}
}

func (c *combiner) parse(file string) (*ast.File, error) {
	if f := c.files[file]; f != nil {
		return f, nil
	}
	text, err := c.src.read(file)
	if err != nil {
		return nil, err
	}
	f, err := parser.ParseFile(c.fset, file, text, parser.SkipObjectResolution)
	if err == nil {
		c.files[file] = f
	}
	return f, err
}

func (c *combiner) offset(p token.Pos) int { return c.fset.Position(p).Offset }

// add adds a fault. Numbers start at 1.
func (c *combiner) add(number int, list []change) error {
	for _, ch := range list {
		f, err := c.parse(ch.file)
		if err != nil {
			return err
		}
		if u := c.unitAt(ch.file, ch.start, ch.end); u != nil {
			v := u.variant(number)
			v.changes = append(v.changes, ch)
		} else if spec := c.constAt(f, ch.start, ch.end); spec != nil {
			if err := c.addConst(number, ch, spec); err != nil {
				return err
			}
		} else {
			return fmt.Errorf("%s: only the body of a function and the value of a constant can be changed", c.at(ch))
		}
	}
	return nil
}

func (c *combiner) at(ch change) string {
	text, _ := c.src.read(ch.file)
	return fmt.Sprintf("%s:%d", ch.file, 1+strings.Count(text[:ch.start], "\n"))
}

// variant returns the unit's body for a fault, which starts as an unchanged copy.
func (u *unit) variant(number int) *variant {
	if i := slices.IndexFunc(u.variants, func(v *variant) bool { return v.number == number }); i >= 0 {
		return u.variants[i]
	}
	v := &variant{number: number}
	u.variants = append(u.variants, v)
	return v
}

// unitAt returns the unit whose body contains the bytes from start to end, or nil. The file must have been parsed.
func (c *combiner) unitAt(file string, start, end int) (found *unit) {
	if c.bodies[file] == nil {
		c.eachFunction(c.files[file], func(body *ast.BlockStmt, typ *ast.FuncType) {
			c.bodies[file] = append(c.bodies[file], &ast.FuncLit{Type: typ, Body: body})
		})
	}
	for _, f := range c.bodies[file] {
		if open, close := c.offset(f.Body.Lbrace), c.offset(f.Body.Rbrace); open < start && end <= close {
			return c.unit(file, f.Body, f.Type)
		}
	}
	return nil
}

func (c *combiner) unit(file string, body *ast.BlockStmt, typ *ast.FuncType) *unit {
	key := unitKey{file, c.offset(body.Lbrace)}
	u := c.units[key]
	if u == nil {
		u = &unit{unitKey: key, close: c.offset(body.Rbrace)}
		if r := typ.Results; r != nil {
			text, _ := c.src.read(file)
			u.results = text[c.offset(r.Pos()):c.offset(r.End())]
		}
		c.units[key] = u
	}
	return u
}

// eachFunction visits the outermost functions of a file.
func (c *combiner) eachFunction(f *ast.File, visit func(*ast.BlockStmt, *ast.FuncType)) {
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Body != nil {
				visit(n.Body, n.Type)
			}
			return false
		case *ast.FuncLit:
			visit(n.Body, n.Type)
			return false
		}
		return true
	})
}

// constAt returns the constant whose declaration contains the bytes from start to end, or nil.
func (c *combiner) constAt(f *ast.File, start, end int) *ast.ValueSpec {
	for _, d := range f.Decls {
		if d, ok := d.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, s := range d.Specs {
				if s := s.(*ast.ValueSpec); c.offset(s.Pos()) <= start && end <= c.offset(s.End()) {
					return s
				}
			}
		}
	}
	return nil
}

// addConst changes the value of a constant in every function that uses it.
func (c *combiner) addConst(number int, ch change, spec *ast.ValueSpec) error {
	if len(spec.Names) != 1 || len(spec.Values) != 1 || spec.Names[0].IsExported() {
		return fmt.Errorf("%s: only a constant that has a value of its own and is not exported can be changed", c.at(ch))
	}
	text, _ := c.src.read(ch.file)
	decl := "const " + apply(text, c.offset(spec.Pos()), c.offset(spec.End()), []change{ch})
	name := spec.Names[0].Name
	uses := func(n ast.Node) (found bool) {
		ast.Inspect(n, func(n ast.Node) bool {
			id, ok := n.(*ast.Ident)
			found = found || ok && id.Name == name && id != spec.Names[0]
			return !found
		})
		return found
	}
	files, err := c.packageFiles(path.Dir(ch.file))
	if err != nil {
		return err
	}
	for _, file := range files {
		f, err := c.parse(file)
		if err != nil {
			return err
		}
		c.eachFunction(f, func(body *ast.BlockStmt, typ *ast.FuncType) {
			if uses(body) {
				v := c.unit(file, body, typ).variant(number)
				v.consts = append(v.consts, decl)
			}
		})
		for _, d := range f.Decls {
			if d, ok := d.(*ast.GenDecl); ok && d.Tok == token.CONST && uses(d) {
				return fmt.Errorf("%s: cannot change this constant, because other constants depend on this one", c.at(ch))
			}
		}
	}
	return nil
}

// packageFiles lists the files of a package that are built here, by their paths in the module.
func (c *combiner) packageFiles(dir string) ([]string, error) {
	abs := filepath.Join(c.src.root, filepath.FromSlash(dir))
	entries, err := os.ReadDir(abs)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".go") || strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		if ok, err := build.Default.MatchFile(abs, e.Name()); err != nil {
			return nil, err
		} else if ok {
			out = append(out, path.Join(dir, e.Name()))
		}
	}
	return out, nil
}

// Overlay is patched source code of the module, with faults that a process can select.
type Overlay struct {
	root  string
	files map[string]string // by path in the module
	spans map[string][]span // the text of each fault, by file and in order
}

type span struct{ start, end, number int }

const plantedImport = `; import planted "github.com/slotdiff/slotdiff/app/calibrate/planted"`

// overlay writes all files that have a fault.
func (c *combiner) overlay() *Overlay {
	o := &Overlay{c.src.root, map[string]string{}, map[string][]span{}}
	byFile := map[string][]*unit{}
	for _, u := range c.units {
		byFile[u.file] = append(byFile[u.file], u)
	}
	for file, units := range byFile {
		slices.SortFunc(units, func(a, b *unit) int { return a.open - b.open })
		text, _ := c.src.read(file)
		var b strings.Builder
		at := c.offset(c.files[file].Name.End())
		b.WriteString(text[:at] + plantedImport)
		for _, u := range units {
			b.WriteString(text[at : u.open+1])
			o.spans[file] = append(o.spans[file], u.write(&b, text)...)
			o.spans[file] = append(o.spans[file], u.writeMarked(&b, text)...)
			at = u.close
		}
		b.WriteString(text[at:])
		o.files[file] = b.String()
	}
	return o
}

// write writes the switch that precedes the unit's own body, and returns the span of each fault.
func (u *unit) write(b *strings.Builder, text string) (spans []span) {
	b.WriteString(" switch planted.Among(")
	for _, v := range u.variants {
		b.WriteString(strconv.Itoa(v.number) + ",")
	}
	b.WriteString(") {")
	for _, v := range u.variants {
		start := b.Len()
		b.WriteString("\ncase " + strconv.Itoa(v.number) + ": ")
		if u.results != "" {
			b.WriteString("return ")
		}
		b.WriteString("func() " + u.results + " {\n")
		for _, d := range v.consts {
			b.WriteString(d + "\n")
		}
		b.WriteString(apply(text, u.open+1, u.close, v.changes) + "\n}()")
		if u.results == "" {
			b.WriteString("; return")
		}
		spans = append(spans, span{start, b.Len(), v.number})
	}
	b.WriteString("\n}\n")
	return spans
}

// writeMarked writes the unit's own body with its marks, and returns their spans.
func (u *unit) writeMarked(b *strings.Builder, text string) (spans []span) {
	slices.SortStableFunc(u.marks, func(a, b mark) int { return cmp.Or(a.start-b.start, a.end-b.end) })
	at := u.open + 1
	for _, m := range u.marks {
		b.WriteString(text[at:m.start])
		start := b.Len()
		b.WriteString(m.text)
		spans = append(spans, span{start, b.Len(), -m.number})
		at = m.end
	}
	b.WriteString(text[at:u.close])
	return spans
}

// Combine injects faults into the source of the module at root. faults[0] gets number 1 of planted.Env.
func Combine(root string, faults []Fault) (*Overlay, error) {
	c, err := combine(root, faults)
	if err != nil {
		return nil, err
	}
	return c.overlay(), nil
}

func combine(root string, faults []Fault) (*combiner, error) {
	src, err := openSources(root)
	if err != nil {
		return nil, err
	}
	c := newCombiner(src)
	var broken []error
	for i := range faults {
		list, err := faults[i].changes(src)
		if err == nil {
			err = c.add(i+1, list)
		}
		if err != nil {
			broken = append(broken, fmt.Errorf("fault %s: %w", faults[i].Name, err))
		}
	}
	return c, errors.Join(broken...)
}
