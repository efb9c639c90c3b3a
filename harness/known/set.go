package known

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Set applies several lists to one server. The first list with a matching entry wins. It is safe for concurrent use.
type Set struct {
	lists                  []*Differences
	product, version, mode string
	modes                  []string // in which the server has run
	now                    time.Time

	mu   sync.Mutex // guards what follows
	used map[use]bool
	// complete has the cases of the run, and says whether each has shown all its differences.
	complete map[string]bool
}

// NewSet returns the set for a server that runs in a mode.
func NewSet(lists []*Differences, product, version, mode string, now time.Time) *Set {
	return &Set{
		lists: lists, product: product, version: version, mode: mode, modes: []string{mode}, now: now,
		used: map[use]bool{}, complete: map[string]bool{},
	}
}

// SetMode continues with the same server in another mode. No case may be running.
func (s *Set) SetMode(mode string) { s.mode, s.modes = mode, append(s.modes, mode) }

// Turn is the former name of [Set.SetMode].
//
// Deprecated: Use [Set.SetMode].
func (s *Set) Turn(mode string) { s.SetMode(mode) }

// Accept returns why a cause is accepted in a case, or "" if it is not, and whether the case ends with it.
func (s *Set) Accept(cause, name string) (reason string, ends bool) {
	return s.AcceptHit(Hit{Cause: cause, Case: name})
}

// AcceptHit is [Set.Accept] for a hit with its fingerprints. The set fills in the server, the mode and the time.
func (s *Set) AcceptHit(h Hit) (reason string, ends bool) {
	h.Product, h.Version, h.Mode, h.At = s.product, s.version, s.mode, s.now
	for _, d := range s.lists {
		if u := d.find(&h); u.entry != nil {
			return s.use(d, u), u.entry.Ends
		}
	}
	return "", false
}

// Mode is the mode in which the server runs now.
func (s *Set) Mode() string { return s.mode }

// Ran records a case of the run. If it is complete, it has shown all its differences, and what is listed for it but unused is stale.
// One that was skipped or failed says nothing about its entries.
func (s *Set) Ran(name string, complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name = listedName(name)
	s.complete[name] = s.complete[name] || complete
}

// Skip returns why a case is skipped, or "".
func (s *Set) Skip(name string) string {
	h := Hit{Case: name, Product: s.product, Version: s.version, Mode: s.mode, At: s.now}
	for _, d := range s.lists {
		for i := range d.Entries {
			if e := &d.Entries[i]; e.Skips && !e.Expired(h.At) && e.applies(&h) {
				return s.use(d, use{entry: e})
			}
		}
	}
	return ""
}

// use marks an entry as used, and returns its reason with its file and line.
func (s *Set) use(d *Differences, u use) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := u.entry
	s.used[u], s.used[use{entry: e}] = true, true
	reason := e.Reason
	if !e.Reviewed {
		reason += " (not reviewed)"
	}
	return fmt.Sprintf("%s (%s:%d)", reason, d.File, e.Line)
}

// Omit is what the lists leave out of packets.
func (s *Set) Omit() (o bus.Omit) {
	for _, d := range s.lists {
		for _, e := range d.Omits {
			o = o.Join(e.Omit)
		}
	}
	return o
}

// Holds yields the hold lines of the lists, each with the name of its file.
func (s *Set) Holds() iter.Seq2[string, Hold] {
	return func(yield func(string, Hold) bool) {
		for _, d := range s.lists {
			for _, h := range d.Holds {
				if !yield(d.File, h) {
					return
				}
			}
		}
	}
}

// Stale describes the entries of a list that accept nothing: expired, for a crash or a hang, or unused. fullRun means that all cases ran.
func (s *Set) Stale(d *Differences, fullRun bool) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []string
	for i := range d.Entries {
		e := &d.Entries[i]
		if !s.about(e) {
			continue
		}
		var why string
		switch {
		case fatal(e.Cause):
			why = "a crash or a hang of the server under test cannot be accepted"
		case e.Expired(s.now):
			why = "expired on " + e.Expires.Format(time.DateOnly)
		case e.Listing != nil && len(e.Listing.Cases) == 0:
			why = "it lists no case: delete it"
		case e.Listing != nil:
			out = append(out, s.staleListed(d, e, fullRun)...)
			continue
		case s.used[use{entry: e}] || !s.wouldShow(e.Case, fullRun):
			continue
		case e.Skips:
			why = "there is no such case"
		default:
			why = "unused in this run: delete the entry if the difference is gone"
		}
		what := e.Cause
		if what == anything || e.Skips {
			what = e.Case
		}
		out = append(out, fmt.Sprintf("%s:%d: %s: %s", d.File, e.Line, what, why))
	}
	return out
}

// about reports whether an entry is about this server and a mode in which it ran.
func (s *Set) about(e *Difference) bool {
	return server{e.Product, e.Version}.covers(s.product, s.version) && (e.Mode == "" || slices.Contains(s.modes, e.Mode))
}

// wouldShow reports whether the run would have shown a difference in a case, in those of a pattern, or in any if name is empty.
func (s *Set) wouldShow(name string, fullRun bool) bool {
	if complete, ran := s.complete[listedName(name)]; ran {
		return complete
	}
	return fullRun && name != Fuzzing && !strings.HasSuffix(name, ".case") // a run of all cases has none of the user's files
}

// staleListed names the listed cases and steps of an entry that did not show its cause.
func (s *Set) staleListed(d *Differences, e *Difference, fullRun bool) (out []string) {
	const format = "%s:%d: %s: unused in %s: delete %s if the difference is gone"
	for i := range e.Listing.Cases {
		l := &e.Listing.Cases[i]
		var unused []string
		for j, step := range l.Steps {
			if !s.used[use{e, l, j}] {
				unused = append(unused, step.String())
			}
		}
		switch {
		case !s.wouldShow(l.Case, fullRun):
		case len(unused) == len(l.Steps) && !s.used[use{e, l, 0}]:
			out = append(out, fmt.Sprintf(format, d.File, l.Line, e.Cause, l.Case, "the line"))
		case len(unused) > 0:
			out = append(out, fmt.Sprintf(format, d.File, l.Line, e.Cause, l.Case, strings.Join(unused, " ")))
		}
	}
	return out
}

// Wide returns the lines of the entries that accept a difference in cases which they do not name one by one.
func (s *Set) Wide(d *Differences) (lines []int) {
	for i := range d.Entries {
		e := &d.Entries[i]
		if s.about(e) && !e.Expired(s.now) && e.Listing == nil && !e.Skips && !OfServer(e.Cause) &&
			(e.Case == "" || strings.ContainsAny(e.Case, "*?[")) {
			lines = append(lines, e.Line)
		}
	}
	return lines
}

// Unreviewed counts the entries that are still marked new.
func (d *Differences) Unreviewed() (n int) {
	for i := range d.Entries {
		if !d.Entries[i].Reviewed {
			n++
		}
	}
	return n
}

// Name is the file's name without directory and extension: "valkey-9.1".
func (d *Differences) Name() string { return strings.TrimSuffix(path.Base(d.File), ".txt") }
