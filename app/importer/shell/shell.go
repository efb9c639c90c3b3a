// Package shell says which programs a pasted line of bash starts, with which arguments and input. It expands words and unrolls loops as
// bash does, but it starts nothing and reads neither files nor the environment. Package importer gives the programs their meaning.
package shell

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Run is one start of a program.
type Run struct {
	// Program is the program's name without a directory or ".exe". Wrappers such as sudo and docker exec are removed.
	Program string
	Args    []string
	// Machine is the container, pod or host on which a command such as docker exec or ssh starts the program, or empty.
	Machine string
	Stdin   Input
	// Filtered is set if the program's output goes to a pipe, a file or a variable.
	Filtered bool
}

// Input is the standard input of a program. The zero value is the terminal.
type Input struct {
	Text string
	// Redirected is set for any input but the terminal. Unknown is set if the input comes from a file or another program, so that Text does not have it.
	Redirected, Unknown bool
}

// ErrIncomplete is returned for a text that continues on the next line.
var ErrIncomplete = errors.New("the command is incomplete")

// Shell keeps variables and functions from one line to the next.
type Shell struct {
	// Substitute returns the output of a command substitution, given its source text and the programs that it starts. If ok is true, those programs are
	// left out of the result of Read.
	Substitute func(source string, runs []Run) (output string, ok bool)
	// Note receives a message about each part of the text that the shell skips or simplifies.
	Note func(text string)
	// Commands returns a lower bound of the number of Redis commands that a run sends.
	Commands func(Run) int
	// Room is how many Redis commands the caller still wants from a text. Loops stop once the runs send more than that, and Read then sets Cut.
	Room int
	Cut  bool

	variables variables
	functions map[string]*syntax.Stmt
	runs      []Run
	commands  int // the number of Redis commands that runs send
	steps     int
	size      int // of the words and the output so far, in bytes
	depth     int
	machine   string
}

// These limits apply to each call of Read. Loops stop after maxSteps statements, and everything else after twice as many. Functions and "sh -c" may nest
// maxDepth deep.
const maxSteps, maxDepth = 250_000, 16

var errTooLong = errors.New("the rest of a long loop was left out")

// placeholder matches a word such as "<node-id>", which people write in place of a value. It must not be parsed as a redirection.
var placeholder = lazyre.New(`<[\w-]+>`)

// IsPlaceholder reports whether a word starts with a placeholder, such as "<port>".
func IsPlaceholder(word string) bool {
	return strings.HasPrefix(word, "<") && placeholder.MatchString(word)
}

// These private-use characters replace the angle brackets of a placeholder while the text is parsed, so that the parser sees no redirection.
const openBracket, closeBracket = "\uE000", "\uE001"

var brackets = strings.NewReplacer(openBracket, "<", closeBracket, ">")

func parse(text string) (*syntax.File, error) {
	text = placeholder.ReplaceAllStringFunc(text, func(p string) string { return openBracket + p[1:len(p)-1] + closeBracket })
	file, err := syntax.NewParser().Parse(strings.NewReader(text+"\n"), "")
	if syntax.IsIncomplete(err) || err == nil && strings.HasSuffix(text, `\`) && !strings.HasSuffix(text, `\\`) {
		return nil, ErrIncomplete
	}
	if e, ok := errors.AsType[syntax.ParseError](err); ok {
		return nil, errors.New(e.Text)
	}
	if err == nil && hasOpenDocument(file) {
		return nil, ErrIncomplete
	}
	return file, err
}

// hasOpenDocument reports whether a here-document lacks its closing word. The parser ends such a document with the text, as bash does.
func hasOpenDocument(file *syntax.File) bool {
	for node := range syntax.Preorder(file) {
		if r, is := node.(*syntax.Redirect); is && (r.Op == syntax.Hdoc || r.Op == syntax.DashHdoc) && !r.ClosePos.IsValid() {
			return true
		}
	}
	return false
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
	sh.runs, sh.commands, sh.steps, sh.size, sh.Cut = nil, 0, 0, 0, false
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
	out *output // nil for the terminal
}

// output collects what goes to a pipe, a file or a variable.
type output struct {
	text    strings.Builder
	unknown bool
	// sent is set if the output goes to a program that sends each line as a Redis command, as redis-cli does. commands then counts the lines.
	sent     bool
	commands int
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
	if sh.steps > 2*maxSteps {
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
	pipe := output{sent: sh.sendsLines(c.Y)}
	if err := sh.statement(c.X, streams{s.in, &pipe}); err != nil {
		return err
	}
	return sh.statement(c.Y, streams{Input{Text: pipe.text.String(), Redirected: true, Unknown: pipe.unknown}, s.out})
}

// sendsLines reports whether a statement sends each line of its input as a Redis command. To find out, it interprets the statement on a copy of the shell,
// with two PINGs as input.
func (sh *Shell) sendsLines(st *syntax.Stmt) bool {
	trial := Shell{
		Substitute: func(string, []Run) (string, bool) { return "", true }, Note: func(string) {}, Commands: sh.Commands,
		variables: maps.Clone(sh.variables), functions: maps.Clone(sh.functions), steps: sh.steps, size: sh.size, depth: sh.depth,
	}
	err := trial.statement(st, streams{in: Input{Text: "PING\nPING\n", Redirected: true}})
	sh.steps, sh.size = trial.steps, trial.size
	return err == nil && len(trial.runs) == 1 && trial.commands == 2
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
				s.out = &output{}
			}
		}
		if err != nil {
			break
		}
	}
	return s, err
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
			sh.size += len(value) / copiesPerExpansion
			sh.variables.setString(a.Name.Value, value)
		}
	}
	return nil
}

// maxText is the size in bytes of the longest value of a variable or output of a command. Loops also stop once one call of Read has expanded that many
// bytes in total.
const maxText = 16 << 20

// copiesPerExpansion is how many bytes can be copied in the time that it takes to expand one. An assignment mostly copies, so its size is divided by this
// before it counts against maxText.
const copiesPerExpansion = 64

// nameUnset gives a variable that the text uses but has not set its own name as its value, so $PORT expands to "$PORT". Such a variable stands for
// something that the report omits. nameUnset is a callback for [syntax.Walk].
func (sh *Shell) nameUnset(n syntax.Node) bool {
	if p, ok := n.(*syntax.ParamExp); ok && p.Param != nil && p.Exp == nil && !sh.variables[p.Param.Value].IsSet() {
		sh.variables.setString(p.Param.Value, "$"+p.Param.Value)
	}
	_, isSubstitution := n.(*syntax.CmdSubst) // not entered: it may set variables before it uses them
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

var reference = lazyre.New(`\$\w+`)

func (sh *Shell) config() *expand.Config {
	return &expand.Config{
		Env: sh.variables, CmdSubst: sh.substitute,
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return "", errors.New("a process substitution") },
	}
}

func (sh *Shell) substitute(w io.Writer, c *syntax.CmdSubst) error {
	first, commands := len(sh.runs), sh.commands
	var out output
	if err := sh.statements(c.Stmts, streams{out: &out}); err != nil {
		return err
	}
	text := out.text.String()
	if out.unknown {
		var source strings.Builder
		if err := syntax.NewPrinter(syntax.SingleLine(true)).Print(&source, c); err != nil {
			return err
		}
		var ok bool
		if text, ok = sh.Substitute(source.String(), slices.Clone(sh.runs[first:])); ok {
			sh.runs, sh.commands = sh.runs[:first], commands
		}
	}
	_, err := io.WriteString(w, text)
	return err
}

// variables implements [expand.WriteEnviron].
type variables map[string]expand.Variable

func (v variables) Get(name string) expand.Variable {
	if user, ok := strings.CutPrefix(name, "HOME "); ok { // otherwise expanding ~user would read the local user accounts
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
