package command

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// stringWrites change the string KEY, which is a HyperLogLog whose estimate is out of date. LONG stands for a value of about its length.
var stringWrites = []string{
	"APPEND KEY tail",
	"SETRANGE KEY 100 xyz",
	"SETBIT KEY 7 1",
	"BITFIELD KEY INCRBY u8 800 1",
	"BITOP NOT KEY {b}long",
	"BITOP XOR KEY KEY {b}long",
	"SET KEY LONG",
	"GETSET KEY LONG",
	"MSET KEY LONG",
	"PFADD KEY a b c d e f g h",
	"PFCOUNT KEY",
	"PFMERGE KEY {b}other",
}

// sharingRig has a long string {b}source, and the other keys of [stringWrites].
type sharingRig struct {
	*rig
	value string // the bytes of {b}source
}

func newSharingRig(t *testing.T, elements int) sharingRig {
	r := newRig(t)
	argv := []string{"PFADD", "{b}source"}
	for i := range elements {
		argv = append(argv, strconv.Itoa(i))
	}
	r.eval(argv...)
	r.eval("PFADD", "{b}other", "a", "b", "c", "d", "e", "f", "g", "h")
	s := sharingRig{r, string(r.e.DB.Held("{b}source").Str)}
	r.eval("SET", "{b}long", strings.Repeat("x", len(s.value)))
	return s
}

// write runs one of [stringWrites], and returns the key's new value.
func (r sharingRig) write(command, key string) string {
	r.t.Helper()
	reply := r.eval(strings.Fields(strings.NewReplacer("KEY", key, "LONG", strings.Repeat("y", len(r.value))).Replace(command))...)
	if reply[0] == '-' || r.get(key) == r.value {
		r.t.Fatalf("%s has changed nothing, and answers %.40q", command, reply)
	}
	return r.get(key)
}

func (r sharingRig) get(key string) string { return string(r.e.DB.Held(key).Str) }

// eachStringWrite runs a test for every write, on a sparse and on a dense HyperLogLog.
func eachStringWrite(t *testing.T, test func(r sharingRig, command string)) {
	for encoding, elements := range map[string]int{"sparse": 800, "dense": 3000} {
		for _, command := range stringWrites {
			t.Run(encoding+"/"+command, func(t *testing.T) { test(newSharingRig(t, elements), command) })
		}
	}
}

func TestCopiedStringsChangeApart(t *testing.T) {
	for _, keys := range [][2]string{{"{b}source", "{b}copy"}, {"{b}copy", "{b}source"}} {
		eachStringWrite(t, func(r sharingRig, command string) {
			r.run("a COPY {b}source {b}copy => :1")
			if &r.e.DB.Held("{b}source").Str[0] != &r.e.DB.Held("{b}copy").Str[0] {
				r.t.Fatal("the copy shares no memory")
			}
			written := r.write(command, keys[0])
			if r.get(keys[1]) != r.value {
				r.t.Errorf("a write to %s has changed %s", keys[0], keys[1])
			}
			r.eval("APPEND", keys[1], "more") // both had the same spare capacity
			if r.get(keys[0]) != written {
				r.t.Errorf("an APPEND to %s has changed %s", keys[1], keys[0])
			}
		})
	}
}

func TestStringWritesSpareASnapshot(t *testing.T) {
	eachStringWrite(t, func(r sharingRig, command string) {
		s := r.e.DB.Snapshot()
		defer s.Close()
		_, objects := s.Next()
		source := objects[slices.IndexFunc(objects, func(o *store.Object) bool { return o.Key() == "{b}source" })]
		read := make(chan string)
		go func() { read <- string(source.Str) }() // for the race detector
		r.run("a COPY {b}source {b}copy => :1\na EXPIRE {b}source 100 => :1")
		r.write(command, "{b}source")
		r.write(command, "{b}copy")
		if <-read != r.value || string(source.Str) != r.value {
			r.t.Error("the snapshot has changed")
		}
	})
}

func TestStringWritesSpareAPendingReply(t *testing.T) {
	eachStringWrite(t, func(r sharingRig, command string) {
		r.execute("reader", bytesOf([]string{"GET", "{b}source"}))
		r.write(command, "{b}source")
		if r.take("reader") != string(resp.AppendBulkString(nil, r.value)) {
			r.t.Error("the reply has changed")
		}
	})
}
