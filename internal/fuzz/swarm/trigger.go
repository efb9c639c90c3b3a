package swarm

import (
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
)

// A feature is a trait of a trace that can be left out: a command, one of its options, a directive, a verb, or a line of the set-up.

// trigger is the features of a reduced trace.
type trigger struct {
	signature failure.Signature
	all       []string
	// own are those that are left out to avoid it. The others only make data, which other commands could make too.
	own []string
	// mild is set if the cluster goes on after it.
	mild bool
}

// triggers are those of a campaign. They are safe for concurrent use.
type triggers struct {
	catalog *cmdgen.Catalog
	// options has the result of [cmdgen.Command.Options] for each command.
	options map[*cmdgen.Command]map[string]int

	mu   sync.Mutex
	list []*trigger
}

func newTriggers(catalog *cmdgen.Catalog) *triggers {
	ts := &triggers{catalog: catalog, options: map[*cmdgen.Command]map[string]int{}}
	for _, c := range catalog.ByName {
		ts.options[c] = c.Options()
	}
	return ts
}

// heldAs is the reason under which a campaign counts the steps that are left out.
const heldAs = "failed-before"

// featuresOf returns those of a step, the most general first.
func (ts *triggers) featuresOf(s *trace.Step) (features []string) {
	switch {
	case slices.Contains([]trace.Verb{trace.Sleep, trace.Sync, trace.Resume, trace.Restart, trace.Reset}, s.Verb) || s.Is("PING"):
		return nil
	case s.Verb == trace.Check:
		return []string{"check " + s.Args[0]}
	case s.Verb == trace.Eval && s.N > 0:
		return []string{"a script", "a busy script"}
	case s.Verb == trace.Eval:
		return []string{"a script"}
	case !s.IsCommand():
		return []string{string(s.Verb)}
	case s.Is("CONFIG", "SET") && len(s.Args) > 2:
		return []string{s.Args[2]}
	case s.Is("EXEC"):
		return []string{"MULTI"}
	}
	name, words := s.Args[0], 1
	c := ts.catalog.Named(s.Args)
	if c != nil && len(c.Words) > 1 || name == "DEBUG" && len(s.Args) > 1 {
		name, words = name+" "+s.Args[1], 2
	}
	features = []string{name}
	for _, arg := range s.Args[words:] {
		switch {
		case arg == "":
		case arg[0] >= 'A' && arg[0] <= 'Z' && ts.options[c][arg] > 0:
			features = append(features, name+" "+arg)
		case cmdgen.IsExtreme(arg):
			features = append(features, name+" with an extreme number")
		}
	}
	if s.Verb == trace.Tear {
		features = append(features, "a torn request")
	}
	return features
}

// These are features of a set-up.
const (
	withTLS   = "TLS"
	mixed     = "both builds"
	startWith = "start "
)

func setupFeatures(s *trace.Setup) (features []string) {
	for _, d := range s.Start {
		features = append(features, startWith+d[0])
	}
	if s.TLS {
		features = append(features, withTLS)
	}
	if len(s.Reference) > 0 {
		features = append(features, mixed)
	}
	return features
}

// features returns those of a trace.
func (ts *triggers) features(t *trace.Trace) map[string]bool {
	set := map[string]bool{}
	for _, f := range setupFeatures(&t.Setup) {
		set[f] = true
	}
	for i := range t.Steps {
		for _, f := range ts.featuresOf(&t.Steps[i]) {
			set[f] = true
		}
	}
	return set
}

// without returns a trace that lacks some features.
func (ts *triggers) without(t *trace.Trace, features ...string) *trace.Trace {
	dropped := func(f string) bool { return slices.Contains(features, f) }
	out := t.Without(func(s trace.Step) bool { return slices.ContainsFunc(ts.featuresOf(&s), dropped) })
	out.Start = slices.DeleteFunc(slices.Clone(t.Start), func(d [2]string) bool { return dropped(startWith + d[0]) })
	if out.TLS = t.TLS && !dropped(withTLS); dropped(mixed) {
		out.Reference = nil
	}
	return out
}

// triggerOf returns the trigger of a reduced trace.
func (ts *triggers) triggerOf(t *trace.Trace, signature failure.Signature) *trigger {
	tr := &trigger{signature: signature, all: setupFeatures(&t.Setup), mild: drive.IsMild(signature)}
	lastOnData := ""
	for i := range t.Steps {
		s := &t.Steps[i]
		features := ts.featuresOf(s)
		if features == nil {
			continue
		}
		tr.all = append(tr.all, features...)
		narrowest := features[len(features)-1]
		if c := ts.catalog.Named(s.Args); s.IsCommand() && c != nil && c.Keyed && !strings.HasSuffix(narrowest, "extreme number") {
			lastOnData = narrowest
		} else if !slices.Contains(tr.own, narrowest) && s.Verb != trace.Check {
			tr.own = append(tr.own, narrowest)
		}
	}
	if tr.all = slices.Compact(slices.Sorted(slices.Values(tr.all))); lastOnData != "" {
		tr.own = append(tr.own, lastOnData)
	} else if tr.own == nil {
		tr.own = tr.all
	}
	return tr
}

func (tr *trigger) isIn(features map[string]bool) bool {
	return !slices.ContainsFunc(tr.all, func(f string) bool { return !features[f] })
}

// learn adds a trigger. If an earlier one of the same failure has a feature of its own in common with it, they are taken for two ways to
// one bug, and what they share replaces both. It returns the trigger that now stands for the bug.
func (ts *triggers) learn(tr *trigger) *trigger {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, old := range ts.list {
		if own := common(old.own, tr.own); old.signature == tr.signature && len(own) > 0 {
			old.all, old.own = common(old.all, tr.all), own
			return old
		}
	}
	ts.list = append(ts.list, tr)
	return tr
}

func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(f string) bool { return !slices.Contains(b, f) })
}

// explaining returns a trigger of a failure that a trace has, or nil. Such a trace was drawn before that trigger was known.
func (ts *triggers) explaining(t *trace.Trace, signature failure.Signature) *trigger {
	features := ts.features(t)
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for _, tr := range ts.list {
		if tr.signature == signature && tr.isIn(features) {
			return tr
		}
	}
	return nil
}

// avoid leaves one feature of each trigger out of a trace, and counts the steps. The seed chooses it, so that each still meets all others.
//
// A mild trigger may be a command as common as XREADGROUP, behind which other bugs would hide. Every other trace therefore keeps it, and
// expected has its signature. So it has that of a failure which needs no input.
func (ts *triggers) avoid(t *trace.Trace, seed uint64) (_ *trace.Trace, held map[string]uint64, expected []failure.Signature) {
	features, r := ts.features(t), rand.New(rand.NewPCG(seed, 1))
	keepsMild := r.IntN(2) == 0
	var dropped []string
	ts.mu.Lock()
	for _, tr := range ts.list {
		switch {
		case !tr.isIn(features):
		case tr.mild && keepsMild, len(tr.own) == 0:
			expected = append(expected, tr.signature)
		default:
			f := tr.own[r.IntN(len(tr.own))]
			features[f], dropped = false, append(dropped, f)
		}
	}
	ts.mu.Unlock()
	if dropped == nil {
		return t, nil, expected
	}
	out := ts.without(t, dropped...)
	return out, map[string]uint64{heldAs: uint64(max(1, len(t.Steps)-len(out.Steps)))}, expected
}
