package noise

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Fields compares what the steps of two builds have filtered out of their replies. Nearly all such replies have counters, so it learns which
// fields of a command vary once for the whole run. The zero value is ready to use, and it is safe for concurrent use.
type Fields struct {
	mu    sync.Mutex
	known map[field]fieldState
}

// field is one of the replies to a command. A word key=value in a list is a field of its own, "name.key".
type field struct{ command, name string }

type fieldState struct {
	valueVaries, comesAndGoes bool // between instances of the reference
	changed                   bool // the builds differ in it
	valueChanged              bool // they do although both have it, so its value is compared even if it varies
}

// No two instances show these fields to be noise. ofBuild matches those that say which build a server is or how much memory it takes, and
// ofDriver, after the command, those that count the connections and commands with which each kind of driver awaits its servers.
var (
	ofBuild  = lazyre.New(`(^|_)(version|server|server_name|modules|git_dirty|release_stage|mem|memory)($|_)`)
	ofDriver = lazyre.New(`^(HELLO id$|INFO (cmdstat|latency_percentiles_usec)_(hello|ping|info)\b)`)
)

// Show adds the changed fields to the answers of the steps that have passed, and counts the others as facts. It returns the steps whose
// answers now differ.
func (f *Fields) Show(res *verdict.Result) (differing []*verdict.Step) {
	for _, st := range filtered(res) {
		want, got := fieldsOf(st.Oracle), fieldsOf(cmp.Or(st.Target, st.Oracle))
		var own [2][]string
		for _, at := range f.fieldsIn(st.Oracle.Filtered.Command, want, got) {
			state := f.state(at)
			a, b := state.line(at, want), state.line(at, got)
			switch {
			case state.changed:
				own[0], own[1] = append(own[0], cmp.Or(a, at.name+" is missing")), append(own[1], cmp.Or(b, at.name+" is missing"))
				if a != b {
					st.Target.Filtered.Changed = append(st.Target.Filtered.Changed, [2]string{a, b})
				}
			case a != b:
				res.Facts.Add(outcome.Transient, 1)
			case want[at.name] != got[at.name]:
				res.Facts.Add(outcome.Masked, 1)
			default:
				res.Facts.Add(outcome.Equal, 1)
			}
		}
		for i, a := range []*verdict.Answer{st.Oracle, st.Target} {
			if a != nil {
				a.Lines = slices.Concat(a.Lines, own[i])
			}
		}
		if st.Want = st.Oracle.Lines; !slices.Equal(own[0], own[1]) {
			differing = append(differing, st)
		}
	}
	return differing
}

// filtered returns the steps that have passed with a part of the replies. The target may not have run.
func filtered(res *verdict.Result) (steps []*verdict.Step) {
	for i := range res.Steps {
		st := &res.Steps[i]
		if st.Verdict == verdict.Pass && st.Oracle != nil && st.Oracle.Filtered != nil && (st.Target == nil || st.Target.Filtered != nil) {
			steps = append(steps, st)
		}
	}
	return steps
}

// fieldsOf returns the values of each field, one for each entry of a list, and each after a colon.
func fieldsOf(a *verdict.Answer) map[string]string {
	values := map[string]string{}
	for _, line := range a.Filtered.Lines {
		name, value, ok := strings.Cut(line, ":")
		if !ok {
			continue
		}
		for word := range strings.SplitSeq(value, ",") {
			if key, own, keyed := strings.Cut(word, "="); keyed {
				values[name+"."+key] += ":" + own
			} else {
				values[name] += ":" + word
			}
		}
	}
	return values
}

// fieldsIn lists the fields that either reply to a command has, and those that have changed.
func (f *Fields) fieldsIn(command string, a, b map[string]string) (out []field) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	f.mu.Lock()
	for at, state := range f.known {
		if at.command == command && state.changed {
			names = append(names, at.name)
		}
	}
	f.mu.Unlock()
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		out = append(out, field{command, name})
	}
	return out
}

// line returns a field as a filter would show it, without what varies. It is empty if the field is missing.
func (s fieldState) line(at field, values map[string]string) string {
	value, has := values[at.name]
	switch {
	case !has && !s.comesAndGoes:
		return ""
	case s.valueVaries && !s.valueChanged:
		return at.name + ":<varies>"
	}
	return at.name + value
}

func (f *Fields) state(at field) fieldState {
	f.mu.Lock()
	defer f.mu.Unlock()
	state, ok := f.known[at]
	if !ok {
		state.valueVaries = ofBuild.MatchString(at.name) || ofDriver.MatchString(at.command+" "+at.name)
		state.comesAndGoes = state.valueVaries
		if f.known == nil {
			f.known = map[field]fieldState{}
		}
		f.known[at] = state
	}
	return state
}

func (f *Fields) update(at field, change func(*fieldState)) {
	f.state(at)
	f.mu.Lock()
	defer f.mu.Unlock()
	state := f.known[at]
	change(&state)
	f.known[at] = state
}

// Difference is a field in which the builds differ at the step on a line.
type Difference struct {
	field
	Line int
	// missing is set if one of them lacks it. The other's value then does not matter.
	missing bool
}

func (d Difference) String() string {
	return fmt.Sprintf("line %d: %s, field %s", d.Line, d.command, d.name)
}

// In returns the field as each side has shown it in a run, or nil if the step has not passed.
func (d Difference) In(res *verdict.Result) (want, got []string) {
	for _, st := range filtered(res) {
		if state := (fieldState{valueVaries: d.missing}); st.Line == d.Line {
			return []string{state.line(d.field, fieldsOf(st.Oracle))}, []string{state.line(d.field, fieldsOf(st.Target))}
		}
	}
	return nil, nil
}

// Differences lists those of a run that are not settled, in the order of its steps.
func (f *Fields) Differences(res *verdict.Result) (out []Difference) {
	for _, st := range filtered(res) {
		want, got := fieldsOf(st.Oracle), fieldsOf(st.Target)
		for _, at := range f.fieldsIn(st.Oracle.Filtered.Command, want, got) {
			a, b := want[at.name], got[at.name]
			if d := (Difference{at, st.Line, a == "" || b == ""}); a != b && !f.Settled(d) {
				out = append(out, d)
			}
		}
	}
	return out
}

// Settled reports whether a difference is known as noise or as a change.
func (f *Fields) Settled(d Difference) bool {
	state := f.state(d.field)
	return state.changed || state.comesAndGoes || state.valueVaries && !d.missing
}

// Change notes that a difference is confirmed.
func (f *Fields) Change(d Difference) {
	f.update(d.field, func(s *fieldState) { s.changed, s.valueChanged = true, !d.missing })
}

// Learn notes the fields in which the reference differs from itself in two runs of a case. A field that only the target has can vary only
// there.
func (f *Fields) Learn(first, second *verdict.Result) {
	for _, st := range filtered(first) {
		others := filtered(second)
		n := slices.IndexFunc(others, func(o *verdict.Step) bool { return o.Line == st.Line })
		if n < 0 {
			continue
		}
		a, b, c, d := fieldsOf(st.Oracle), fieldsOf(others[n].Oracle), fieldsOf(st.Target), fieldsOf(others[n].Target)
		for _, at := range f.fieldsIn(st.Oracle.Filtered.Command, a, c) {
			x, y := a[at.name], b[at.name]
			comesAndGoes := (x == "") != (y == "")
			if x == "" && y == "" && d[at.name] != "" {
				x, y = c[at.name], d[at.name]
			}
			if x != y {
				f.update(at, func(s *fieldState) { s.valueVaries, s.comesAndGoes = true, s.comesAndGoes || comesAndGoes })
			}
		}
	}
}
