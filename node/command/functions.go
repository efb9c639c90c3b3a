package command

import (
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func init() {
	register(map[string]handler{
		"fcall":            fcall,
		"fcall_ro":         fcall,
		"function|load":    functionLoad,
		"function|delete":  functionDelete,
		"function|flush":   functionFlush,
		"function|list":    functionList,
		"function|dump":    func(e *Engine, c *Client) { c.bulk(rdb.AppendFunctions(nil, e.functions.sources())) },
		"function|restore": functionRestore,
		"function|stats":   functionStats,
		"function|kill":    func(e *Engine, c *Client) { e.killScript(c, true) },
	})
}

// functions are the loaded libraries by name, so that nodes with equal libraries dump the same. It is never changed in place: who has
// one keeps it.
type functions []*library

// library is one text of FUNCTION LOAD.
type library struct {
	name   string
	source []byte // as it was given
	loaded *script.Library
}

func (fs functions) library(name string) *library {
	for _, l := range fs {
		if l.name == name {
			return l
		}
	}
	return nil
}

// find returns a function by its name in any case.
func (fs functions) find(name string) (*library, *script.Function) {
	for _, l := range fs {
		for i := range l.loaded.Functions {
			if f := &l.loaded.Functions[i]; strings.EqualFold(f.Name, name) {
				return l, f
			}
		}
	}
	return nil, nil
}

func (fs functions) count() (n int) {
	for _, l := range fs {
		n += len(l.loaded.Functions)
	}
	return n
}

// sources are the libraries as they are saved.
func (fs functions) sources() (out [][]byte) {
	for _, l := range fs {
		out = append(out, l.source)
	}
	return out
}

// with returns the functions with more libraries, each in the place of one of its name, or says why they do not go together.
// Mirrors functions.c:libraryJoin.
func (fs functions) with(more functions, replace bool) (functions, error) {
	out := make(functions, 0, len(fs)+len(more))
	for _, l := range fs { // by name
		switch {
		case more.library(l.name) == nil:
			out = append(out, l)
		case !replace:
			return nil, errors.New("Library " + l.name + " already exists")
		}
	}
	for _, l := range more {
		for _, f := range l.loaded.Functions {
			if _, other := out.find(f.Name); other != nil {
				return nil, errors.New("Function " + f.Name + " already exists")
			}
		}
		at, _ := slices.BinarySearchFunc(out, l.name, func(l *library, name string) int { return strings.Compare(l.name, name) })
		out = slices.Insert(out, at, l)
	}
	return out, nil
}

// loadLibrary compiles a text and lets it register its functions. Mirrors functions.c:functionsCreateWithLibraryCtx.
func (e *Engine) loadLibrary(source []byte) (l *library, wrong string) {
	l = &library{source: source}
	line, body, whole := strings.Cut(string(source), "\n")
	if !strings.HasPrefix(line, "#!") {
		return nil, "Missing library metadata"
	}
	words, ok := resp.SplitArgs([]byte(line))
	if !whole || !ok || len(words) == 0 {
		return nil, "Invalid library metadata"
	}
	named := false
	for _, w := range words[1:] {
		switch {
		case !strings.HasPrefix(strings.ToLower(string(w)), "name="):
			return nil, "Invalid metadata value given: " + string(w)
		case named:
			return nil, "Invalid metadata value, name argument was given multiple times"
		}
		named, l.name = true, string(w[len("name="):])
	}
	engine := string(words[0][len("#!"):])
	switch {
	case !named:
		return nil, "Library name was not given"
	case !script.ValidName(l.name):
		return nil, script.InvalidName
	case !strings.EqualFold(engine, "lua"):
		return nil, "Engine '" + engine + "' not found"
	}
	loaded, err := e.home.Load("\n"+body, &scriptRun{e: e})
	switch {
	case err != nil:
		return nil, err.Error()
	case len(loaded.Functions) == 0:
		return nil, "No functions registered"
	}
	l.loaded = loaded
	return l, ""
}

// loadFunctions puts the libraries of a file in the place of those that are there. One that does not load is logged and left out.
func (e *Engine) loadFunctions(sources [][]byte) {
	e.functions = nil
	for _, s := range sources {
		l, wrong := e.loadLibrary(s)
		if wrong == "" {
			if fs, err := e.functions.with(functions{l}, false); err != nil {
				wrong = err.Error()
			} else {
				e.functions = fs
			}
		}
		if wrong != "" {
			e.logf(cluster.LevelWarning, "Failed creating the library: %s", wrong)
		}
	}
}

// changedFunctions has the log and the replicas repeat the command, and counts for the next save.
func (e *Engine) changedFunctions() {
	e.journal.changed = true
	e.saves.changes++
}

func functionLoad(e *Engine, c *Client) {
	options, source := c.argv[2:len(c.argv)-1], c.argv[len(c.argv)-1]
	for _, o := range options {
		if !table.IsOption(o, "replace") {
			c.err("ERR Unknown option given: " + cString(o))
			return
		}
	}
	// The library that is there goes only when the new one is whole, and is named before that is compiled.
	l, wrong := e.loadLibrary([]byte(string(source)))
	if name := libraryName(source); len(options) == 0 && e.functions.library(name) != nil {
		wrong = "Library '" + name + "' already exists"
	}
	if wrong == "" {
		fs, err := e.functions.with(functions{l}, true)
		if err == nil {
			e.functions = fs
			e.changedFunctions()
			c.text(l.name)
			return
		}
		wrong = err.Error()
	}
	c.err("ERR " + wrong)
}

// libraryName is the name in a well-formed first line, else "".
func libraryName(source []byte) string {
	line, _, terminated := strings.Cut(string(source), "\n")
	words, ok := resp.SplitArgs([]byte(line))
	if !terminated || !ok || len(words) != 2 || !strings.EqualFold(string(words[0]), "#!lua") || !strings.HasPrefix(strings.ToLower(string(words[1])), "name=") {
		return ""
	}
	return string(words[1][len("name="):])
}

func functionDelete(e *Engine, c *Client) {
	gone := e.functions.library(string(c.argv[2]))
	if gone == nil {
		c.err("ERR Library not found")
		return
	}
	var left functions
	for _, l := range e.functions {
		if l != gone {
			left = append(left, l)
		}
	}
	e.functions = left
	e.changedFunctions()
	c.ok()
}

func functionFlush(e *Engine, c *Client) {
	switch {
	case len(c.argv) > 3:
		subcommandSyntax(c)
		return
	case len(c.argv) == 3 && !table.IsOption(c.argv[2], "sync") && !table.IsOption(c.argv[2], "async"):
		c.err("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
		return
	}
	e.functions, e.home = nil, &script.Home{}
	e.changedFunctions()
	c.ok()
}

func functionList(e *Engine, c *Client) {
	withCode, pattern := false, []byte(nil)
	for i := 2; i < len(c.argv); i++ {
		switch a := c.argv[i]; {
		case !withCode && table.IsOption(a, "withcode"):
			withCode = true
		case pattern == nil && table.IsOption(a, "libraryname"):
			if i++; i == len(c.argv) {
				c.err("ERR library name argument was not given")
				return
			}
			pattern = c.argv[i]
		default:
			c.err("ERR Unknown argument " + cString(a))
			return
		}
	}
	var shown functions
	for _, l := range e.functions {
		if pattern == nil || glob.Match(string(pattern), l.name, true) {
			shown = append(shown, l)
		}
	}
	c.array(len(shown))
	for _, l := range shown {
		c.mapOf(3 + b2i(withCode))
		c.text("library_name")
		c.text(l.name)
		c.text("engine")
		c.text("LUA")
		c.text("functions")
		c.array(len(l.loaded.Functions))
		for _, f := range l.loaded.Functions {
			c.mapOf(3)
			c.text("name")
			c.text(f.Name)
			c.text("description")
			if f.Description == nil {
				c.null()
			} else {
				c.text(*f.Description)
			}
			c.text("flags")
			c.set(len(f.Flags))
			for _, flag := range f.Flags {
				c.status(flag)
			}
		}
		if withCode {
			c.text("library_code")
			c.bulk(l.source)
		}
	}
}

func functionStats(e *Engine, c *Client) {
	if e.script != nil && !e.script.watch.function {
		c.err(e.busyText())
		return
	}
	c.mapOf(2)
	c.text("running_script")
	e.runningFunction(c)
	c.text("engines")
	c.mapOf(1)
	c.text("LUA")
	c.mapOf(2)
	c.text("libraries_count")
	c.int(int64(len(e.functions)))
	c.text("functions_count")
	c.int(int64(e.functions.count()))
}

func functionRestore(e *Engine, c *Client) {
	if len(c.argv) > 4 {
		subcommandSyntax(c)
		return
	}
	flush, replace := false, false
	if len(c.argv) == 4 {
		flush, replace = table.IsOption(c.argv[3], "flush"), table.IsOption(c.argv[3], "replace")
		if !flush && !replace && !table.IsOption(c.argv[3], "append") {
			c.err("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
			return
		}
	}
	if err := e.restoreFunctions(c.argv[2], flush, replace); err != nil {
		c.err("ERR " + err.Error())
		return
	}
	e.changedFunctions()
	c.ok()
}

// restoreFunctions takes over the libraries of a payload of FUNCTION DUMP, all or none.
func (e *Engine) restoreFunctions(payload []byte, flush, replace bool) error {
	if !rdb.DumpOK(payload) {
		return errors.New("DUMP payload version or checksum are wrong")
	}
	sources, err := rdb.ParseFunctions(payload)
	if err != nil {
		return err
	}
	var more functions
	for _, s := range sources {
		l, wrong := e.loadLibrary(s)
		if wrong != "" {
			return errors.New(wrong)
		}
		if more, err = more.with(functions{l}, false); err != nil {
			return err
		}
	}
	old := e.functions
	if flush {
		old = nil
	}
	fs, err := old.with(more, replace)
	if err == nil {
		e.functions = fs
	}
	return err
}

// fcall mirrors functions.c:fcallCommandGeneric.
func fcall(e *Engine, c *Client) {
	l, f := e.functions.find(string(c.argv[1]))
	if f == nil {
		c.err("ERR Function not found")
		return
	}
	if _, ok := table.ParseInt(c.argv[2]); !ok {
		c.err("ERR Bad number of keys provided")
		return
	}
	if keys, ok := c.scriptKeys(); ok {
		e.runScript(c, &cached{sha: f.Name, program: calledFunction{l.loaded}, declared: declaredBy(f)}, keys)
	}
}

// declaredBy are the flags that a function was registered with.
func declaredBy(f *script.Function) declared {
	d := declared{shebang: true}
	for _, flag := range f.Flags {
		d.set(flag)
	}
	return d
}

// calledFunction makes a program of a function, whose name the input has.
type calledFunction struct{ *script.Library }

func (f calledFunction) Run(in script.Input, host script.Host) script.Reply {
	return f.Call(in.Name, in, host)
}
