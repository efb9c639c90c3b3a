package store

import "slices"

// NewHash returns an empty hash.
func (db *DB) NewHash() *Object {
	return &Object{Kind: Hash, form: packed, body: db.small}
}

// ExpectFields converts a hash's encoding, if necessary, before the given names and values are set. They may be in any order, and some may
// exist already. Mirrors t_hash.c:hashTypeTryConversion.
func (d *Dict) ExpectFields(words [][]byte) {
	if d.form == table {
		return
	}
	if len(words)/2 > d.body.limits.HashEntries || slices.ContainsFunc(words, func(w []byte) bool { return len(w) > d.body.limits.HashValue }) {
		d.convertToTable()
		return
	}
	room := 0
	for i := 0; i+1 < len(words); i += 2 {
		room += cost(pairSize(len(words[i]), len(words[i+1])))
	}
	d.Object().reserve(room)
}

// SetField sets a field of a hash in a keyspace, and reports whether it is new. It clears the field's expiry time unless keep is true.
// Mirrors t_hash.c:hashTypeSet.
func (d *Dict) SetField(name, val []byte, keep bool) bool {
	if d.form != table && max(len(name), len(val)) > d.body.limits.HashValue {
		d.convertToTable()
	}
	i := d.find(name)
	if i >= 0 {
		d.replace(i, val)
		if d.timed() && !keep {
			d.SetTime(name, 0)
		}
		return false
	}
	d.insert(d.Len(), name, val)
	if d.form != table && d.Len() > d.body.limits.HashEntries {
		d.convertToTable()
	}
	return true
}
