package baseline

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Hit is an occurrence of a cause.
type Hit struct {
	Cause            string
	Case             string // [Fuzzing] if a fuzzer found it
	Product, Version string // of the target
	Mode             string
	At               time.Time // zero: no entry has expired
	// These are the fields of [verdict.Cause]. They may be empty.
	General, Exact, Step, Value, Parts, Input string
	Follows, Reordered                        bool

	// onceRedis is the version under which an entry may also call the target redis, or empty.
	onceRedis string
}

// HitOf returns the hit of a cause in a case.
func HitOf(v verdict.Cause, name string) Hit {
	return Hit{
		Cause: v.Key, Case: name, General: v.General, Exact: v.Exact, Step: v.Step, Value: v.Value, Parts: v.Parts, Input: v.Input, Follows: v.Follows,
		Reordered: v.Reordered,
	}
}

// exact is the key of the difference alone.
func (h *Hit) exact() string { return cmp.Or(h.Exact, h.Cause) }

// groups are those of a hit's cause and of its exact key, either of which an entry may name.
type groups [2]causekey.Group

func (h *Hit) groups() (g groups) {
	g[0], _ = causekey.GroupOf(h.Cause)
	g[1], _ = causekey.GroupOf(h.Exact)
	return g
}

// In reports whether the text of an entry names one of them.
func (g groups) In(text string) bool { return g[0].In(text) || g[1].In(text) }

// isNamedBy reports whether the text of an entry is a key of the hit, or one of its groups.
func (h *Hit) isNamedBy(cause string) bool {
	return cause == h.exact() || cause == h.Cause || h.groups().In(cause)
}

// StepUnder returns the fingerprint under which the entry for a cause lists the hit. One change may have causes that the entry's text does
// not name. Their fingerprints include their keys.
func (h *Hit) StepUnder(cause string) string {
	if h.isNamedBy(cause) {
		return StepID(cause, h.exact(), h.Step)
	}
	return shortHash(h.Step + " " + h.exact() + " " + h.Cause)
}

// Fuzzing is the case name of a fuzzer's findings, so an entry with case=fuzz applies to no case.
const Fuzzing = "fuzz"

// OfServer reports whether a cause is about the server as a whole, so that limiting it to cases has no meaning: a missing feature.
func OfServer(cause string) bool { return causekey.Parse(cause).Kind == verdict.Lacks }

// anything is the wildcard, for a whole cause or for one of its fields.
const anything = "*"

// Covers reports whether the list applies to a server.
func (d *Differences) Covers(product, version string) bool {
	return server{d.Product, d.Version}.covers(product, version)
}

type server struct{ product, version string }

func (s server) covers(product, version string) bool {
	if s.product != "" && s.product != product {
		return false
	}
	return s.version == "" || version == s.version || strings.HasPrefix(version, s.version+".")
}

// applies reports whether an entry's qualifiers match a hit, and it has not expired. It ignores the cause.
func (d *Differences) applies(e *Difference, h *Hit) bool {
	switch {
	case e.Spent || e.Expired(h.At):
	case !e.isAbout(h.Product, h.Version, h.onceRedis):
	case e.Mode != "" && e.Mode != h.Mode:
	case e.Case != "" && !d.matchesCase(e.Case, h.Case):
	case e.With != "" && !hasAny(h.Input, e.With):
	default:
		return true
	}
	return false
}

// hasAny reports whether a text contains one of the words, which commas separate, in either case.
func hasAny(text, words string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(strings.Split(strings.ToLower(words), ","), func(w string) bool { return strings.Contains(text, w) })
}

// isAbout reports whether the entry is for a server.
func (e *Difference) isAbout(product, version, onceRedis string) bool {
	s := server{e.Product, e.Version}
	return s.covers(product, version) || onceRedis != "" && s.covers("redis", onceRedis)
}

// Expired reports whether the entry has expired at that time.
func (e *Difference) Expired(at time.Time) bool { return !e.Expires.IsZero() && at.After(e.Expires) }

// Spend marks the entries for one change that the list had in the reference's commit already.
func (d *Differences) Spend(then *Differences) {
	for i := range d.Entries {
		e := &d.Entries[i]
		isSame := func(o Difference) bool { return o.Once == e.Once && o.Cause == e.Cause }
		if e.Once != "" && slices.ContainsFunc(then.Entries, isSame) {
			e.Spent = true
		}
	}
}

// Find returns the entry for a hit, or nil. No entry is for a crash or a hang of the target.
func (d *Differences) Find(h Hit) *Difference { return d.find(&h).entry }

// use is what accepts a hit: an entry and, if it has a listing, the case and the index of the step.
type use struct {
	entry  *Difference
	listed *Listed
	step   int
}

// find returns the narrowest entry for a hit, so that a wide one is stale once narrow ones cover all that it did. An entry may list the hit,
// have its key, have that key with parts left open, or name its group.
func (d *Differences) find(h *Hit) use {
	if fatal(h.Cause) {
		return use{}
	}
	if u := d.listed(h); u.entry != nil {
		return u
	}
	for _, key := range slices.Concat(h.widenings(h.exact()), h.widenings(h.General)) {
		if e := d.named(h, key.String()); e != nil {
			return use{entry: e}
		}
	}
	if e := d.named(h, causekey.AnyOrder); e != nil && h.Reordered {
		return use{entry: e}
	}
	return use{entry: d.ofGroup(h)}
}

// ofGroup finds an entry without a listing for the hit's group, or for the bug that it shares with others unless it only follows from that.
func (d *Differences) ofGroup(h *Hit) *Difference {
	group := h.groups()
	for i := range d.Entries {
		e := &d.Entries[i]
		if e.Listing != nil {
			continue
		}
		sharesBug := e.Cause == h.Cause && !h.Follows
		if (group.In(e.Cause) || sharesBug) && d.applies(e, h) {
			return e
		}
	}
	return nil
}

// listings yields the entries that apply to a hit and list its case, each with the line of that case.
func (d *Differences) listings(h *Hit) iter.Seq2[*Difference, *Listed] {
	return func(yield func(*Difference, *Listed) bool) {
		id := caseID(".", h.Case)
		for i := range d.Entries {
			e := &d.Entries[i]
			if e.Listing == nil {
				continue
			}
			mayList := e.Cause == h.exact() || e.Listing.ID != "" // a named list of cases may stand for several causes
			if !mayList || !d.applies(e, h) {
				continue
			}
			for j := range e.Listing.Cases {
				if l := &e.Listing.Cases[j]; (l.Case == h.Case || slices.Contains(l.ids, id)) && !yield(e, l) {
					return
				}
			}
		}
	}
}

// listed finds an entry whose listing has the hit.
func (d *Differences) listed(h *Hit) use {
	for e, l := range d.listings(h) {
		if step, ok := l.accepts(e.Cause, h); ok {
			return use{e, l, step}
		}
	}
	return use{}
}

// widenings returns the keys that accept a cause of the hit, the narrowest first: its own forms, those that do not say what the difference
// follows, and "*". The key of a command also applies when a later step reads its answer.
func (h *Hit) widenings(cause string) []causekey.Key {
	if cause == "" {
		return nil
	}
	key := causekey.Parse(cause)
	alone := key
	alone.After = ""
	own := forms(key)
	if strings.HasPrefix(cause, "invariant swarm ") { // many bugs share such a symptom, so an entry has to name the trigger
		return append(own, causekey.Key{Kind: anything})
	}
	if h.Case == Fuzzing && key.After != "" { // a fuzzer's entry may name the packet that has closed the episode
		key.After = causekey.ClosingPacket
		own = append(own, forms(key)...)
	}
	return slices.Concat(own, []causekey.Key{alone}, forms(alone.Direct()), forms(alone), []causekey.Key{{Kind: anything}})
}

// forms returns a key and the forms of it with a *, the narrowest first.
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
	if code, _, _ := strings.Cut(k.Got, " "); strings.HasPrefix(code, "-") {
		anyText := k
		anyText.Got = code + " " + anything
		return []causekey.Key{k, anySubject, anyText, anyGot, anyWant, onlyGot}
	}
	return []causekey.Key{k, anySubject, anyGot, anyWant, onlyGot}
}

// fatal reports whether a cause is a crash or a hang of the target, which nothing accepts.
func fatal(cause string) bool { return causekey.Fatal(causekey.Parse(cause).Kind) }

// named returns the entry without a listing whose text is exactly cause.
func (d *Differences) named(h *Hit, cause string) *Difference {
	for i := range d.Entries {
		if e := &d.Entries[i]; e.Cause == cause && e.Listing == nil && d.applies(e, h) {
			return e
		}
	}
	return nil
}
