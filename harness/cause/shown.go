package cause

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Shown joins the keys of a result's causes that are not accepted, so that two cases with the same bug get the same name. A result without
// causes, such as an oracle that differs from its recording, is named by its folded text.
func Shown(r *verdict.Result) string {
	var keys []string
	for _, found := range r.Causes {
		if found.Known == "" {
			keys = append(keys, found.Key)
		}
	}
	if keys == nil {
		return string(r.Verdict) + " " + safetext.Fold(r.Cause)
	}
	return strings.Join(keys, "\n")
}
