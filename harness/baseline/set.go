package baseline

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Set applies several lists to one server. The first list with a matching entry wins. It is safe for concurrent use.
type Set struct {
	lists                  []*Differences
	product, version, mode string
	modes                  []string // in which the server has run
	now                    time.Time
	onceRedis              string // see [Hit]
	pinned                 bool   // see [Set.Pin]

	mu   sync.Mutex // guards what follows
	used map[use]bool
	// complete has the cases of the run, and says whether each has shown all its differences.
	complete map[string]bool
	// members has the members of groups that each entry has accepted.
	members map[*Difference][]string
	// disproved has the causes about the server as a whole that the probe did not find.
	disproved []string
}

// NewSet returns the set for a server that runs in a mode.
func NewSet(lists []*Differences, product, version, mode string, now time.Time) *Set {
	return &Set{
		lists: lists, product: product, version: version, mode: mode, modes: []string{mode}, now: now,
		used: map[use]bool{}, complete: map[string]bool{}, members: map[*Difference][]string{},
	}
}

// OnceRedis makes entries for Redis in this version apply too, for a server that a list may call redis.
func (s *Set) OnceRedis(version string) { s.onceRedis = version }

// Pin stops accepting a slight difference in the place of a worse one, so that an update writes it.
func (s *Set) Pin() { s.pinned = true }

// Disprove records that a cause about the server as a whole does not hold, whichever cases run.
func (s *Set) Disprove(cause string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disproved = append(s.disproved, cause)
}

// SetMode continues with the same server in another mode. No case may be running.
func (s *Set) SetMode(mode string) { s.mode, s.modes = mode, append(s.modes, mode) }

// AcceptHit is [Set.Accept] for a hit with its fingerprints. The set fills in the server, the mode and the time.
func (s *Set) AcceptHit(h Hit) (reason string, ends bool) {
	h.Product, h.Version, h.Mode, h.At, h.onceRedis = s.product, s.version, s.mode, s.now, s.onceRedis
	for _, d := range s.lists {
		u := d.find(&h)
		parts, all := d.listedParts(&h, u.entry == nil && !s.pinned)
		if u.entry == nil && all {
			u = parts[0]
		}
		if u.entry != nil {
			for _, part := range parts {
				s.use(d, part)
			}
			s.noteMembers(u.entry, h.groups())
			return s.use(d, u), u.entry.Ends
		}
	}
	return "", false
}

func (s *Set) noteMembers(e *Difference, groups groups) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range groups {
		if g.In(e.Cause) && !slices.Contains(s.members[e], g.Member) {
			s.members[e] = append(s.members[e], g.Member)
		}
	}
}

// Mode is the mode in which the server runs now.
func (s *Set) Mode() string { return s.mode }

// Ran records a case of the run. If it is complete, it has shown all its differences, and what is listed for it but unused is stale.
// One that was skipped or failed says nothing about its entries.
func (s *Set) Ran(name string, complete bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name = caseID(".", name)
	s.complete[name] = s.complete[name] || complete
}

// Skip returns why a case is skipped, or "".
func (s *Set) Skip(name string) string {
	h := Hit{Case: name, Product: s.product, Version: s.version, Mode: s.mode, At: s.now, onceRedis: s.onceRedis}
	for _, d := range s.lists {
		for i := range d.Entries {
			if e := &d.Entries[i]; e.Skips && d.applies(e, &h) {
				return s.use(d, use{entry: e})
			}
		}
	}
	return s.skipForBug(name)
}

// use marks an entry as used, and returns its reason with its file and line.
func (s *Set) use(d *Differences, u use) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := u.entry
	s.used[u], s.used[use{entry: e}] = true, true
	reason := e.Reason
	if !e.Reviewed {
		reason += outcome.NotReviewed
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

// about reports whether an entry is about this server and a mode in which it ran.
func (s *Set) about(e *Difference) bool {
	return e.isAbout(s.product, s.version, s.onceRedis) && (e.Mode == "" || slices.Contains(s.modes, e.Mode))
}

// belongsToCases reports whether an entry accepts a difference that particular cases show, and not one of the whole server.
func (e *Difference) belongsToCases() bool {
	showsAnywhere := OfServer(e.Cause) || isWording(e.Cause) || e.Cause == causekey.AnyOrder
	isCounter := causekey.Parse(e.Cause).Subject == causekey.Counter
	accepts := !e.Skips && !e.aboutBugs()
	return accepts && !showsAnywhere && !isCounter
}

// coversUnnamedCases reports whether an entry has neither a list of cases nor the full name of one.
func (e *Difference) coversUnnamedCases() bool {
	return e.Listing == nil && (e.Case == "" || strings.ContainsAny(e.Case, "*?["))
}

// Wide returns the lines of the entries that accept a difference in cases which they do not name one by one.
func (s *Set) Wide(d *Differences) (lines []int) {
	for i := range d.Entries {
		e := &d.Entries[i]
		inForce := s.about(e) && !e.Expired(s.now)
		if inForce && e.belongsToCases() && e.coversUnnamedCases() {
			lines = append(lines, e.Line)
		}
	}
	return lines
}

func isWording(cause string) bool {
	theme, _ := causekey.ParseList(cause)
	return theme == causekey.AnyWording
}

// Unreviewed counts the entries that are still marked new.
func (d *Differences) Unreviewed() (n int) {
	for i := range d.Entries {
		if e := &d.Entries[i]; !e.Reviewed && !e.Spent {
			n++
		}
	}
	return n
}

// Name is the file's name without directory and extension: "valkey-9.1".
func (d *Differences) Name() string { return strings.TrimSuffix(path.Base(d.File), ".txt") }
