package aof

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// A log with one byte changed is refused, or has all commands before that byte, in their order.
func TestEveryChangedByte(t *testing.T) {
	longtest.Slow(t)
	parts := []string{"SET a 1", "MULTI", "SET b 2", "DEL a", "EXEC", "SET c 3", "SET d 4"}
	done := []string{"SET a 1", "", "", "", "SET b 2\nDEL a", "SET c 3", "SET d 4"} // by the end of each part
	whole := commands(parts...)
	r := rand.New(rand.NewPCG(1, 0))
	for at := range whole {
		bad := append([]byte(nil), whole...)
		bad[at] ^= byte(1 + r.IntN(255))
		want, end := []string{}, 0
		for i, p := range parts {
			if end += len(commands(p)); end <= at && done[i] != "" {
				want = append(want, done[i])
			}
		}
		for _, truncate := range []bool{false, true} {
			dir := t.TempDir()
			setuptest.Write(t, filepath.Join(dir, "x.aof"), bad)
			if _, got, _, err := load(t, dir, truncate); err == nil && !strings.HasPrefix(got, strings.Join(want, "\n")) {
				t.Errorf("%q for %q at %d: %q, want %q at first", bad[at], whole[at], at, got, want)
			}
		}
	}
}

// No length in a log makes the node allocate more than the log's size.
func TestLengthBeyondTheEnd(t *testing.T) {
	for _, length := range []string{"400000000", "9000000000000000000", "9223372036854775807"} {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "x.aof"), append(commands("SET a 1"), "*2\r\n$"+length+"\r\nabc"...))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, got, done, err := load(t, dir, true)
		runtime.ReadMemStats(&after)
		if err != nil || got != "SET a 1" || done.Cut == nil {
			t.Errorf("%s: %q %+v %v", length, got, done, err)
		}
		if n := after.TotalAlloc - before.TotalAlloc; n > 10<<20 {
			t.Errorf("%s: %d bytes were taken", length, n)
		}
	}
}

// A transaction with a damaged EXEC must not count as truncated, or everything after it would be cut off too.
func TestUnknownCommandInTransaction(t *testing.T) {
	dir := t.TempDir()
	setuptest.Write(t, filepath.Join(dir, "x.aof"), commands("SET a 1", "MULTI", "SET b 2", "EXEK", "SET c 3"))
	unknown := errors.New("unknown")
	check := func(argv [][]byte) error {
		if string(argv[0]) == "EXEK" {
			return unknown
		}
		return nil
	}
	done, err := open(t, dir).LoadInto(true, Into{Run: check, Check: check, Snapshot: readSnapshot})
	if !errors.Is(err, unknown) || done.Cut != nil {
		t.Errorf("%+v %v", done, err)
	}
}
