package lua

import (
	"strings"
	"unsafe"
)

var keyMode = Key("__mode")

// Go frees the memory. What is left of Lua's collector is what scripts can see: the size of their data, and weak tables.

// survey finds the objects that scripts can reach.
type survey struct {
	seen    map[unsafe.Pointer]bool
	pending []Value
	weak    []*Table
	bytes   int
}

// Size returns the number of bytes in the values that scripts can reach.
func (t *Thread) Size() int { return t.survey().bytes }

// Collect removes the entries of weak tables that refer to unreachable objects.
func (t *Thread) Collect() {
	s := t.survey()
	lost := func(v Value) bool { return v.Type() > TypeString && !v.isNumber() && v != Null && !s.seen[v.p] }
	for _, table := range s.weak {
		for key, v := range table.All {
			if lost(key) || lost(v) {
				table.Set(key, Nil)
			}
		}
	}
}

func (t *Thread) survey() *survey {
	s := &survey{seen: map[unsafe.Pointer]bool{}}
	s.reach(t.state.main.Value(), t.Value(), t.state.Root)
	s.reachTable(t.state.StringMeta)
	for len(s.pending) > 0 {
		v := s.pending[len(s.pending)-1]
		s.pending = s.pending[:len(s.pending)-1]
		s.visit(v)
	}
	t.Work(8 * len(s.seen))
	return s
}

func (s *survey) reach(values ...Value) {
	for _, v := range values {
		if v.p == nil || v.isNumber() || s.seen[v.p] {
			continue
		}
		if s.seen[v.p] = true; v.isString() {
			s.bytes += len(v.str())
		} else {
			s.pending = append(s.pending, v)
		}
	}
}

func (s *survey) reachTable(t *Table) {
	if t != nil {
		s.reach(t.Value())
	}
}

func (s *survey) visit(v Value) {
	const valueSize = int(unsafe.Sizeof(v))
	switch v.Type() {
	case TypeTable:
		t := v.Table()
		s.bytes += int(unsafe.Sizeof(*t)) + len(t.array)*valueSize + len(t.nodes)*int(unsafe.Sizeof(node{}))
		s.visitTable(t)
	case TypeFunction:
		fn := v.Function()
		s.bytes += int(unsafe.Sizeof(*fn))
		s.reachTable(fn.Env)
		s.reach(fn.Bound)
		for _, u := range fn.upvalues {
			s.reach(*u.v)
		}
	case TypeThread:
		t := v.Thread()
		s.bytes += int(unsafe.Sizeof(*t)) + len(t.stack)*valueSize
		s.reachTable(t.Globals)
		s.reach(t.stack[:t.top]...)
	case TypeUserdata:
		s.reachTable((*userdata)(v.p).meta)
	}
}

func (s *survey) visitTable(t *Table) {
	mode := ""
	if t.Meta != nil {
		s.reachTable(t.Meta)
		mode, _ = t.Meta.field(keyMode).Str()
	}
	weakKeys, weakValues := strings.Contains(CString(mode), "k"), strings.Contains(CString(mode), "v")
	if weakKeys || weakValues {
		s.weak = append(s.weak, t)
	}
	for key, v := range t.All {
		if !weakKeys || key.isString() {
			s.reach(key)
		}
		if !weakValues || v.isString() {
			s.reach(v)
		}
	}
}
