//go:build slow

package rdb

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"runtime/metrics"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// A file that is truncated anywhere or has one byte changed is rejected, without oversized allocations. Without a checksum it may load as
// different data.
func TestDamagedFiles(t *testing.T) {
	whole := setuptest.Read(t, "testdata/dump.rdb")
	most := uint64(0)
	taken := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	read := func(b []byte, verify bool) error {
		before := taken()
		_, err := Read(bytes.NewReader(b), verify, func(Key) error { return nil })
		most = max(most, taken()-before)
		return err
	}
	r := rand.New(rand.NewPCG(1, 0))
	for at := 0; at < len(whole); at += 1 + r.IntN(4) {
		if err := read(whole[:at], true); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("cut at %d: %v", at, err)
		}
		bad := slices.Clone(whole)
		bad[at] ^= byte(1 + r.IntN(255))
		if err := read(bad, true); err == nil {
			t.Errorf("%#x for %#x at %d: it was read", bad[at], whole[at], at)
		}
		_ = read(bad, false)
	}
	if most > 2<<20 {
		t.Errorf("%d bytes were taken for a file of %d", most, len(whole))
	}
}
