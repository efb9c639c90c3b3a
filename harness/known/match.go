package known

import (
	"cmp"
	"path"
	"strings"
	"time"
)

// Hit is a difference that came, and where.
type Hit struct {
	Cause            string
	Case             string // [Fuzzing] where a fuzzer found it
	Product, Version string // of the target
	Mode             string
	At               time.Time // zero: no entry has expired
	// General, Step and Value are those of verdict.Cause. They may be empty.
	General, Step, Value string
}

// Fuzzing stands for a case where the fuzzers ask: an entry with case=fuzz says nothing of the cases.
const Fuzzing = "fuzz"

// OfServer reports whether a cause is about the server as a whole, so that limiting it to cases has no meaning: a missing feature.
func OfServer(cause string) bool { return strings.HasPrefix(cause, "lacks ") }

// anything, for a cause, is whatever differs.
const anything = "*"

// What stands in a cause, see package cause: between the target's answer and the oracle's, and before what it came after.
const (
	notWord   = ", not "
	afterWord = " after "
	// pendingWords stand before the command whose answer a step of its own reads.
	pendingWords = "recv of "
)

// Covers reports whether the list is about such a server.
func (d *Differences) Covers(product, version string) bool {
	return server{d.Product, d.Version}.covers(product, version)
}

type server struct{ product, version string }

func (s server) covers(product, version string) bool {
	return (s.product == "" || s.product == product) && (s.version == "" || version == s.version || strings.HasPrefix(version, s.version+"."))
}

// applies reports whether the entry is about such a hit, whatever its cause.
func (e *Difference) applies(h *Hit) bool {
	if e.Case != "" {
		if ok, _ := path.Match(e.Case, h.Case); !ok { // Read has checked the pattern
			return false
		}
	}
	return server{e.Product, e.Version}.covers(h.Product, h.Version) && (e.Mode == "" || e.Mode == h.Mode)
}

// Expired reports whether the entry accepts nothing any more.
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
	if grave(h.Cause) {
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
	e := d.unlisted(*h)
	if e == nil && h.General != "" && h.General != h.Cause {
		general := *h
		general.Cause = h.General
		e = d.unlisted(general)
	}
	return use{entry: e}
}

// unlisted finds an entry without a listing. A cause's own entry goes before one with a *, and both before an entry that does
// not say what it comes after, which holds behind anything. An entry about a command also holds where its answer is read later.
func (d *Differences) unlisted(h Hit) *Difference {
	alone := h.Cause
	if i := strings.LastIndex(alone, afterWord); i >= 0 {
		alone = alone[:i]
	}
	return cmp.Or(d.match(&h, h.Cause), d.named(&h, alone), d.match(&h, strings.Replace(alone, pendingWords, "", 1)), d.match(&h, alone), d.named(&h, anything))
}

// grave reports whether a cause is one that nothing accepts.
func grave(cause string) bool {
	return strings.HasPrefix(cause, "target-crash ") || strings.HasPrefix(cause, "target-hang ")
}

// match is Find of the very cause.
func (d *Differences) match(h *Hit, cause string) *Difference {
	if e := d.named(h, cause); e != nil {
		return e
	}
	what, class, ok := strings.Cut(cause, ": ")
	if !ok {
		return nil
	}
	kind, _, _ := strings.Cut(what, " ")
	forms := []string{kind + " *: " + class}
	if i := strings.LastIndex(class, notWord); i >= 0 {
		target := class[:i] + notWord + "*"
		forms = append(forms, what+": *"+class[i:], what+": "+target, kind+" *: "+target)
	}
	for _, f := range forms {
		if e := d.named(h, f); e != nil {
			return e
		}
	}
	return nil
}

// named finds an entry by its cause as it is written.
func (d *Differences) named(h *Hit, cause string) *Difference {
	for i := range d.Entries {
		if e := &d.Entries[i]; e.Cause == cause && e.Listing == nil && !e.Expired(h.At) && e.applies(h) {
			return e
		}
	}
	return nil
}
