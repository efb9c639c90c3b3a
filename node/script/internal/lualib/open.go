// Package lualib has the libraries that Redis gives to scripts, except for the table "redis": the base functions, coroutine, table, string,
// math, os, cjson, struct, cmsgpack and bit.
//
// Libraries are lists, not maps, because the order of insertion decides what pairs(string) yields.
package lualib

import "github.com/slotdiff/slotdiff/node/script/internal/lua"

// Entry is a field of a library.
type Entry struct {
	Name  string
	Value lua.Value
}

// Func returns the entry for a Go function.
func Func(name string, f lua.Native) Entry { return Entry{name, lua.NewNative(f)} }

// Add stores entries in a table and returns the table.
func Add(t *lua.Table, entries ...Entry) *lua.Table {
	for _, e := range entries {
		t.SetField(e.Name, e.Value)
	}
	return t
}

// library returns a table with just enough room for its entries.
func library(entries ...Entry) *lua.Table { return Add(lua.NewTable(0, len(entries)), entries...) }

// Options are what the libraries need from their user.
type Options struct {
	API        Entry          // the global through which scripts reach their host
	Deprecated bool           // adds getfenv, setfenv and newproxy
	Clock      func() float64 // os.clock
	Random     func() *uint64 // the 48-bit state of math.random
}

// Open adds the libraries to a table of globals. The function that it returns restores the default settings of cjson.
func Open(s *lua.State, globals *lua.Table, o Options) (reset func()) {
	json := new(jsonConfig)
	json.reset()
	strs := stringLibrary()
	s.StringMeta = library(Entry{"__index", strs.Value()})
	openBase(globals, o.Deprecated)
	Add(globals,
		Entry{"coroutine", coroutineLibrary().Value()},
		Entry{"table", tableLibrary().Value()},
		Entry{"string", strs.Value()},
		Entry{"math", mathLibrary(o.Random).Value()},
		Entry{"debug", lua.True}, // Redis has it for a while, which affects the order of the others
		Entry{"os", library(Func("clock", func(th *lua.Thread) int { return th.ReturnNumber(o.Clock()) })).Value()},
		Entry{"cjson", json.library().Value()},
		Entry{"struct", library(Func("pack", structPack), Func("unpack", structUnpack), Func("size", structSize)).Value()},
		Entry{"cmsgpack", msgpackLibrary().Value()},
		Entry{"bit", bitLibrary().Value()},
		o.API,
		Entry{"debug", lua.Nil},
	)
	return json.reset
}

// needRoom raises an error unless n more values fit on the stack (lauxlib.c:luaL_checkstack).
func needRoom(th *lua.Thread, n int, why string) {
	if !th.HasRoom(n) {
		th.Errorf("stack overflow (%s)", why)
	}
}
