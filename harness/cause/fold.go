package cause

import "github.com/slotdiff/slotdiff/internal/safetext"

// Fold replaces what differs between two hits of one fault: quoted texts, names, ids and numbers.
func Fold(s string) string { return safetext.Fold(s) }
