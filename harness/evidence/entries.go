package evidence

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// Hit is a difference with its cause and its case.
type Hit struct {
	Difference
	Of *CauseEntry
	In *CaseEntry
	// Later is set if it is in its entry only because the sides were in different states after an earlier hit of that entry.
	Later bool
}

// Caption is the title of a hit, which says so if it is only an effect.
func (h *Hit) Caption() string {
	if h.Later {
		return "probably as an effect, " + h.Title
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
	return s.Policy.OnlyNew || s.Oracle.Product == s.Target.Product
}

// maxVague is the most places in which a vague cause is taken for as many changes. In more, it is the command itself that has changed.
const maxVague = 8

// place is where a hit shows: its script, or else its case. One script in many cases says nothing about other scripts.
func (h *Hit) place() string {
	if strings.HasPrefix(causekey.Parse(h.Cause).Command(), "EVAL") {
		if args := h.arguments(); len(args) > 0 {
			return args[0]
		}
	}
	return h.In.Case
}

// Entries joins the hits that keep selects into entries, in the order of their causes.
func (s *Summary) Entries(keep func(Hit) bool) []Hits {
	var all Hits
	byCause, releases := s.hits(), s.BetweenReleases()
	for i := range s.Causes {
		all = append(all, slices.DeleteFunc(byCause[s.Causes[i].Cause], func(h Hit) bool { return !keep(h) })...)
	}
	var origin map[int]int
	if releases {
		origin = origins(all)
	}
	places := map[string][]string{}
	for i, h := range all {
		if _, follows := origin[i]; !follows && !slices.Contains(places[h.Cause], h.place()) {
			places[h.Cause] = append(places[h.Cause], h.place())
		}
	}
	marks, survey := make([][]string, len(all)), s.survey()
	for i, h := range all {
		id, vague := causekey.EntryID(h.Cause, releases), causekey.IsVague(h.Cause, releases) && len(places[h.Cause]) <= maxVague
		if vague && h.Cell.Call == "" {
			name, _ := scenario.SplitMix(h.In.Case)
			id += " in " + name
		}
		marks[i] = []string{id}
		if releases && !h.Follows {
			marks[i] = h.withChecks(h.changeMarks(id, vague, survey), survey)
		}
	}
	if releases {
		markEffects(all, marks, origin)
		all, marks = followOrigins(all, marks, origin)
	}
	return joinParts(joinMarked(all, marks))
}

// joinMarked makes one entry of the hits that share a mark, directly or through others. It keeps their order.
func joinMarked(hits Hits, marks [][]string) (out []Hits) {
	parent := map[string]string{}
	root := func(mark string) string {
		for parent[mark] != "" {
			mark = parent[mark]
		}
		return mark
	}
	for _, own := range marks {
		for _, mark := range own[1:] {
			if a, b := root(own[0]), root(mark); a != b {
				parent[b] = a
			}
		}
	}
	index := map[string]int{}
	for i, h := range hits {
		id := root(marks[i][0])
		if _, seen := index[id]; !seen {
			index[id], out = len(out), append(out, nil)
		}
		out[index[id]] = append(out[index[id]], h)
	}
	return out
}

// joinParts merges the entries that are parts of one answer, and that show in the same cases.
func joinParts(entries []Hits) (out []Hits) {
	for _, e := range entries {
		at := slices.IndexFunc(out, func(o Hits) bool {
			if e[0].In != o[0].In || !slices.Equal(e.Cases(), o.Cases()) {
				return false
			}
			oneStep := len(e.Cases()) == 1 && e[0].Line == o[0].Line
			return causekey.SameAnswer(e[0].Cause, o[0].Cause) || oneStep && causekey.SamePacket(e[0].Cause, o[0].Cause)
		})
		if at < 0 {
			at, out = len(out), append(out, nil)
		}
		out[at] = append(out[at], e...)
	}
	return out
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
			e := causes[d.Cause]
			if e == nil {
				continue
			}
			if d.Title == "" { // the summary of an earlier release
				d.Title, d.Line, d.Known = e.Title, e.Line, e.Known != ""
			}
			out[d.Cause] = append(out[d.Cause], Hit{Difference: d, Of: e, In: c})
		}
	}
	for key, e := range causes {
		if i := slices.IndexFunc(s.Cases, func(c CaseEntry) bool { return c.Case == e.Case }); out[key] == nil && i >= 0 {
			out[key] = []Hit{{Difference: Difference{Cause: key, Title: e.Title, Line: e.Line, Known: e.Known != ""}, Of: e, In: &s.Cases[i]}}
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

// shown returns the differences that count for a case. The first release listed only their keys.
func (c *CaseEntry) shown() (out []Difference) {
	if c.Ruling != "" && c.Causes == nil { // forgiven
		return nil
	} else if c.Differences != nil {
		return c.Differences
	}
	for _, key := range c.Causes {
		out = append(out, Difference{Cause: key})
	}
	return out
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
		if !slices.Contains(out, h.Cause) {
			out = append(out, h.Cause)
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
var particular = regexp.MustCompile(`\$[\w.]+|\b[0-9a-f]{40}\b|[0-9]+`)

// Others returns a hit for each further thing that the entry stands for: another command, or other words in an answer.
func (e Hits) Others() (out []Hit) {
	seen, count := map[string]bool{}, map[string]int{}
	for _, h := range e {
		count[h.Cause]++
	}
	for i, h := range e {
		id := h.Cause
		switch k := causekey.Parse(h.Cause); {
		case k.Subject == causekey.AnyError:
			id += particular.ReplaceAllString(h.Got, "")
		case causekey.IsVague(h.Cause, true) && h.Cell.Call == "" && count[h.Cause] <= maxVague: // only its case says what it is
			name, _ := scenario.SplitMix(h.In.Case)
			id = name + particular.ReplaceAllString(h.Title, "")
		case k.Kind == causekey.Divergence && !k.Anywhere() && k.Subject != causekey.Snapshot && k.Got != causekey.UnknownCommand:
			id = k.Command() + particular.ReplaceAllString(cmp.Or(h.Got+h.Want, h.Title), "")
			if k.InView() {
				id += k.Got
			}
			if byTarget, byReference := k.Refusals(); h.Cell.Call != "" && (byTarget || byReference) && seen[h.Cause] {
				continue
			}
		}
		if !seen[id] && i > 0 && !h.Follows {
			out = append(out, h)
		}
		seen[id] = seen[id] || !h.Follows
		seen[h.Cause] = seen[h.Cause] || !h.Follows
	}
	return out
}
