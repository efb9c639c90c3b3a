package stream

import "github.com/slotdiff/slotdiff/node/listpack"

// LoadNode adds a saved node. It returns a description of the defect, or "" if the node is valid. Mirrors
// t_stream.c:streamValidateListpackIntegrity.
func (s *Stream) LoadNode(id ID, lp []byte) (wrong string) {
	elements, wrong := listpack.Parse(lp)
	if wrong != "" {
		return wrong
	}
	if !wellFormed(elements) {
		return "a stream with a malformed node"
	}
	i := s.find(id)
	if i >= 0 && s.nodes[i].id == id {
		return "a stream with a duplicate node"
	}
	s.nodes = append(s.nodes, nil)
	copy(s.nodes[i+2:], s.nodes[i+1:])
	s.nodes[i+1] = &node{id: id, lp: lp}
	return ""
}

// wellFormed reports whether elements form a valid node.
func wellFormed(elements []listpack.Element) bool {
	ok := true
	take := func(n int64) {
		if ok = ok && n >= 0 && n <= int64(len(elements)); ok {
			elements = elements[n:]
		}
	}
	number := func() int64 {
		if ok = ok && len(elements) > 0 && elements[0].Text == nil; !ok {
			return 0
		}
		n := elements[0].Int
		elements = elements[1:]
		return n
	}
	entries, deleted, fields := number(), number(), number()
	take(fields)
	if end := number(); end != 0 || entries < 0 || deleted < 0 {
		return false
	}
	for n := entries + deleted; ok && n > 0; n-- {
		flags := number()
		number()
		number()
		count := 3 + fields
		values := fields
		if flags&sameFields == 0 {
			values = 2 * number()
			count = 4 + values
		}
		take(values)
		ok = ok && number() == count
	}
	return ok && len(elements) == 0
}
