package cc

import (
	"testing"
	"testing/fstest"
)

func TestEachCLibraryHasItsOwnKey(t *testing.T) {
	keyOf := func(loader string) string {
		return cacheKey(fstest.MapFS{"lib64/ld-linux-x86-64.so.2": {Data: []byte(loader)}}, fstest.MapFS{}, nil)
	}
	if old, again, next := keyOf("2.36"), keyOf("2.36"), keyOf("2.39"); old != again || old == next {
		t.Errorf("got %s, %s and %s", old, again, next)
	}
}
