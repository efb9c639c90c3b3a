package exit

import "github.com/slotdiff/slotdiff/fuzz/campaign/bugs"

// The exit codes of git bisect run.
const (
	BisectGood  = 0
	BisectBad   = 1
	BisectSkip  = 125
	BisectAbort = 255
)

// BisectCode returns the exit code for a replay under git bisect run: bad if the bug shows, good if the bug is gone, and skip if neither is certain.
func BisectCode(r *bugs.Result) int {
	switch {
	case r.Shows():
		return BisectBad
	case r.IsGone():
		return BisectGood
	}
	return BisectSkip
}

// ForBisect replaces the code of err, which may be nil, by one that git bisect run understands.
func ForBisect(code int, err error) error { return &coded{code: code, err: WithoutCode(err)} }
