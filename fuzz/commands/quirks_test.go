package commands

import (
	"bytes"
	"slices"
	"testing"
)

func TestRepeatsField(t *testing.T) {
	for text, want := range map[string]bool{
		"HSETEX k PX 9 FIELDS 2 f 1 f 2": true,
		"HSETEX k FIELDS 2 f 1 f 2 EX 9": true,
		"HSETEX k PX 9 FIELDS 2 f 1 g f": false,
		"HSETEX k FIELDS 2 f 1 f 2":      false,
		"HSETEX k PX 9 FIELDS":           false,
	} {
		if got := repeatsField(bytes.Fields([]byte(text))); got != want {
			t.Errorf("%.40s: %v", text, got)
		}
	}
}

func TestStaleErrno(t *testing.T) {
	const notExecuted = "-ERR One or more scores can't be converted into double"
	for _, tc := range []struct {
		what, oracle, target string
		want                 bool
	}{
		{"sort_ro", notExecuted, "*1", true},
		{"sort", notExecuted, ":1", true},
		{"sort", notExecuted, "-ERR syntax error", false},
		{"sort", "*1", notExecuted, false},
		{"exec", notExecuted, "*1", false},
	} {
		if got := staleErrno(&difference{what: tc.what, answers: [2]string{tc.oracle, tc.target}}); got != tc.want {
			t.Errorf("%+v: %v", tc, got)
		}
	}
}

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
