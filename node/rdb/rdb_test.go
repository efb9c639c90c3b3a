package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// recorded is a value as tools/capturerdb recorded it.
type recorded struct {
	Name, Encoding string
	Old, Dump      []byte
	Content        []string
}

func load(t testing.TB) (out []recorded) {
	t.Helper()
	for line := range bytes.Lines(setuptest.Read(t, "testdata/values.jsonl")) {
		var r recorded
		setuptest.Decode(t, line, &r)
		out = append(out, r)
	}
	return out
}

// content is what the capture read of a value.
func content(o *store.Object) []string {
	var out []string
	switch o.Kind {
	case store.Stream:
		return []string{fmt.Sprint(o.Stream().Length)}
	case store.String:
		return []string{string(o.Str)}
	case store.List:
		for _, it := range o.AllItems() {
			out = append(out, string(it))
		}
	case store.Set:
		o.Dict().All(func(m string, _ []byte) { out = append(out, m) })
		slices.Sort(out)
	case store.Hash:
		o.Dict().All(func(f string, _ []byte) { out = append(out, f) })
		slices.Sort(out)
		for i, f := range slices.Clone(out) {
			v, _ := o.Dict().Get([]byte(f))
			out = slices.Insert(out, 2*i+1, string(v))
		}
	default:
		for _, m := range o.ZSet().All() {
			out = append(out, m.Member, string(resp.FormatDouble(nil, m.Score)))
		}
	}
	return out
}

// A value is read as Redis reads it, and written with the bytes that Redis writes, but for the order of a hash table's elements.
func TestDumpsOfRedis(t *testing.T) {
	e := NewEncoder()
	for _, r := range load(t) {
		t.Run(r.Name, func(t *testing.T) {
			for _, payload := range [][]byte{r.Old, r.Dump} {
				if payload == nil {
					continue
				}
				if !DumpOK(payload) {
					t.Fatal("the payload is not valid")
				}
				o, err := ParseDump(payload)
				if err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(r.Content, content(o)); diff != "" {
					t.Error(diff)
				}
				store.New().Put([]byte(r.Name), o, 0)
				if o.Kind == store.List && r.Old != nil {
					continue // Redis keeps the nodes that came
				}
				if got := o.EncodingName(&e.Limits); got != r.Encoding && o.Kind != store.String {
					t.Errorf("encoding %s, want %s", got, r.Encoding)
				}
				if got := e.AppendDump(nil, o); r.Encoding == "hashtable" {
					if len(got) != len(r.Dump) {
						t.Errorf("%d bytes, want %d", len(got), len(r.Dump))
					}
				} else if !bytes.Equal(got, r.Dump) {
					t.Errorf("got  %.500q\nwant %.500q", got, r.Dump)
				}
			}
		})
	}
}

// A payload that is truncated or has a flipped bit is rejected or read, and never panics.
func TestDamagedDumps(t *testing.T) {
	for _, r := range load(t) {
		body := r.Dump[:len(r.Dump)-10]
		for i := range body {
			if i > 400 && i%97 != 0 {
				continue
			}
			if _, err := ParseDump(body[:i]); err == nil {
				t.Errorf("%s: %d bytes of %d are a value", r.Name, i, len(body))
			}
			bad := slices.Clone(body)
			bad[i] ^= 1 << (i % 8)
			_, _ = ParseDump(bad) // an error, or another value
		}
	}
}

func readFile(t *testing.T, b []byte) (Head, map[string]Key) {
	t.Helper()
	keys := map[string]Key{}
	h, err := Read(bytes.NewReader(b), true, func(k Key) error {
		keys[string(k.Name)] = k
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return h, keys
}

func TestFileOfRedis(t *testing.T) {
	b := setuptest.Read(t, "testdata/dump.rdb")
	h, keys := readFile(t, b)
	if h.RedisVersion != "8.6.3" || h.Created == 0 || h.UsedMemory == 0 || h.AOFBase {
		t.Errorf("%+v", h)
	}
	want := load(t)
	if len(keys) != len(want) {
		t.Errorf("%d keys, want %d", len(keys), len(want))
	}
	for _, r := range want {
		if k := keys[r.Name]; k.Value == nil || !slices.Equal(content(k.Value), r.Content) {
			t.Errorf("%s: %+v", r.Name, k)
		}
	}
	if at := keys["int8"].Expire; at != 33000000000000 {
		t.Errorf("int8 expires at %d", at)
	}

	again := write(t, h, keys)
	h2, keys2 := readFile(t, again)
	if h.Size != int64(len(b)) || h2.Size != int64(len(again)) {
		t.Errorf("sizes %d and %d of files of %d and %d bytes", h.Size, h2.Size, len(b), len(again))
	}
	h2.Size = h.Size
	if diff := cmp.Diff(h, h2); diff != "" {
		t.Error(diff)
	}
	if len(keys2) != len(keys) || keys2["int8"].Expire != 33000000000000 {
		t.Errorf("%d keys came back, want %d", len(keys2), len(keys))
	}
	for name, k := range keys2 {
		if !slices.Equal(content(k.Value), content(keys[name].Value)) {
			t.Errorf("%s came back as %q", name, content(k.Value))
		}
	}
	for i := 0; i < len(again); i += 7 {
		if _, err := Read(bytes.NewReader(again[:i]), true, func(Key) error { return nil }); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("%d bytes of %d: %v", i, len(again), err)
		}
	}
}

// write makes a file of keys, as a node of a cluster does.
func write(t *testing.T, h Head, keys map[string]Key) []byte {
	t.Helper()
	var out bytes.Buffer
	w := NewWriter(&out)
	w.Start(h, len(keys), 1)
	for name, k := range keys {
		w.Slot(slot.Of(k.Name), 1, 0)
		w.Key(name, k.Value, k.Expire)
	}
	size, err := w.End()
	if err != nil || size != int64(out.Len()) {
		t.Fatal(size, out.Len(), err)
	}
	return out.Bytes()
}

func TestRefusedFiles(t *testing.T) {
	const head = "REDIS0013"
	for _, tc := range []struct{ text, want string }{
		{"nonsense!", "offset 0: wrong signature: not an RDB file"},
		{"REDIS0014", "offset 5: can't handle RDB format version 0014"},
		{head + "\xfe\x01", "offset 11: keys of database 1: slotnode has only database 0"},
		{head + "\x07\x01k\x81\x24\x2c\xad\x5c\x9a\x4e\x2c\x03", `offset 21: a value of the module type "JCytXJpOL"; slotnode does not support modules`},
		{head + "\x1b\x01k", "offset 12: unknown value type 27"},
		{head + "\x00\x01k\x05abc", "offset 16: unexpected EOF"},
		{head + "\xff12345678", "offset 10: wrong checksum: want"},
		{head + "\x12\x01k\x01\x01\x00", "offset 15: Quicklist integrity check failed: an empty node"},
		{head + "\x09\x01k\x02\x00\xff", "offset 15: Zipmap integrity check failed"},
		{head + "\xfaa", "offset 11: unexpected EOF"},
	} {
		_, err := Read(strings.NewReader(tc.text), true, func(Key) error { return nil })
		if err == nil || !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%q: %v, want %s", tc.text, err, tc.want)
		}
	}
}

// What was compressed comes back, and nothing grows.
func TestCompress(t *testing.T) {
	var z compressor
	for i := range 300 {
		text := bytes.Repeat([]byte("abcdefg hij"[:i%11+1]), i*i/20)
		for j := range i {
			if len(text) > 0 {
				text[(j*7919)%len(text)] = byte(j * j)
			}
		}
		packed, ok := z.compress(nil, text, len(text)-4)
		if !ok {
			continue
		}
		if back, ok := expand(packed, uint64(len(text))); !ok || !bytes.Equal(back, text) || len(packed) > len(text)-4 {
			t.Fatalf("%d: %q became %q", i, text, back)
		}
	}
}

// FuzzRead reads anything as a payload and as a file. What is a value is written and read again to the same bytes.
func FuzzRead(f *testing.F) {
	for _, r := range load(f) {
		f.Add(r.Dump)
		if r.Old != nil {
			f.Add(r.Old)
		}
	}
	file := setuptest.Read(f, "testdata/dump.rdb")
	f.Add(file)
	e := NewEncoder()
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = Read(bytes.NewReader(b), false, func(Key) error { return nil }) // must not panic
		o, err := ParseDump(b)
		if err != nil {
			return
		}
		once := e.AppendDump(nil, o)
		back, err := ParseDump(once)
		if err != nil || !DumpOK(once) {
			t.Fatalf("%q: %v", once, err)
		}
		if again := e.AppendDump(nil, back); !bytes.Equal(once, again) {
			t.Errorf("got  %q\nwant %q", again, once)
		}
	})
}
