//go:build slow

package testmodule

import (
	"bytes"
	"errors"
	"testing"

	"github.com/slotdiff/slotdiff/internal/cc"
)

// The module is built once and kept.
func TestBuild(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	first, err := Build(t.Context())
	if errors.Is(err, cc.ErrNoCompiler) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.HasPrefix(first, []byte("\x7fELF")) && !bytes.HasPrefix(first, []byte("\xcf\xfa\xed\xfe")) {
		t.Errorf("it begins with %x", first[:8])
	}
	t.Setenv("PATH", "")
	if again, err := Build(t.Context()); err != nil || !bytes.Equal(first, again) {
		t.Errorf("the second time: %d bytes, %v", len(again), err)
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if _, err := Build(t.Context()); !errors.Is(err, cc.ErrNoCompiler) {
		t.Errorf("without a compiler: %v", err)
	}
}
