package resp

import (
	"bytes"
	"slices"
	"testing"
	"testing/iotest"
)

// A large argument stays as it is while the same connection delivers more, and is not copied to make room for what is after it.
func TestLargeArguments(t *testing.T) {
	var in []byte
	var want [][]byte
	for i := range 6 {
		value := bytes.Repeat([]byte{byte('a' + i)}, 2*keepBuffer+i*1000)
		want = append(want, value)
		in = AppendCommand(in, []byte("SET"), []byte("k"), value, []byte("EX"), []byte("100"))
		for range i {
			in = AppendCommandStrings(in, "SET", "small", "value")
		}
	}
	for _, lend := range []bool{false, true} {
		r := NewCommandReader(iotest.HalfReader(bytes.NewReader(in)), CommandLimits{})
		shared := make([]byte, 64<<10)
		var got [][]byte
		for more := true; more; {
			if lend {
				more = r.FillIn(shared) == nil
			} else {
				more = r.Fill() == nil
			}
			for {
				args, ok, err := r.Next()
				if err != nil {
					t.Fatal(err)
				}
				if !ok {
					break
				}
				if large := r.Large(args); large != nil {
					got = append(got, large)
				}
			}
			if lend {
				r.Leave()
				clear(shared)
			}
		}
		if !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("the %d large arguments are not the %d that were sent", len(got), len(want))
		}
	}
}
