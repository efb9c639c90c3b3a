package store

import (
	"maps"
	"slices"
)

// Clone returns a copy of a value, without its key and expiry. It may run while another goroutine reads the value.
//
// The copy has the encoding and the order of its source, so that a scan can continue in it. It may share the bytes of elements, which
// commands replace and never write to. Pages and long strings are shared too, until one side changes them.
func (o *Object) Clone() *Object {
	c := &Object{
		Kind: o.Kind, Encoding: o.Encoding, body: o.body,
		form: o.form, compressed: o.compressed, undecided: o.undecided, loadedPacked: o.loadedPacked,
	}
	switch {
	case o.Kind == String && len(o.Str) < longString:
		c.Str = slices.Clone(o.Str)
	case o.Kind == String, o.isSmall():
		c.Str, c.shared, o.shared = o.Str, true, true
	case o.Kind == List:
		c.body = &body{limits: o.body.limits, list: o.body.list.clone()}
	case o.Kind == SortedSet:
		c.body = &body{limits: o.body.limits, zset: o.body.zset.clone()}
	case o.Kind == Stream:
		c.body = &body{stream: o.Stream().Clone()}
	default:
		c.body = &body{limits: o.body.limits, dict: o.body.dict.clone()}
	}
	return c
}

func (w *wideDict) clone() *wideDict {
	c := *w
	c.index, c.names, c.vals, c.times = maps.Clone(w.index), slices.Clone(w.names), slices.Clone(w.vals), slices.Clone(w.times)
	if w.due != nil {
		c.due = w.due.Copy()
	}
	return &c
}

func (w *wideZSet) clone() *wideZSet {
	c := *w
	c.members, c.index, c.order = slices.Clone(w.members), maps.Clone(w.index), w.order.Copy()
	return &c
}
