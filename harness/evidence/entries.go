package evidence

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Hit is a difference with its cause and its case.
type Hit struct {
	verdict.Cause
	Of *CauseEntry
	In *CaseEntry
	// Later is set if it is in its entry only as the effect of an earlier hit.
	Later bool
}

// Caption is the title of a hit, which says so if it is only an effect.
func (h *Hit) Caption() string {
	if h.Later {
		return "as an effect, " + h.Title
	}
	return h.Title
}

// Hits is an entry: one fault or change, as every report and a baseline show it. It is not empty, and its first hit stands for it.
type Hits []Hit

// BetweenReleases reports whether the run compares two builds of one server. What differs is then a change, which may be intended.
func (s *Summary) BetweenReleases() bool {
	lacks := slices.ContainsFunc(s.Causes, func(c CauseEntry) bool { return c.Kind == verdict.Lacks })
	if !s.Live || s.Oracle == nil || s.Target == nil || s.Command == "control" || lacks {
		return false
	}
	return s.Policy.ReferenceKind == refkind.OtherBuild || s.Oracle.Product == s.Target.Product
}

// many is the most commands, or cases, that an entry lists or distinguishes one by one.
const many = 8

func (h *Hit) key() causekey.Key { return causekey.Parse(h.Key) }

// Entries joins the hits that keep selects into entries, in the order of their causes. Between two releases, what has changed in old
// behavior comes first.
func (s *Summary) Entries(keep func(Hit) bool) []Hits {
	var all Hits
	byCause, releases := s.hits(), s.BetweenReleases()
	for i := range s.Causes {
		all = append(all, slices.DeleteFunc(byCause[s.Causes[i].Cause], func(h Hit) bool { return !keep(h) })...)
	}
	survey := s.survey()
	entries := joinParts(joinMarked(all, func(h *Hit) string {
		id := causekey.EntryID(h.Key, releases)
		if releases && !h.Follows && h.Subject != causekey.Counter || h.Added != "" {
			return h.changeMark(id, survey)
		}
		return id
	}), releases)
	if releases {
		for _, e := range entries {
			e.leadWithFirst()
		}
		slices.SortStableFunc(entries, func(a, b Hits) int { return a.stage() - b.stage() })
	}
	return entries
}

// joinParts merges two entries if one shows only in steps in which the other does: they are parts of one answer. A field that is new or
// gone, and what differs in every answer of its kind, stay apart. With exactly, each must show in all steps of the other.
func joinParts(entries []Hits, exactly bool) []Hits {
	type step struct {
		in              *CaseEntry
		line            int
		call, situation string
	}
	steps := make([]map[step]bool, len(entries))
	for i, e := range entries {
		if k := e[0].key(); k.Kind == causekey.Divergence && !k.OfFields() && !k.Anywhere() && k.Subject != causekey.Counter &&
			!e[0].Follows && e[0].Added == "" {
			steps[i] = map[step]bool{}
			for _, h := range e {
				if !h.Later {
					steps[i][step{h.In, h.Line, h.Cell.Call, h.Cell.Situation}] = true
				}
			}
		}
	}
	within := func(part, whole map[step]bool) bool {
		for s := range part {
			if !whole[s] {
				return false
			}
		}
		return part != nil && (!exactly || len(part) == len(whole))
	}
	for i := range entries {
		for j := i + 1; j < len(entries); j++ {
			if within(steps[i], steps[j]) || within(steps[j], steps[i]) {
				maps.Copy(steps[i], steps[j])
				entries[i], entries[j], steps[j], j = append(entries[i], entries[j]...), nil, nil, i
			}
		}
	}
	return slices.DeleteFunc(entries, func(e Hits) bool { return e == nil })
}

// hits lists the hits of each cause, the one that the cause names first.
func (s *Summary) hits() map[string][]Hit {
	causes, out := map[string]*CauseEntry{}, map[string][]Hit{}
	for i := range s.Causes {
		causes[s.Causes[i].Cause] = &s.Causes[i]
	}
	for i := range s.Cases {
		c := &s.Cases[i]
		for _, d := range c.shown() {
			e := causes[d.Key]
			if e == nil {
				continue
			}
			out[d.Key] = append(out[d.Key], Hit{Cause: d, Of: e, In: c})
		}
	}
	for key, e := range causes { // no cause is dropped, even if its case does not list it
		if i := slices.IndexFunc(s.Cases, func(c CaseEntry) bool { return c.Case == e.Case }); out[key] == nil && i >= 0 {
			out[key] = []Hit{{Key: key, Title: e.Title, Line: e.Line, Known: verdict.Acceptance(e.Known), Of: e, In: &s.Cases[i]}}
		}
	}
	later := func(h Hit) int {
		switch {
		case h.Follows:
			return 4
		case h.Cell.Call != "": // a written case explains itself better
			return 3
		case h.In.Case != h.Of.Case:
			return 2
		case h.In.ReplayCmd != h.Of.ReplayCmd:
			return 1
		}
		return 0
	}
	for _, hits := range out {
		slices.SortStableFunc(hits, func(a, b Hit) int { return cmp.Or(later(a)-later(b), cmp.Compare(a.In.Case, b.In.Case)) })
	}
	return out
}

// shown returns the differences that count for a case.
func (c *CaseEntry) shown() []verdict.Cause {
	if c.Ruling != "" { // some may be forgiven
		return slices.DeleteFunc(slices.Clone(c.Differences), func(d verdict.Cause) bool { return !slices.Contains(c.Causes, d.Key) })
	}
	return c.Differences
}

// Cases lists the cases that show the entry.
func (e Hits) Cases() (out []*CaseEntry) {
	seen := map[*CaseEntry]bool{}
	for _, h := range e {
		if !seen[h.In] {
			seen[h.In], out = true, append(out, h.In)
		}
	}
	return out
}

// Keys lists the keys of the entry's causes.
func (e Hits) Keys() (out []string) {
	for _, h := range e {
		if !slices.Contains(out, h.Key) {
			out = append(out, h.Key)
		}
	}
	return out
}

// Options lists the options that make the entry's cells differ. The reference rejects them.
func (e Hits) Options() (out []string) {
	for _, h := range e {
		out = append(out, strings.Fields(h.Cell.Options)...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// particular matches the numbers and names in which two hits of one fault differ.
var particular = lazyre.New(`\$[\w.]+|\b[0-9a-f]{40}\b|[0-9]+`)

// Others returns a hit for each further thing that the entry stands for: another command, or other words in an answer.
func (e Hits) Others() (out []Hit) {
	seen, count := map[string]bool{}, map[string]int{}
	for _, h := range e {
		count[h.Key]++
	}
	for i, h := range e {
		id := h.Key
		switch k := h.key(); {
		case h.OneSided() != "" && k.Got != causekey.UnknownCommand:
			id = h.OneSided()
		case k.Subject == causekey.AnyError:
			id += particular.ReplaceAllString(h.Got, "")
		case k.IsVague() && h.Cell.Call == "" && count[h.Key] <= many: // only its case says what it is
			name, _ := scenario.SplitMix(h.In.Case)
			id = name + particular.ReplaceAllString(h.Title, "")
		case k.Kind == causekey.Divergence && !k.Anywhere() && !k.OfFacts() && k.Got != causekey.UnknownCommand:
			id = k.Command() + particular.ReplaceAllString(cmp.Or(h.Got+h.Want, h.Title), "")
			if k.InView() {
				id += k.Got
			}
			if byTarget, byReference := k.Refusals(); h.Cell.Call != "" && (byTarget || byReference) && seen[h.Key] {
				continue
			}
		}
		if !seen[id] && i > 0 && !h.Follows {
			out = append(out, h)
		}
		seen[id] = seen[id] || !h.Follows
		seen[h.Key] = seen[h.Key] || !h.Follows
	}
	return out
}
