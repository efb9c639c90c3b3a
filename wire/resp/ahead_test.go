package resp

import (
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"testing/iotest"
)

// Commands parse the same with a shared buffer that others overwrite between uses, and with read-ahead that is abandoned.
func TestFillInAndAhead(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var in []byte
		for i := range rng.IntN(12) {
			switch rng.IntN(5) {
			case 0:
				in = append(in, "PING "+strconv.Itoa(i)+"\r\n"...)
			case 1:
				in = append(in, "\r\n*0\r\n"...)
			default:
				in = AppendCommandStrings(in, "SET", strconv.Itoa(i), string(bytes.Repeat([]byte{'x'}, rng.IntN(60))))
			}
		}
		if rng.IntN(3) == 0 {
			in = append(in, "*1\r\nwrong\r\n"...)
		}
		want, offset, wantErr := readAll(bytes.NewReader(in), false)
		r := NewCommandReader(iotest.HalfReader(bytes.NewReader(in)), CommandLimits{})
		shared := make([]byte, 64+rng.IntN(200))
		var got [][]string
		var err error
		for err == nil {
			if err = r.FillIn(shared); err != nil {
				break
			}
			for left := rng.IntN(8); ; left-- { // a client that blocks leaves some for later
				if shown := r.Ahead(nil, rng.IntN(5)); len(shown) > 0 && rng.IntN(2) == 0 {
					first := quoted(shown[0])
					args, _, _ := r.Next()
					if quoted(args) != first {
						t.Fatalf("%q: %s was shown, %s came", in, first, quoted(args))
					}
					got = append(got, words(args))
				}
				if left == 0 {
					break
				}
				args, ok, e := r.Next()
				if err = e; !ok {
					break
				}
				got = append(got, words(args))
			}
			r.Leave()
			clear(shared)
		}
		for err == io.EOF { // what was left
			args, ok, e := r.Next()
			if e != nil {
				err = e
			}
			if !ok {
				break
			}
			got = append(got, words(args))
		}
		if !equalCommands(got, want) || err.Error() != wantErr.Error() || r.Offset() != offset {
			t.Fatalf("%q: got %q, %v, %d\nwant %q, %v, %d", in, got, err, r.Offset(), want, wantErr, offset)
		}
	}
}

func words(args [][]byte) []string {
	var out []string
	for _, a := range args {
		out = append(out, string(a))
	}
	return slices.Clip(out)
}
