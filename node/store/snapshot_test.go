package store

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/slot"
)

// A snapshot has what was there when it was made, whatever happens to the DB while it is read.
func TestSnapshot(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	db := New()
	content := map[string]string{}
	key := func() []byte { return fmt.Appendf(nil, "{%d}%d", r.IntN(60), r.IntN(30)) }
	change := func() {
		k := key()
		switch r.IntN(400) {
		case 0:
			db.Flush()
			clear(content)
		case 1, 2, 3:
			for _, gone := range db.DropSlot(slot.Of(k)) {
				delete(content, gone)
			}
		default:
			switch r.IntN(4) {
			case 0:
				db.Delete(k)
				delete(content, string(k))
			case 1:
				db.Change(k)
				if o := db.Held(string(k)); o != nil {
					o.Str = append(o.Str, 'x')
					db.SetExpire(o, int64(r.IntN(3)))
					content[string(k)] = fmt.Sprint(string(o.Str), o.Expire())
				}
			default:
				db.Put(k, str("v"), 0)
				content[string(k)] = "v0"
			}
		}
	}
	type open struct {
		s         *Snapshot
		want, got map[string]string
		objects   []*Object // the objects that it returned
	}
	var all []*open
	for range 60_000 {
		change()
		if len(all) < 3 && r.IntN(50) == 0 {
			o := &open{s: db.Snapshot(), want: maps.Clone(content), got: map[string]string{}}
			if o.s.Keys != len(content) {
				t.Fatalf("%d keys, want %d", o.s.Keys, len(content))
			}
			all = append(all, o)
		}
		if len(all) == 0 || r.IntN(4) > 0 {
			continue
		}
		i := r.IntN(len(all))
		o := all[i]
		_, objects := o.s.Next()
		o.objects = append(o.objects, objects...)
		if objects == nil {
			for _, x := range o.objects { // read them as late as possible
				if _, twice := o.got[x.Key()]; twice {
					t.Fatalf("%s came twice", x.Key())
				}
				o.got[x.Key()] = fmt.Sprint(string(x.Str), x.Expire())
			}
			if !maps.Equal(o.got, o.want) {
				t.Fatalf("got %d keys, want %d\n%v\n%v", len(o.got), len(o.want), o.got, o.want)
			}
			o.s.Close()
			all = append(all[:i], all[i+1:]...)
		}
	}
}
