package known

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/causekey"
)

// Hit is an occurrence of a cause.
type Hit struct {
	Cause            string
	Case             string // [Fuzzing] if a fuzzer found it
	Product, Version string // of the target
	Mode             string
	At               time.Time // zero: no entry has expired
	// General, Step and Value are those of verdict.Cause. They may be empty.
	General, Step, Value string
}

// Fuzzing is the case name of a fuzzer's findings, so an entry with case=fuzz applies to no case.
const Fuzzing = "fuzz"

// OfServer reports whether a cause is about the server as a whole, so that limiting it to cases has no meaning: a missing feature.
func OfServer(cause string) bool { return causekey.Parse(cause).Kind == verdict.Lacks }

// anything is the wildcard, for a whole cause or for one of its fields.
const anything = "*"

// pendingPrefix precedes a command whose answer is read by a later step.
const pendingPrefix = "recv of "

// Covers reports whether the list applies to a server.
func (d *Differences) Covers(product, version string) bool {
	return server{d.Product, d.Version}.covers(product, version)
}

type server struct{ product, version string }

func (s server) covers(product, version string) bool {
	return (s.product == "" || s.product == product) && (s.version == "" || version == s.version || strings.HasPrefix(version, s.version+"."))
}

// applies reports whether the entry's qualifiers match a hit. It ignores the cause.
func (e *Difference) applies(h *Hit) bool {
	if e.Case != "" {
		if ok, _ := path.Match(e.Case, h.Case); !ok { // Read has checked the pattern
			return false
		}
	}
	return server{e.Product, e.Version}.covers(h.Product, h.Version) && (e.Mode == "" || e.Mode == h.Mode)
}

// Expired reports whether the entry has expired at that time.
func (e *Difference) Expired(at time.Time) bool { return !e.Expires.IsZero() && at.After(e.Expires) }

// Match is [Differences.Find] for a cause alone.
func (d *Differences) Match(cause string) *Difference { return d.Find(Hit{Cause: cause}) }

// Find returns the entry for a hit, or nil. No entry is for a crash or a hang of the target.
func (d *Differences) Find(h Hit) *Difference { return d.find(&h).entry }

// use is what accepts a hit: an entry and, if it has a listing, the case and the index of the step.
type use struct {
	entry  *Difference
	listed *Listed
	step   int
}

// find prefers an entry that lists the hit, then one for its cause, then one for its step as a whole.
func (d *Differences) find(h *Hit) use {
	if fatal(h.Cause) {
		return use{}
	}
	name := listedName(h.Case)
	for i := range d.Entries {
		e := &d.Entries[i]
		if e.Listing == nil || e.Cause != h.Cause || e.Expired(h.At) || !e.applies(h) {
			continue
		}
		for j := range e.Listing.Cases {
			if l := &e.Listing.Cases[j]; l.Case == name {
				if step, ok := l.accepts(h); ok {
					return use{e, l, step}
				}
			}
		}
	}
	e := d.unlisted(h, h.Cause)
	if e == nil && h.General != "" && h.General != h.Cause {
		e = d.unlisted(h, h.General)
	}
	return use{entry: e}
}

// unlisted finds an entry without a listing. The cause's own entry comes before one with a *, and both come before an entry that does
// not say what the difference follows. An entry for a command also applies when a later step reads its answer.
func (d *Differences) unlisted(h *Hit, cause string) *Difference {
	key := causekey.Parse(cause)
	alone := key
	alone.After = ""
	direct := alone
	direct.Subject = strings.Replace(key.Subject, pendingPrefix, "", 1)
	for _, k := range slices.Concat(forms(key), []causekey.Key{alone}, forms(direct), forms(alone), []causekey.Key{{Kind: anything}}) {
		if e := d.named(h, k.String()); e != nil {
			return e
		}
	}
	return nil
}

// forms returns a key and the forms of it with a *, in the order of their precedence.
func forms(k causekey.Key) []causekey.Key {
	if k.Got == "" {
		return []causekey.Key{k}
	}
	anySubject, anyGot, anyWant := k, k, k
	if anySubject.Subject = anything; k.Want == "" {
		return []causekey.Key{k, anySubject}
	}
	anyGot.Got = anything
	anyWant.Want, anyWant.After = anything, ""
	onlyGot := anyWant
	onlyGot.Subject = anything
	return []causekey.Key{k, anySubject, anyGot, anyWant, onlyGot}
}

// fatal reports whether a cause is a crash or a hang of the target, which nothing accepts.
func fatal(cause string) bool { return causekey.Fatal(causekey.Parse(cause).Kind) }

// named returns the entry without a listing whose text is exactly cause.
func (d *Differences) named(h *Hit, cause string) *Difference {
	for i := range d.Entries {
		if e := &d.Entries[i]; e.Cause == cause && e.Listing == nil && !e.Expired(h.At) && e.applies(h) {
			return e
		}
	}
	return nil
}
