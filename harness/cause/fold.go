package cause

import "github.com/slotdiff/slotdiff/internal/base/safetext"

// Fold replaces what varies between two occurrences of one bug: quoted strings, names, ids and numbers.
func Fold(s string) string { return safetext.Fold(s) }
