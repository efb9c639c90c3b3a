package evidence

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file joins the errors that have only changed their sentence.

var quoted = lazyre.New(`'[^']*'`)

// rewording names the edit between two sentences. It is empty if only names and numbers differ. The place in a script, which ends the
// sentence, counts only if the rest is the same.
func rewording(want, got string) string {
	wantHead, _, _ := strings.Cut(want, " script: ")
	gotHead, _, _ := strings.Cut(got, " script: ")
	if wantHead != gotHead {
		want, got = wantHead, gotHead
	}
	fold := func(s string) string {
		return particular.ReplaceAllString(quoted.ReplaceAllString(strings.TrimPrefix(s, "-"), "''"), "N")
	}
	before, w, g := edit(fold(want), fold(got))
	switch {
	case len(w)+len(g) == 0:
		return ""
	case len(g) == 0 && strings.HasSuffix(before, ":"): // a label has lost its value, whatever that was
		return before
	}
	return fmt.Sprint(before, w, g)
}

// edit returns the words in which two lines differ, and the word before them.
func edit(want, got string) (before string, w, g []string) {
	w, g = strings.Fields(want), strings.Fields(got)
	for len(w) > 0 && len(g) > 0 && w[0] == g[0] {
		before, w, g = w[0], w[1:], g[1:]
	}
	for len(w) > 0 && len(g) > 0 && w[len(w)-1] == g[len(g)-1] {
		w, g = w[:len(w)-1], g[:len(g)-1]
	}
	return before, w, g
}
