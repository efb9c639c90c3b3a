package listpack

import (
	"encoding/hex"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// The bytes are those that Redis 8.6.3 stores for RPUSH of the same elements, as DUMP shows with rdbcompression off.
func TestEncodingMatchesRedis(t *testing.T) {
	const want = "3000000009008161027f01c08002d00002f1001003f2ff7fff04f30000800005f40000008000000000098330303704ff"
	elements := strings.Fields("a 127 128 -4096 4096 -32769 8388608 2147483648 007")
	if got := hex.EncodeToString(New(toBytes(elements))); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// The elements lie on both sides of every boundary between two encodings, including those of the trailing length.
func TestRoundTripInBothDirections(t *testing.T) {
	want := strings.Fields(`0 127 128 -1 4095 4096 -4096 -4097 32767 32768 -32768 -32769 8388607 8388608 -8388608 -8388609
		2147483647 2147483648 -2147483648 -2147483649 9223372036854775807 9223372036854775808 -9223372036854775808 -0 +1 01`)
	for _, n := range []int{0, 63, 64, 125, 126, 4095, 4096, 16377, 16378} {
		want = append(want, strings.Repeat("x", n))
	}
	b := New(toBytes(want))
	if elements, wrong := Parse(b); wrong != "" || len(elements) != len(want) {
		t.Fatalf("Parse: %d elements, %q; want %d", len(elements), wrong, len(want))
	}
	at := Head
	for i, text := range want {
		el, next := At(b, at)
		if string(el.Bytes()) != text {
			t.Errorf("element %d is %.30q, want %.30q", i, el.Bytes(), text)
		}
		if size := Size([]byte(text)); size != next-at {
			t.Errorf("element %d: Size is %d, but it takes %d bytes", i, size, next-at)
		}
		if got := Before(b, next); got != at {
			t.Errorf("element %d: Before is %d, want %d", i, got, at)
		}
		at = next
	}
	if !Last(b, at) || at != Tail(b) {
		t.Errorf("the elements end at %d, but the terminator is at %d", at, Tail(b))
	}
}

func TestCountSaturates(t *testing.T) {
	b := New(slices.Repeat([][]byte{{'1'}}, uncount))
	b = Close(Append(Open(b), []byte("x")), 1)
	if elements, wrong := Parse(b); wrong != "" || len(elements) != uncount+1 {
		t.Errorf("Parse: %d elements, %q; want %d", len(elements), wrong, uncount+1)
	}
}

func TestParseRejectsCorruption(t *testing.T) {
	for _, tc := range []struct {
		at    int
		value byte
		want  string
	}{
		{0, 12, "size does not match"},
		{4, 2, "count does not match"},
		{6, 0x85, "invalid or truncated element"},
		{6, 0xf5, "invalid or truncated element"},
		{9, 4, "trailing length is wrong"},
		{10, 0, "trailing length is wrong"},
	} {
		b := New([][]byte{[]byte("ab")})
		b[tc.at] = tc.value
		if _, wrong := Parse(b); !strings.Contains(wrong, tc.want) {
			t.Errorf("byte %d set to %#x: got %q, want %q", tc.at, tc.value, wrong, tc.want)
		}
	}
}

func toBytes(texts []string) (out [][]byte) {
	for _, s := range texts {
		out = append(out, []byte(s))
	}
	return out
}

func TestScoreAsText(t *testing.T) {
	for _, score := range []float64{0, math.Copysign(0, -1), 1, -1, 0.5, 128, 1<<31 - 1, 1 << 31, -1 << 31, 1 << 62, 1e30, math.Inf(1), math.Inf(-1)} {
		if got, want := AppendScore(nil, score), Append(nil, resp.FormatDouble(nil, score)); !slices.Equal(got, want) {
			t.Errorf("%v is %x, want %x", score, got, want)
		}
	}
}
