package store

import (
	"maps"
	"slices"
)

// Clone returns a deep copy of a value, without its key and expiry.
func (o *Object) Clone() *Object {
	c := o.fork()
	cloneEach(c.Items)
	if c.Dict != nil {
		cloneEach(c.Dict.vals)
	}
	return c
}

// fork is Clone, except that the copy shares the bytes of list items and hash values. Commands replace those and never write to them.
// It may run while another goroutine reads the value.
func (o *Object) fork() *Object {
	c := &Object{Kind: o.Kind, Str: slices.Clone(o.Str), Encoding: o.Encoding, Items: slices.Clone(o.Items)}
	if o.listState != nil {
		c.listState = &listState{
			limits: o.listState.limits, quick: o.listState.quick, compressed: o.listState.compressed, chunks: o.listState.chunks.fork(),
		}
	}
	if o.Dict != nil {
		c.Dict = o.Dict.fork()
		c.Dict.nextCheck = o.Dict.nextCheck
	}
	if o.ZSet != nil {
		c.ZSet = o.ZSet.Clone()
	}
	if o.Stream != nil {
		c.Stream = o.Stream.Clone()
	}
	return c
}

func cloneEach(list [][]byte) {
	for i, b := range list {
		list[i] = slices.Clone(b)
	}
}

// Clone returns a deep copy.
func (d *Dict) Clone() *Dict {
	c := d.fork()
	cloneEach(c.vals)
	return c
}

func (d *Dict) fork() *Dict {
	c := &Dict{
		limits: d.limits, form: d.form,
		index: maps.Clone(d.index), names: slices.Clone(d.names), vals: slices.Clone(d.vals), times: slices.Clone(d.times),
	}
	if d.due != nil {
		c.due = d.due.Copy()
	}
	return c
}

// Clone returns a copy.
func (z *ZSet) Clone() *ZSet {
	c := *z                                                           // a copy keeps the encoding of its source (t_zset.c:zsetDup)
	c.members, c.index = slices.Clone(z.members), maps.Clone(z.index) // the same order, so that a scan can continue in the copy
	c.order = z.order.Copy()
	return &c
}
