package faults

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Mutated are the directories and files in which a case should catch every small change: slot ownership, routing and saved state.
var Mutated = []string{
	"node/cluster", "node/nodesconf", "node/command/route.go", "node/command/block.go",
}

// Mutant is a small, mechanical change to the node's source.
type Mutant struct {
	File string `json:"file"`
	Line int    `json:"line"`
	Func string `json:"func"`
	// Kind is what was changed: a boundary, a constant, a condition or a statement.
	Kind string `json:"kind"`
	Old  string `json:"old"`
	New  string `json:"new"`
	// Nth distinguishes equal changes in one function. It starts at 1.
	Nth int `json:"nth"`

	// Site is the number that a process marks when the change would have made a difference. If that cannot be traced, the process marks it when
	// the changed statement is reached.
	Site int `json:"-"`

	change     change
	site       int // the offset of the changed statement, or -1 for a constant
	body       string
	tracepoint *tracepoint // nil if only the statement can be traced
}

// Key identifies the mutant as long as its function is unchanged.
func (m *Mutant) Key() string {
	key := m.File + " " + m.Func + ": " + m.Old + " => " + m.New
	if m.Nth > 1 {
		key += " #" + strconv.Itoa(m.Nth)
	}
	return key
}

// String returns the location and the change.
func (m *Mutant) String() string {
	return fmt.Sprintf("%s:%d %s: %s => %s", m.File, m.Line, m.Func, m.Old, m.New)
}

// mutator walks functions and notes what can be changed.
type mutator struct {
	c          *combiner
	file       string
	text       string
	fn         string
	body       string // digest of the function
	site       int
	pure       purity
	tracepoint *tracepoint
	quiet      map[string]bool // local functions that only log
	seen       map[string]int
	out        []Mutant
}

// mutants lists all changes of the given files and directories, in source order.
func (c *combiner) mutants(where []string) ([]Mutant, error) {
	var files []string
	for _, w := range where {
		if strings.HasSuffix(w, ".go") {
			files = append(files, w)
			continue
		}
		list, err := c.packageFiles(w)
		if err != nil {
			return nil, err
		}
		files = append(files, list...)
	}
	m := &mutator{c: c, pure: purity{}, seen: map[string]int{}}
	var parsed []*ast.File
	for _, file := range files {
		f, err := c.parse(file)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, f)
	}
	m.pure.learn(parsed)
	for i, file := range files {
		f := parsed[i]
		m.file = file
		m.text, _ = c.src.read(file)
		for _, d := range f.Decls {
			switch d := d.(type) {
			case *ast.FuncDecl:
				if d.Body != nil {
					m.fn, m.body, m.quiet = funcName(d), digest(m.source(d)), map[string]bool{}
					m.block(d.Body.List)
				}
			case *ast.GenDecl:
				if d.Tok == token.CONST {
					m.constants(d)
				}
			}
		}
	}
	return m.out, nil
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:6])
}

func funcName(d *ast.FuncDecl) string {
	if d.Recv == nil || len(d.Recv.List) == 0 {
		return d.Name.Name
	}
	t := d.Recv.List[0].Type
	if star, ok := t.(*ast.StarExpr); ok {
		t = star.X
	}
	if id, ok := t.(*ast.Ident); ok {
		return id.Name + "." + d.Name.Name
	}
	return d.Name.Name
}

// constants changes unexported integer constants.
func (m *mutator) constants(d *ast.GenDecl) {
	for _, s := range d.Specs {
		s := s.(*ast.ValueSpec)
		if len(s.Names) != 1 || len(s.Values) != 1 || s.Names[0].IsExported() {
			continue
		}
		if lit, ok := s.Values[0].(*ast.BasicLit); ok && lit.Kind == token.INT {
			m.fn, m.body, m.site = s.Names[0].Name, digest(m.source(s)), -1
			m.number(lit)
		}
	}
}

// add notes a change of the text of some nodes.
func (m *mutator) add(kind string, from, to token.Pos, text string) {
	start, end := m.c.offset(from), m.c.offset(to)
	old := strings.Join(strings.Fields(m.text[start:end]), " ")
	mut := Mutant{
		File: m.file, Line: 1 + strings.Count(m.text[:start], "\n"), Func: m.fn, Kind: kind,
		Old: old, New: strings.Join(strings.Fields(text), " "),
		change: change{m.file, start, end, text}, site: m.site, body: m.body,
	}
	if s := m.tracepoint; s != nil && s.start <= start && end <= s.end {
		mut.tracepoint = s
	}
	m.seen[mut.Key()]++
	mut.Nth = m.seen[mut.Key()]
	m.out = append(m.out, mut)
}

// block changes the statements of a list.
func (m *mutator) block(list []ast.Stmt) {
	for _, s := range list {
		if _, isCase := s.(*ast.CaseClause); !isCase { // no statement can precede a case clause
			m.site = m.c.offset(s.Pos())
		}
		m.statement(s)
	}
}

func (m *mutator) statement(s ast.Stmt) {
	site := m.site
	defer func() { m.site = site }()
	switch s := s.(type) {
	case *ast.ExprStmt:
		if !m.isLog(s.X) {
			m.drop(s)
		}
	case *ast.IncDecStmt:
		m.drop(s)
	case *ast.AssignStmt:
		if s.Tok != token.DEFINE {
			m.drop(s)
		} else if f, ok := s.Rhs[0].(*ast.FuncLit); ok && len(f.Body.List) == 1 {
			only, ok := f.Body.List[0].(*ast.ExprStmt)
			m.quiet[m.source(s.Lhs[0])] = ok && m.isLog(only.X)
		}
	case *ast.BranchStmt:
		if s.Tok == token.CONTINUE || s.Tok == token.BREAK {
			m.drop(s)
		}
	}
	m.inside(s)
}

// drop deletes a statement. Its operands stay in use, so that the rest compiles.
func (m *mutator) drop(s ast.Stmt) {
	var text strings.Builder
	if a, ok := s.(*ast.AssignStmt); ok {
		for _, e := range a.Rhs {
			text.WriteString(strings.Repeat("_, ", len(a.Lhs)-len(a.Rhs)) + "_ = " + m.source(e) + "; ")
		}
	}
	m.add("statement", s.Pos(), s.End(), text.String())
	last := &m.out[len(m.out)-1]
	last.New = "" // the user sees a plain deletion
	last.tracepoint = nil
	if a, ok := s.(*ast.AssignStmt); ok && len(a.Lhs) == 1 && len(a.Rhs) == 1 && m.pure.expr(a.Lhs[0]) && m.pure.expr(a.Rhs[0]) {
		was, is := m.source(a.Lhs[0]), m.source(a.Rhs[0])
		if op := strings.TrimSuffix(a.Tok.String(), "="); op != "" {
			is = was + op + "(" + is + ")"
		}
		last.tracepoint = &tracepoint{start: m.c.offset(s.Pos()), assign: was + " != " + is}
	}
}

// isLog reports whether an expression only writes to the log, which has no effect that another node or a client could see.
func (m *mutator) isLog(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	switch f := call.Fun.(type) {
	case *ast.Ident:
		return m.quiet[f.Name]
	case *ast.SelectorExpr:
		return strings.HasPrefix(f.Sel.Name, "log")
	}
	return false
}

func (m *mutator) source(n ast.Node) string { return m.text[m.c.offset(n.Pos()):m.c.offset(n.End())] }

// inside changes the expressions of a statement and the statements in it.
func (m *mutator) inside(s ast.Stmt) {
	ast.Inspect(s, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok {
			m.measure(e)
		}
		switch n := n.(type) {
		case *ast.BlockStmt:
			site := m.site
			m.block(n.List)
			m.site = site
			return false
		case *ast.CaseClause:
			site := m.site
			for _, e := range n.List {
				m.inside(&ast.ExprStmt{X: e})
			}
			m.block(n.Body)
			m.site = site
			return false
		case *ast.CallExpr:
			if m.isLog(n) {
				return false
			}
		case *ast.IfStmt:
			m.tracepoint = nil
			m.condition(n.Cond)
		case *ast.BinaryExpr:
			m.binary(n)
		case *ast.BasicLit:
			if n.Kind == token.INT {
				m.number(n)
			}
		case *ast.Ident:
			if n.Name == "true" || n.Name == "false" {
				m.add("constant", n.Pos(), n.End(), map[string]string{"true": "false", "false": "true"}[n.Name])
			}
		}
		return true
	})
}

// condition negates a condition that no other rule changes.
func (m *mutator) condition(e ast.Expr) {
	if _, ok := e.(*ast.BinaryExpr); !ok {
		m.add("condition", e.Pos(), e.End(), "!("+m.source(e)+")")
	}
}

// aboutTime matches comparisons of times and durations, in which no case could see a difference of one millisecond.
var aboutTime = lazyre.New(`\b(now|age|timeout|[a-z]+Time|[a-z]+Delay)\b`)

// other maps an operator to the kind of its mutant and its replacement.
var other = map[token.Token][2]string{
	token.LSS: {"boundary", "<="}, token.LEQ: {"boundary", "<"}, token.GTR: {"boundary", ">="}, token.GEQ: {"boundary", ">"},
	token.EQL: {"condition", "!="}, token.NEQ: {"condition", "=="},
	token.ADD: {"constant", "-"}, token.SUB: {"constant", "+"}, token.MUL: {"constant", "/"}, token.QUO: {"constant", "*"},
}

func (m *mutator) binary(n *ast.BinaryExpr) {
	switch n.Op {
	case token.LAND, token.LOR: // either side alone
		m.add("condition", n.Pos(), n.End(), m.source(n.X))
		m.add("condition", n.Pos(), n.End(), m.source(n.Y))
	default:
		if to, ok := other[n.Op]; ok && !(to[0] == "boundary" && aboutTime.MatchString(m.source(n))) {
			m.add(to[0], n.Pos(), n.End(), m.source(n.X)+" "+to[1]+" "+m.source(n.Y))
		}
	}
}

// number adds 1 to a number, and also turns 1 into 0. It doubles a large one, because most of those are milliseconds.
func (m *mutator) number(lit *ast.BasicLit) {
	n, err := strconv.ParseInt(lit.Value, 0, 64)
	if err != nil {
		return
	}
	greater := n + 1
	if n >= 100 {
		greater = 2 * n
	}
	m.add("constant", lit.Pos(), lit.End(), strconv.FormatInt(greater, 10))
	if n == 1 {
		m.add("constant", lit.Pos(), lit.End(), "0")
	}
}

// Mutate injects all mutants of some files and directories into the source of the module at root, numbered from 1 for planted.Env. Those
// that do not compile are left out. The overlay also records which statements a process reaches: see planted.Reach.
func Mutate(root string, where []string) (*Overlay, []Mutant, error) {
	src, err := openSources(root)
	if err != nil {
		return nil, nil, err
	}
	check, err := newChecker(src.root)
	if err != nil {
		return nil, nil, err
	}
	list, err := newCombiner(src).mutants(where)
	if err != nil {
		return nil, nil, err
	}
	for {
		c := newCombiner(src)
		refused := map[int]error{}
		for i := range list {
			if err := c.add(i+1, []change{list[i].change}); err != nil {
				refused[i+1] = err // a constant that others depend on
			}
		}
		c.mark(list)
		o := c.overlay()
		wrong, err := check.check(o)
		if err != nil {
			return nil, nil, err
		}
		if err := wrong[0]; err != nil {
			return nil, nil, err
		}
		maps.Copy(wrong, refused)
		if len(wrong) == 0 {
			return o, list, nil
		}
		kept := list[:0:0]
		for i, m := range list {
			if m.tracepoint != nil && wrong[-m.tracepoint.number] != nil {
				m.tracepoint = nil // it cannot be compared
			}
			if wrong[i+1] == nil {
				kept = append(kept, m)
			}
		}
		list = kept
	}
}

// mark makes each unit record which changes would have made a difference or, without a tracepoint, which statements are reached. A statement
// has the number of its first such mutant. A constant is reached at the start of any function that uses it.
func (c *combiner) mark(list []Mutant) {
	first := map[unitKey]int{} // by file and place of the statement
	traced := map[*tracepoint][]int{}
	for i := range list {
		m := &list[i]
		m.Site = i + 1
		switch {
		case m.site < 0:
		case m.tracepoint != nil:
			traced[m.tracepoint] = append(traced[m.tracepoint], i+1)
		default:
			at := unitKey{m.File, m.site}
			if first[at] == 0 {
				first[at] = i + 1
				u := c.unitAt(m.File, m.site, m.site)
				u.marks = append(u.marks, mark{reached(m.File, m.site, i+1), 0})
			}
			m.Site = first[at]
		}
	}
	for point, numbers := range traced {
		file := list[numbers[0]-1].File
		text, _ := c.src.read(file)
		point.number = numbers[0]
		u := c.unitAt(file, point.start, point.start)
		u.marks = append(u.marks, mark{tracepointText(text, file, point, numbers, list), numbers[0]})
	}
	for _, u := range c.units {
		for _, v := range u.variants {
			if len(v.consts) > 0 {
				u.marks = append(u.marks, mark{reached(u.file, u.open+1, v.number), 0})
			}
		}
	}
}

func reached(file string, at, number int) change {
	return change{file, at, at, " planted.Reach(" + strconv.Itoa(number) + "); "}
}
