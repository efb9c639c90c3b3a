package scripting

import (
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// functions are the loaded libraries, sorted by name so that equal nodes produce equal dumps. The slice is never modified in place.
type functions []*library

// library is one library loaded by FUNCTION LOAD.
type library struct {
	name   string
	source []byte // the text as it was loaded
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

// find looks up a function by name, ignoring case.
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

func (fs functions) Count() (n int) {
	for _, l := range fs {
		n += len(l.loaded.Functions)
	}
	return n
}

// Sources returns the source code of each library.
func (fs functions) Sources() (out [][]byte) {
	for _, l := range fs {
		out = append(out, l.source)
	}
	return out
}

// with returns fs plus more, or an error if names conflict. With replace, a library replaces one of the same name. Mirrors
// functions.c:libraryJoin.
func (fs functions) with(more functions, replace bool) (functions, error) {
	out := make(functions, 0, len(fs)+len(more))
	for _, l := range fs { // sorted by name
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
func (st *Store) loadLibrary(source []byte) (l *library, wrong string) {
	l = &library{source: source}
	line, body, hasBody := strings.Cut(string(source), "\n")
	if !strings.HasPrefix(line, "#!") {
		return nil, "Missing library metadata"
	}
	words, ok := resp.SplitArgs([]byte(line))
	if !hasBody || !ok || len(words) == 0 {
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
	loaded, err := st.home.Load("\n"+body, st.host.LoadHost())
	switch {
	case err != nil:
		return nil, err.Error()
	case len(loaded.Functions) == 0:
		return nil, "No functions registered"
	}
	l.loaded = loaded
	return l, ""
}

// ReplaceLibraries replaces all libraries with those of an RDB file. One that fails to load is logged and skipped.
func (st *Store) ReplaceLibraries(sources [][]byte) {
	st.Libraries = nil
	for _, s := range sources {
		if err := st.AddLibraries([][]byte{s}, false); err != nil {
			st.Logf(cluster.LevelWarning, "Failed creating the library: %v", err)
		}
	}
}

func functionLoad(st *Store, c *client.Conn) {
	options, source := c.Argv[2:len(c.Argv)-1], c.Argv[len(c.Argv)-1]
	for _, o := range options {
		if !table.IsOption(o, "replace") {
			c.Err("ERR Unknown option given: " + cstr.String(o))
			return
		}
	}
	// An existing library is replaced only once the new one has loaded. A name conflict takes precedence over a compile error.
	l, wrong := st.loadLibrary([]byte(string(source)))
	if name := libraryName(source); len(options) == 0 && st.Libraries.library(name) != nil {
		wrong = "Library '" + name + "' already exists"
	}
	if wrong == "" {
		fs, err := st.Libraries.with(functions{l}, true)
		if err == nil {
			st.Libraries = fs
			st.propagation.AddChanges(1)
			c.Text(l.name)
			return
		}
		wrong = err.Error()
	}
	c.Err("ERR " + wrong)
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

func functionDelete(st *Store, c *client.Conn) {
	gone := st.Libraries.library(string(c.Argv[2]))
	if gone == nil {
		c.Err("ERR Library not found")
		return
	}
	st.Libraries = slices.DeleteFunc(slices.Clone(st.Libraries), func(l *library) bool { return l == gone })
	st.propagation.AddChanges(1)
	c.OK()
}

func functionFlush(st *Store, c *client.Conn) {
	switch {
	case len(c.Argv) > 3:
		c.SubcommandSyntaxError()
		return
	case len(c.Argv) == 3 && !table.IsOption(c.Argv[2], "sync") && !table.IsOption(c.Argv[2], "async"):
		c.Err("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
		return
	}
	st.Libraries, st.home = nil, &script.Home{}
	st.propagation.AddChanges(1)
	c.OK()
}

func functionList(st *Store, c *client.Conn) {
	withCode, pattern := false, []byte(nil)
	for i := 2; i < len(c.Argv); i++ {
		switch a := c.Argv[i]; {
		case !withCode && table.IsOption(a, "withcode"):
			withCode = true
		case pattern == nil && table.IsOption(a, "libraryname"):
			if i++; i == len(c.Argv) {
				c.Err("ERR library name argument was not given")
				return
			}
			pattern = c.Argv[i]
		default:
			c.Err("ERR Unknown argument " + cstr.String(a))
			return
		}
	}
	shown := slices.DeleteFunc(slices.Clone(st.Libraries), func(l *library) bool {
		return pattern != nil && !glob.Match(string(pattern), l.name, true)
	})
	c.Array(len(shown))
	for _, l := range shown {
		c.Map(3 + cstr.BoolInt(withCode))
		c.TextField("library_name", l.name)
		c.TextField("engine", "LUA")
		c.Text("functions")
		c.Array(len(l.loaded.Functions))
		for _, f := range l.loaded.Functions {
			c.Map(3)
			c.TextField("name", f.Name)
			c.Text("description")
			if f.Description == nil {
				c.Null()
			} else {
				c.Text(*f.Description)
			}
			c.Text("flags")
			c.Set(len(f.Flags))
			for _, flag := range f.Flags {
				c.Status(flag)
			}
		}
		if withCode {
			c.Text("library_code")
			c.Bulk(l.source)
		}
	}
}

func functionRestore(st *Store, c *client.Conn) {
	if len(c.Argv) > 4 {
		c.SubcommandSyntaxError()
		return
	}
	flush, replace := false, false
	if len(c.Argv) == 4 {
		flush, replace = table.IsOption(c.Argv[3], "flush"), table.IsOption(c.Argv[3], "replace")
		if !flush && !replace && !table.IsOption(c.Argv[3], "append") {
			c.Err("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
			return
		}
	}
	if err := st.restoreFunctions(c.Argv[2], flush, replace); err != nil {
		c.Err("ERR " + err.Error())
		return
	}
	st.propagation.AddChanges(1)
	c.OK()
}

// restoreFunctions atomically loads the libraries of a FUNCTION DUMP payload.
func (st *Store) restoreFunctions(payload []byte, flush, replace bool) error {
	if !rdb.DumpOK(payload) {
		return errors.New("DUMP payload version or checksum are wrong")
	}
	sources, err := rdb.ParseFunctions(payload)
	if err != nil {
		return err
	}
	var more functions
	for _, s := range sources {
		l, wrong := st.loadLibrary(s)
		if wrong != "" {
			return errors.New(wrong)
		}
		if more, err = more.with(functions{l}, false); err != nil {
			return err
		}
	}
	old := st.Libraries
	if flush {
		old = nil
	}
	fs, err := old.with(more, replace)
	if err == nil {
		st.Libraries = fs
	}
	return err
}

// fcall mirrors functions.c:fcallCommandGeneric.
func fcall(st *Store, c *client.Conn) {
	l, f := st.Libraries.find(string(c.Argv[1]))
	if f == nil {
		c.Err("ERR Function not found")
		return
	}
	if _, ok := resp.ParseInt(c.Argv[2]); !ok {
		c.Err("ERR Bad number of keys provided")
		return
	}
	if keys, ok := scriptKeys(c); ok {
		st.host.Run(c, &Script{SHA: f.Name, Program: calledFunction{l.loaded}, Flags: declaredBy(f)}, keys)
	}
}

// declaredBy returns the flags that a function was registered with.
func declaredBy(f *script.Function) Flags {
	d := Flags{Shebang: true}
	for _, flag := range f.Flags {
		d.set(flag)
	}
	return d
}

// calledFunction adapts a library to script.Program. Input.Name selects the function.
type calledFunction struct{ *script.Library }

func (f calledFunction) Run(in script.Input, host script.Host) script.Reply {
	return f.Call(in.Name, in, host)
}
