package baseline

import (
	"fmt"
	"path"
	"strings"
	"time"
)

// This file reads the lines of the first baselines, each of which accepts a whole case. [Read] converts such a line to a [Difference].

// caseEntry is one accepted case.
type caseEntry struct {
	Pattern string // path glob of cases: "redirect/*"
	Product string // of the target: "redis", "valkey", "slotnode"
	Version string // a prefix of the version's components, such as "8.0"; "*" matches any
	Mode    string // strict, hardened or "*"
	Expires time.Time
	Link    string // where the decision is recorded
	Reason  string
}

func parseEntry(line string) (caseEntry, error) {
	f := strings.Fields(line)
	if len(f) < 7 {
		return caseEntry{}, fmt.Errorf("%d fields are too few; want PATTERN PRODUCT VERSION MODE EXPIRES LINK REASON", len(f))
	}
	e := caseEntry{Pattern: f[0], Product: f[1], Version: f[2], Mode: f[3], Link: f[5], Reason: strings.Join(f[6:], " ")}
	if _, err := path.Match(e.Pattern, ""); err != nil {
		return e, fmt.Errorf("pattern %q: %w", e.Pattern, err)
	}
	if e.Mode != "strict" && e.Mode != "hardened" && e.Mode != "*" {
		return e, fmt.Errorf("mode %q: want strict, hardened or *", e.Mode)
	}
	t, err := time.Parse(time.DateOnly, f[4])
	if err != nil {
		return e, fmt.Errorf("expiry %q: want a date such as 2027-01-31", f[4])
	}
	e.Expires = t
	return e, nil
}

// difference is the entry in the present form: any difference that such a case shows.
func (e *caseEntry) difference() Difference {
	any := func(s string) string { return strings.TrimPrefix(s, anything) }
	return Difference{
		Reviewed: true, Cause: anything, Reason: fmt.Sprintf("%s (%s)", e.Reason, e.Link),
		Case: e.Pattern, Product: e.Product, Version: any(e.Version), Mode: any(e.Mode), Expires: e.Expires,
	}
}
