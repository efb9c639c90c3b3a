package counts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Survey collects the readings of a run. Nearly every case has a number that differs by chance, so it picks a few cases for each counter
// to be tried in. Only one goroutine at a time may use it.
type Survey struct {
	builds Builds
	trends map[group]*trend
	// hits counts the gaps of each family, by the side with the larger number.
	hits [2]map[group]int
	// nonzero has the families of measurements that each build has shown to be other than zero.
	nonzero [2]map[string]bool
	// reported has the fields that a step has shown to differ.
	reported map[string]bool
	// moves counts the cases that move each counter. differs has those in which each build's number is larger, and causes those with each
	// other difference.
	moves   map[string]int
	differs [2]map[string][]string
	causes  map[string][]string
}

// group is a counter in the cases with one node, or in those with several, where timers decide far more.
type group struct {
	name    string
	several bool
}

// trend is what a group has shown, by the side with the larger number.
type trend [2]struct {
	hits    int
	largest float64
	// simplest is in the case with the fewest steps, and widest has the largest gap. They are zero while the group looks like noise.
	simplest, widest Suspect
}

// Suspect is a gap in a result.
type Suspect struct {
	Gap
	In *verdict.Result
}

// NewSurvey returns one without any case.
func NewSurvey(b Builds) *Survey {
	return &Survey{
		builds: b, trends: map[group]*trend{}, nonzero: [2]map[string]bool{{}, {}}, reported: map[string]bool{},
		hits: [2]map[group]int{{}, {}}, moves: map[string]int{}, differs: [2]map[string][]string{{}, {}}, causes: map[string][]string{},
	}
}

// fieldName finds the names in lines of INFO.
var fieldName = lazyre.New(`[a-z][\w|-]*_[\w|-]+`)

// Add notes the readings of a case, and counts them among its facts. One that differs counts as transient until it is confirmed.
func (s *Survey) Add(res *verdict.Result) {
	gaps, unread := moved(res)
	res.Facts.Add(outcome.Unavailable, unread)
	for _, v := range res.Causes {
		if gaps != nil && v.Outcome == "" {
			s.causes[v.Key] = withCase(s.causes[v.Key], res)
		}
		if strings.HasSuffix(v.Subject, "INFO") {
			for _, name := range fieldName.FindAllString(v.Want+" "+v.Got, -1) {
				s.reported[name] = true
			}
		}
	}
	explained := explanation(res)
	for i, g := range gaps {
		if i == 0 || gaps[i-1].Name != g.Name {
			s.moves[g.Name]++
		}
		for side, n := range []int64{g.Want, g.Got} {
			if n != 0 && kindOf(g.Name) == measure && res.Sides[verdict.Target].Makes == nil { // a mixed cluster has nodes of both builds
				s.nonzero[side][Family(g.Name)] = true
			}
		}
		o := s.builds.outcome(g)
		if o == outcome.Different {
			s.differs[g.larger()][g.Name] = withCase(s.differs[g.larger()][g.Name], res)
			o = cmp.Or(explained, outcome.Transient)
		}
		if o == outcome.Transient {
			s.note(Suspect{g, res})
		}
		res.Facts.Add(o, 1)
	}
	for at, t := range s.trends {
		s.dismiss(at, t)
	}
}

func withCase(names []string, res *verdict.Result) []string {
	if n := len(names); n > 0 && names[n-1] == res.Case {
		return names
	}
	return append(names, res.Case)
}

// explanation returns the outcome of the counters of a case in which the builds have done different things, and otherwise "". A field that a
// step has filtered out changes nothing, and the invariants at the end come after the reading.
func explanation(res *verdict.Result) (o outcome.Outcome) {
	for _, st := range res.Steps {
		switch {
		case st.Verdict == verdict.Pass, st.Outcome.IsInherited(), st.Line == 0 && st.Faulty():
		case st.Target != nil && st.Target.Filtered != nil && st.Target.Filtered.Changed != nil:
		case st.Verdict == verdict.Fail:
			return outcome.AfterFailure
		default:
			o = outcome.AfterExcuse
		}
	}
	return o
}

func simpler(a, b Suspect) int {
	return cmp.Or(
		cmp.Compare(len(a.In.Grids), len(b.In.Grids)), cmp.Compare(len(nodesOf(a.In, verdict.Oracle)), len(nodesOf(b.In, verdict.Oracle))),
		cmp.Compare(a.In.Planned, b.In.Planned), cmp.Compare(a.In.Case, b.In.Case), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node))
}

func (s *Survey) note(seen Suspect) {
	at := group{seen.Name, len(nodesOf(seen.In, verdict.Oracle)) > 1}
	if s.trends[at] == nil {
		s.trends[at] = new(trend)
	}
	s.hits[seen.larger()][group{Family(at.name), at.several}]++
	t := &s.trends[at][seen.larger()]
	t.hits, t.largest = t.hits+1, max(t.largest, seen.size())
	if t.simplest.In == nil || simpler(seen, t.simplest) < 0 {
		t.simplest = seen
	}
	if t.widest.In == nil || seen.size() > t.widest.size() {
		t.widest = seen
	}
}

// Chance favors neither build. Once each has had the larger number bothWays times, a suspect needs a lead: that many times the other's hits,
// or that many times its largest gap.
const bothWays, lead = 4, 4

// dismiss drops the suspects that are not worth a trial. Waits repeat some command in most cases, so in a family that differs both ways, a
// counter must differ in several cases, or be zero on one side.
func (s *Survey) dismiss(at group, t *trend) {
	field, _, _ := strings.Cut(at.name, ".")
	family := group{Family(at.name), at.several}
	for side := range t {
		own, other := &t[side], &t[1-side]
		stray := family != at && s.hits[1-side][family] >= bothWays && own.hits < bothWays+lead*other.hits && min(own.widest.Want, own.widest.Got) > 0
		settled := stray || s.reported[field] || s.nonzero[1-side][family.name]
		if settled || other.hits >= bothWays && own.hits < lead*other.hits {
			own.simplest = Suspect{}
			if settled || own.widest.size() < lead*other.largest {
				own.widest = Suspect{}
			}
		}
	}
}

// Suspects returns what is to be tried if the run ends now, the simplest case first. A result that has none will never have one again.
func (s *Survey) Suspects() (out []Suspect) {
	for _, t := range s.trends {
		out = append(out, t[0].simplest, t[0].widest, t[1].simplest, t[1].widest)
	}
	out = slices.DeleteFunc(out, func(s Suspect) bool { return s.In == nil })
	slices.SortFunc(out, simpler)
	return slices.Compact(out)
}

// Reach is in how many cases a counter differs as in a gap.
func (s *Survey) Reach(g Gap) int { return len(s.differs[g.larger()][g.Name]) }

// Explain returns the key of the cause from which a confirmed gap follows. That is one in all of whose cases the counter differs, while it
// agrees in most others. If there is none it returns "", and the gap can explain later ones under its own key.
func (s *Survey) Explain(g Gap, key string) (origin string) {
	own := s.differs[g.larger()][g.Name]
	for _, other := range slices.Sorted(maps.Keys(s.causes)) {
		cases := s.causes[other]
		always := !slices.ContainsFunc(cases, func(name string) bool { return !slices.Contains(own, name) })
		if always && 2*(len(own)-len(cases)) <= s.moves[g.Name]-len(cases) && len(cases) > len(s.causes[origin]) {
			origin = other
		}
	}
	if origin == "" {
		s.causes[key] = own
	}
	return origin
}
