package execute

import "testing"

// An answer with a trailing blank differs from one without, although case files drop trailing blanks.
func TestVisibleBlanks(t *testing.T) {
	for line, want := range map[string]string{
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
