package execute

import "testing"

// An answer with a trailing blank differs from one without, although case files drop trailing blanks.
func TestVisibleBlanks(t *testing.T) {
	for line, want := range map[string]string{
		"host\u0080": `"host\xc2\x80"`, "host\xff": `"host\xff"`, "hôte": "hôte",
		"role:master":    "role:master",
		"role:master ":   `"role:master "`,
		"  x\t":          `"  x\t"`,
		`"role:master "`: `"role:master "`,
		"":               "",
	} {
		if got := visible(line); got != want {
			t.Errorf("%q becomes %s, want %s", line, got, want)
		}
	}
}
