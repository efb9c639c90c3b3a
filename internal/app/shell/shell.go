// Package shell says which programs a pasted line of bash starts, with which arguments and input. It expands words and unrolls loops as
// bash does, but it starts nothing and reads neither files nor the environment. Package importer gives the programs their meaning.
package shell

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// Run is one start of a program.
type Run struct {
	// Program is its name without a directory or ".exe". Wrappers such as sudo and docker exec are removed.
	Program string
	Args    []string
	// Machine is the container, pod or host on which a wrapper starts it, or empty.
	Machine string
	Stdin   Input
	// Filtered is set if its output goes to a pipe, a file or a variable.
	Filtered bool
}

// Input is the standard input of a program. The zero value is the terminal.
type Input struct {
	Text string
	// Redirected is set for any input but the terminal, and Unknown for that of a file or of another program.
	Redirected, Unknown bool
}

// ErrIncomplete is returned for a text that continues on the next line.
var ErrIncomplete = errors.New("the command is incomplete")

// Shell keeps variables and functions from one line to the next.
type Shell struct {
	// Substitute returns the output of a command substitution, given its text and the programs that it starts. If ok is true, those
	// programs are not reported.
	Substitute func(source string, runs []Run) (output string, ok bool)
	// Note receives what could not be followed.
	Note func(text string)

	variables variables
	functions map[string]*syntax.Stmt
	runs      []Run
	steps     int
	depth     int
	machine   string
}

// A line may take this many statements and rounds of loops, and nest this many functions and shells.
const maxSteps, maxDepth = 50_000, 16

var errTooLong = errors.New("the rest of a long loop was left out")

// placeholder matches "<node-id>", which people write for a value. It is no redirection.
var placeholder = regexp.MustCompile(`<[\w-]+>`)

// IsPlaceholder reports whether a word starts with a placeholder, such as "<port>".
func IsPlaceholder(word string) bool {
	return strings.HasPrefix(word, "<") && placeholder.MatchString(word)
}

// The shell sees these private characters in place of the brackets of a placeholder.
const openBracket, closeBracket = "\uE000", "\uE001"

var brackets = strings.NewReplacer(openBracket, "<", closeBracket, ">")

func parse(text string) (*syntax.File, error) {
	text = placeholder.ReplaceAllStringFunc(text, func(p string) string { return openBracket + p[1:len(p)-1] + closeBracket })
	file, err := syntax.NewParser().Parse(strings.NewReader(text+"\n"), "")
	if syntax.IsIncomplete(err) || err == nil && strings.HasSuffix(text, `\`) && !strings.HasSuffix(text, `\\`) {
		return nil, ErrIncomplete
	}
	if e, ok := errors.AsType[syntax.ParseError](err); ok {
		if strings.Contains(e.Text, "unclosed here-document") {
			return nil, ErrIncomplete
		}
		return nil, errors.New(e.Text)
	}
	return file, err
}

// Read returns the programs that a text starts, in order. The error is for a text that bash would not accept.
func (sh *Shell) Read(text string) ([]Run, error) {
	file, err := parse(text)
	if err != nil {
		return nil, err
	}
	if sh.variables == nil {
		sh.variables, sh.functions = variables{}, map[string]*syntax.Stmt{}
	}
	sh.runs, sh.steps = nil, 0
	if err := sh.statements(file.Stmts, streams{}); err != nil {
		sh.Note(err.Error())
	}
	return sh.runs, nil
}

// Defines reports whether an earlier line defined a function or a variable with this name.
func (sh *Shell) Defines(name string) bool {
	return sh.functions[name] != nil || sh.variables[name].IsSet()
}

// streams are the input and output of a statement.
type streams struct {
	in  Input
	out *Input // collects the output; nil for the terminal
}

func (sh *Shell) statements(list []*syntax.Stmt, s streams) error {
	for _, st := range list {
		if err := sh.statement(st, s); err != nil {
			return err
		}
	}
	return nil
}

func (sh *Shell) statement(st *syntax.Stmt, s streams) (err error) {
	sh.steps++
	if sh.steps > maxSteps {
		return errTooLong
	}
	if s, err = sh.redirect(st.Redirs, s); err != nil {
		return err
	}
	switch c := st.Cmd.(type) {
	case nil:
	case *syntax.CallExpr:
		return sh.call(c, s)
	case *syntax.BinaryCmd:
		return sh.binary(c, s)
	case *syntax.Block:
		return sh.statements(c.Stmts, s)
	case *syntax.Subshell:
		return sh.statements(c.Stmts, s)
	case *syntax.TimeClause:
		if c.Stmt != nil {
			return sh.statement(c.Stmt, s)
		}
	case *syntax.DeclClause:
		return sh.assign(c.Args)
	case *syntax.FuncDecl:
		if c.Name != nil {
			sh.functions[c.Name.Value] = c.Body
		}
	case *syntax.ForClause:
		return sh.loop(c, s)
	case *syntax.ArithmCmd:
		_, err = expand.Arithm(sh.config(), c.X)
	case *syntax.WhileClause:
		sh.Note("the body of a while loop is imported once")
		return sh.statements(c.Do, s)
	default:
		sh.Note("skipped: what a condition of the shell does depends on the answers")
	}
	return err
}

func (sh *Shell) binary(c *syntax.BinaryCmd, s streams) error {
	switch c.Op {
	case syntax.AndStmt:
		return sh.statements([]*syntax.Stmt{c.X, c.Y}, s)
	case syntax.OrStmt: // redis-cli succeeds even if the answer is an error
		return sh.statement(c.X, s)
	}
	pipe := Input{Redirected: true}
	if err := sh.statement(c.X, streams{s.in, &pipe}); err != nil {
		return err
	}
	return sh.statement(c.Y, streams{pipe, s.out})
}

func (sh *Shell) redirect(list []*syntax.Redirect, s streams) (_ streams, err error) {
	for _, r := range list {
		switch r.Op {
		case syntax.Hdoc, syntax.DashHdoc:
			s.in = Input{Redirected: true}
			if r.Hdoc != nil && r.Word.Lit() != "" && !strings.Contains(r.Word.Lit(), `\`) {
				s.in.Text, err = expand.Document(sh.config(), r.Hdoc)
			} else if r.Hdoc != nil { // a quoted delimiter turns expansion off
				s.in.Text = r.Hdoc.Lit()
			}
		case syntax.WordHdoc:
			s.in = Input{Redirected: true}
			s.in.Text, err = expand.Literal(sh.config(), r.Word)
		case syntax.RdrIn:
			s.in = Input{Redirected: true, Unknown: true}
		case syntax.RdrOut, syntax.AppOut, syntax.RdrAll, syntax.AppAll:
			if r.N == nil || r.N.Value == "1" {
				s.out = &Input{}
			}
		}
		if err != nil {
			break
		}
	}
	return s, err
}

func (sh *Shell) loop(c *syntax.ForClause, s streams) error {
	if each, ok := c.Loop.(*syntax.WordIter); ok {
		values, err := sh.fields(each.Items)
		for i := 0; i < len(values) && err == nil; i++ {
			sh.variables.setString(each.Name.Value, values[i])
			err = sh.statements(c.Do, s)
		}
		return err
	}
	counted := c.Loop.(*syntax.CStyleLoop) // the only other kind
	evaluate := func(x syntax.ArithmExpr) (int, error) {
		if x == nil {
			return 1, nil
		}
		return expand.Arithm(sh.config(), x)
	}
	_, err := evaluate(counted.Init)
	for err == nil && len(c.Do) > 0 {
		var more int
		if more, err = evaluate(counted.Cond); more == 0 || err != nil {
			break
		}
		if err = sh.statements(c.Do, s); err == nil {
			_, err = evaluate(counted.Post)
		}
	}
	return err
}

func (sh *Shell) assign(list []*syntax.Assign) error {
	for _, a := range list {
		switch {
		case a.Name == nil, a.Naked:
		case a.Array != nil:
			var words []*syntax.Word
			for _, elem := range a.Array.Elems {
				if elem.Value != nil {
					words = append(words, elem.Value)
				}
			}
			values, err := sh.fields(words)
			if err != nil {
				return err
			}
			sh.variables[a.Name.Value] = expand.Variable{Set: true, Kind: expand.Indexed, List: values}
		default:
			value, err := expand.Literal(sh.config(), a.Value)
			if err != nil {
				return err
			}
			if a.Append {
				value = sh.variables[a.Name.Value].Str + value
			}
			if len(value) > maxText {
				return errTooLong
			}
			sh.variables.setString(a.Name.Value, value)
		}
	}
	return nil
}

// maxText is the size of the longest value of a variable or output of a command.
const maxText = 16 << 20

func (sh *Shell) fields(words []*syntax.Word) ([]string, error) {
	for _, w := range words {
		syntax.Walk(w, sh.nameUnset)
	}
	var list []string
	for field, err := range expand.FieldsSeq(sh.config(), words...) {
		if err != nil {
			return nil, fmt.Errorf("skipped: %w", err)
		}
		if len(list) == maxSteps {
			sh.Note(errTooLong.Error())
			break
		}
		list = append(list, brackets.Replace(field))
	}
	return list, nil
}

// nameUnset gives a variable that the text has not set its own name as a value, because it stands for something that the report omits.
func (sh *Shell) nameUnset(n syntax.Node) bool {
	if p, ok := n.(*syntax.ParamExp); ok && p.Param != nil && p.Exp == nil && !sh.variables[p.Param.Value].IsSet() {
		sh.variables.setString(p.Param.Value, "$"+p.Param.Value)
	}
	_, isSubstitution := n.(*syntax.CmdSubst) // it may set variables before it uses them
	return !isSubstitution
}

// Unset returns the first variable in a word that the text never set, such as "$PORT", or "".
func (sh *Shell) Unset(word string) string {
	for _, ref := range reference.FindAllString(word, -1) {
		if sh.variables[ref[1:]].Str == ref {
			return ref
		}
	}
	return ""
}

var reference = regexp.MustCompile(`\$\w+`)

func (sh *Shell) config() *expand.Config {
	return &expand.Config{
		Env: sh.variables, CmdSubst: sh.substitute,
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return "", errors.New("a process substitution") },
	}
}

func (sh *Shell) substitute(w io.Writer, c *syntax.CmdSubst) error {
	first := len(sh.runs)
	var out Input
	if err := sh.statements(c.Stmts, streams{out: &out}); err != nil {
		return err
	}
	if out.Unknown {
		var source strings.Builder
		if err := syntax.NewPrinter(syntax.SingleLine(true)).Print(&source, c); err != nil {
			return err
		}
		var ok bool
		if out.Text, ok = sh.Substitute(source.String(), slices.Clone(sh.runs[first:])); ok {
			sh.runs = sh.runs[:first]
		}
	}
	_, err := io.WriteString(w, out.Text)
	return err
}

// variables implements [expand.WriteEnviron].
type variables map[string]expand.Variable

func (v variables) Get(name string) expand.Variable {
	if user, ok := strings.CutPrefix(name, "HOME "); ok { // or the expansion of ~user would read this machine's accounts
		return expand.Variable{Set: true, Kind: expand.String, Str: "~" + user}
	}
	return v[name]
}

func (v variables) Each(yield func(string, expand.Variable) bool) {
	for name, value := range v {
		if !yield(name, value) {
			return
		}
	}
}

func (v variables) Set(name string, value expand.Variable) error {
	v[name] = value
	return nil
}

func (v variables) setString(name, value string) {
	v[name] = expand.Variable{Set: true, Kind: expand.String, Str: value}
}
