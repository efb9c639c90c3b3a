package known

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"time"
)

// This file has the deprecated line format. [Read] converts such a line to a [Difference].

// Entry is one accepted case.
//
// Deprecated: [Difference] accepts one cause, and not what else a case shows.
type Entry struct {
	Line    int    // in the file, 1-based
	Pattern string // path glob of cases: "redirect/*"
	Product string // of the target: "redis", "valkey", "slotnode"
	Version string // a prefix of the version's components, such as "8.0"; "*" matches any
	Mode    string // strict, hardened or "*"
	Expires time.Time
	Link    string // where the decision is recorded
	Reason  string
}

// List is a parsed file.
//
// Deprecated: use [Differences].
type List struct {
	File    string
	Entries []Entry
}

// Parse reads a list: one entry a line, of six blank-separated fields and the
// reason, which is the rest of the line; a line that begins with # is a comment.
//
//	PATTERN PRODUCT VERSION MODE EXPIRES LINK REASON...
//
// Every error is reported with its file and line.
//
// Deprecated: use [Read], which takes such lines too.
func Parse(file string, text []byte) (*List, error) {
	l := &List{File: file}
	var errs []error
	n := 0
	for line := range strings.Lines(string(text)) {
		n++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		e, err := parseEntry(line)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", file, n, err))
			continue
		}
		e.Line = n
		l.Entries = append(l.Entries, e)
	}
	return l, errors.Join(errs...)
}

func parseEntry(line string) (Entry, error) {
	f := strings.Fields(line)
	if len(f) < 7 {
		return Entry{}, fmt.Errorf("%d fields are too few; want PATTERN PRODUCT VERSION MODE EXPIRES LINK REASON", len(f))
	}
	e := Entry{Pattern: f[0], Product: f[1], Version: f[2], Mode: f[3], Link: f[5], Reason: strings.Join(f[6:], " ")}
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
func (e *Entry) difference() Difference {
	any := func(s string) string { return strings.TrimPrefix(s, anything) }
	return Difference{
		Reviewed: true, Cause: anything, Reason: fmt.Sprintf("%s (%s)", e.Reason, e.Link),
		Case: e.Pattern, Product: e.Product, Version: any(e.Version), Mode: any(e.Mode), Expires: e.Expires,
	}
}

// Match returns the first entry for a case, a target and a mode, or nil.
func (l *List) Match(name, product, version, mode string) *Entry {
	for i := range l.Entries {
		e := &l.Entries[i]
		if e.applies(product, version, mode) && e.covers(name) {
			return e
		}
	}
	return nil
}

// applies reports whether e is about such a target at all.
func (e *Entry) applies(product, version, mode string) bool {
	return e.Product == product && (e.Version == "*" || version == e.Version || strings.HasPrefix(version, e.Version+".")) &&
		(e.Mode == "*" || e.Mode == mode)
}

func (e *Entry) covers(name string) bool {
	ok, _ := path.Match(e.Pattern, name) // Parse has checked the pattern
	return ok
}

// Outcome is the result of a case, as far as the list is concerned.
type Outcome struct {
	Name     string
	Diverged bool // it failed, known or not
}

// Stale returns an error for each entry that has expired at now, or that the run shows to be unneeded. Only a full run can show that an
// entry matches no case.
func (l *List) Stale(outcomes []Outcome, product, version, mode string, fullRun bool, now time.Time) []error {
	var errs []error
	for i := range l.Entries {
		e := &l.Entries[i]
		if !e.applies(product, version, mode) {
			continue
		}
		at := fmt.Sprintf("%s:%d: %s", l.File, e.Line, e.Pattern)
		if now.After(e.Expires) {
			errs = append(errs, fmt.Errorf("%s: expired on %s; extend the date or delete the entry", at, e.Expires.Format(time.DateOnly)))
		}
		matched, diverged := 0, 0
		for _, o := range outcomes {
			if e.covers(o.Name) {
				matched++
				if o.Diverged {
					diverged++
				}
			}
		}
		switch {
		case matched == 0 && fullRun:
			errs = append(errs, fmt.Errorf("%s: matches no case; correct the pattern or delete the entry", at))
		case matched > 0 && diverged == 0:
			errs = append(errs, fmt.Errorf("%s: every case it matches passes now: delete the entry", at))
		}
	}
	return errs
}
