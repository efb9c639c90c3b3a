package stream

import "github.com/slotdiff/slotdiff/node/listpack"

// LoadNode adds a saved node. It returns a description of the defect, or "" if the node is valid. Mirrors
// t_stream.c:streamValidateListpackIntegrity.
func (s *Stream) LoadNode(id ID, lp []byte) (wrong string) {
	elements, wrong := listpack.Parse(lp)
	if wrong != "" {
		return wrong
	}
	flagsAt, ok := entriesOf(elements)
	if !ok {
		return "a stream with a malformed node"
	}
	lp = withShortFlags(lp, elements, flagsAt)
	i := s.find(id)
	if i >= 0 && s.nodes[i].id == id {
		return "a stream with a duplicate node"
	}
	s.nodes = append(s.nodes, nil)
	copy(s.nodes[i+2:], s.nodes[i+1:])
	s.nodes[i+1] = &node{id: id, lp: lp}
	return ""
}

// Live returns the number of entries in the nodes that are not deleted. In a valid stream that is Length.
func (s *Stream) Live() (entries uint64) {
	for _, n := range s.nodes {
		entries += uint64(n.entries())
	}
	return entries
}

// withShortFlags returns a node in which the flags of each entry take one byte, because a deletion sets its flag in place. flagsAt has their indexes in
// elements. Only a crafted node has longer ones.
func withShortFlags(lp []byte, elements []listpack.Element, flagsAt []int) []byte {
	const firstLongEncoding = 0x80
	isShort := true
	at, index := listpack.Head, 0
	for _, i := range flagsAt {
		at = skip(lp, at, i-index)
		index = i
		isShort = isShort && lp[at] < firstLongEncoding
		elements[i].Int &= deletedEntry | sameFields
	}
	if isShort {
		return lp
	}
	texts := make([][]byte, len(elements))
	for i, el := range elements {
		texts[i] = el.Bytes()
	}
	return listpack.New(texts)
}

// entriesOf returns the index at which each entry of a node begins. ok is false if elements do not form a valid node.
func entriesOf(elements []listpack.Element) (starts []int, ok bool) {
	ok = true
	total := len(elements)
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
		return nil, false
	}
	marked := int64(0)
	for n := entries + deleted; ok && n > 0; n-- {
		starts = append(starts, total-len(elements))
		flags := number()
		marked += flags & deletedEntry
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
	return starts, ok && len(elements) == 0 && marked == deleted
}
