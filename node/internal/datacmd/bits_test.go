package datacmd

import (
	"math"
	"testing"
)

func TestIntegerAdd(t *testing.T) {
	const least, greatest = math.MinInt64, math.MaxInt64
	i8, i64, u1, u8, u63 := integer{true, 8}, integer{true, 64}, integer{false, 1}, integer{false, 8}, integer{false, 63}
	for _, tc := range []struct {
		kind          integer
		v, by         int64
		fits          bool
		wrap, nearest int64
	}{
		{i8, 100, 27, true, 127, 127},
		{i8, 100, 28, false, -128, 127},
		{i8, -100, -29, false, 127, -128},
		{i8, 200, 0, false, -56, 127},
		{i8, -1, least, false, -1, -128},
		{i8, 1, greatest, false, 0, 127},
		{i64, greatest, 1, false, least, greatest},
		{i64, least, -1, false, greatest, least},
		{i64, least, greatest, true, -1, -1},
		{i64, greatest, least, true, -1, -1},
		{u1, 1, 1, false, 0, 1},
		{u8, 255, 0, true, 255, 255},
		{u8, 5, -6, false, 255, 0},
		{u8, 0, least, false, 0, 0},
		{u8, -1, 0, false, 255, 255},
		{u63, greatest, 0, true, greatest, greatest},
		{u63, greatest, 1, false, 0, greatest},
		{u63, greatest, least, false, greatest, 0},
	} {
		wrap, fits := tc.kind.add(tc.v, tc.by, false)
		if wrap != tc.wrap || fits != tc.fits {
			t.Errorf("%+v: %d+%d = %d, %t, want %d, %t", tc.kind, tc.v, tc.by, wrap, fits, tc.wrap, tc.fits)
		}
		if nearest, _ := tc.kind.add(tc.v, tc.by, true); nearest != tc.nearest {
			t.Errorf("%+v: %d+%d is nearest to %d, want %d", tc.kind, tc.v, tc.by, nearest, tc.nearest)
		}
	}
}

func BenchmarkOnesIn(b *testing.B) {
	value := make([]byte, 1<<20)
	b.SetBytes(int64(len(value)))
	for b.Loop() {
		onesIn(value)
	}
}
