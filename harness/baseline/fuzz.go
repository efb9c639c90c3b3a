package baseline

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// BindForFuzzing is [Baseline.Bind] for a campaign. The built-in lists say how a server differs from Redis 8.6, so they apply only if that
// is the reference ([Baseline.Against]). The list of the target's version then applies without being named, unless it is empty or the
// sides are two builds.
func (b *Baseline) BindForFuzzing(id oracle.Identity) {
	againstRedis := b.reference.SameSeries(oracle.RecordedRelease())
	for _, d := range b.builtIn {
		switch named := slices.Index(b.lists, d); {
		case named >= 0 && !againstRedis:
			b.lists = slices.Delete(b.lists, named, named+1)
		case named >= 0 || !againstRedis:
		case b.ReferenceKind == refkind.OtherBuild: // no version decides between two builds
		case len(d.Entries) > 0 && d.Covers(id.Product, id.Version):
			b.lists = append(b.lists, d)
		}
	}
	if holds := holdsFor(b.reference); !againstRedis && !b.unheld && len(holds.Holds) > 0 {
		b.lists = append(b.lists, holds)
	}
	b.Bind(id, verdict.Strict)
}

// SendKnownBugs keeps [Baseline.BindForFuzzing] from holding back the packets that break the reference's series.
func (b *Baseline) SendKnownBugs() { b.unheld = true }

// holdsFor returns a list that holds back the packets which are known to break a reference.
func holdsFor(reference oracle.Identity) *Differences {
	list := &Differences{File: bugs.File}
	for _, bug := range bugs.Of(reference) {
		if bug.Packet != "" {
			list.Holds = append(list.Holds, Hold{Line: bug.Line, When: bug.Packet, Reason: bug.ReleaseOf(reference).Title() + " has bug " + bug.Name})
		}
	}
	return list
}

// Lists returns the lists in use. Each covers any server, because a fork may name the list of the product that it was made from.
func (b *Baseline) Lists() (out []*Differences) {
	for _, d := range b.lists {
		list := *d
		list.Product, list.Version = "", ""
		out = append(out, &list)
	}
	return out
}

// Listed returns the reason why the files accept a cause that a fuzzer found, or "". [Baseline.AddFinding] does not change the answer.
func (b *Baseline) Listed(v verdict.Cause) string {
	reason, _ := b.AcceptHit(HitOf(v, Fuzzing))
	return reason
}

// MayAccept reports whether a cause that begins with prefix may be accepted once its trigger is known: the baseline is being updated, or lists such a
// cause with a trigger. It marks no entry as used.
func (b *Baseline) MayAccept(prefix string) bool {
	hasTrigger := func(e Difference) bool {
		return strings.HasPrefix(e.Cause, prefix) && causekey.Parse(e.Cause).After != ""
	}
	return b.file != "" || slices.ContainsFunc(b.Lists(), func(list *Differences) bool { return slices.ContainsFunc(list.Entries, hasTrigger) })
}

// AcceptFinding is [Baseline.Listed], but also accepts what this campaign has added.
func (b *Baseline) AcceptFinding(v verdict.Cause) string {
	if reason := b.Listed(v); reason != "" {
		return reason
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.addedReason(v.Key)
}

// AddFinding is [Baseline.AcceptFinding] for a confirmed difference or a missing feature, which an update accepts and later writes.
func (b *Baseline) AddFinding(v verdict.Cause) string {
	if reason := b.Listed(v); reason != "" || b.file == "" {
		return reason
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.addedReason(v.Key) == "" {
		e := Difference{Cause: v.Key, Case: Fuzzing, Reason: v.Title}
		if OfServer(v.Key) {
			e.Case = ""
		}
		b.added = append(b.added, e)
	}
	return b.addedReason(v.Key)
}

// AddChange takes the entries for an answer that two builds differ in. An update accepts it, and returns the reason. Otherwise the entries
// are for [Baseline.Offered].
func (b *Baseline) AddChange(keys []string, title string) (reason string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := &b.offered
	if b.file != "" {
		list, reason = &b.added, b.newReason()
	}
	for _, key := range keys {
		*list = append(*list, Difference{Cause: key, Case: Fuzzing, Reason: safetext.Ellipsis(title, maxReason), Once: b.once})
	}
	return reason
}

// addedReason requires b.mu.
func (b *Baseline) addedReason(key string) string {
	if slices.ContainsFunc(b.added, func(e Difference) bool { return e.Cause == key }) {
		return b.newReason()
	}
	return ""
}

// WriteFindings adds what [Baseline.AddFinding] has accepted since the last call to the user's file.
// The note is empty unless the baseline is being updated.
func (b *Baseline) WriteFindings() (note string, err error) {
	if b.file == "" {
		return "", nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var sections []Section
	for _, e := range b.added[b.saved:] {
		sections = append(sections, Section{Severity: causekey.SeverityOf(e.Cause), Entries: []Difference{e}})
	}
	b.saved = len(b.added)
	return b.write(sections, len(sections))
}
