package commands

import (
	"bytes"
	"slices"
	"testing"
)

// equalScores reports whether the command before i, or before the ASKING before it, makes all scores of a key equal.
func equalScores(w *window, i int, key []byte) bool {
	for i--; i >= 0; i-- {
		if argv := w.argv(i); !bytes.EqualFold(argv[0], []byte("ASKING")) {
			return slices.EqualFunc(argv, [][]byte{[]byte("ZUNIONSTORE"), key, []byte("1"), key, []byte("WEIGHTS"), []byte("0")}, bytes.Equal)
		}
	}
	return false
}

// A case has such a line, and streams take their seeds from the cases by this lookup.
func TestFullNameIsNoCommand(t *testing.T) {
	if c := loadCatalog().lookup(texts("cluster|keyslot", "KEYSLOT", "k")); c != nil {
		t.Errorf("it is taken for %s", c.Name)
	}
}
