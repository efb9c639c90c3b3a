package swarm

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
)

// trigger is the features of a small trace, apart from the commands that only make its data, which others could make too.
type trigger struct {
	// setting has those of the set-up and the final checks.
	setting []string
	// conditions are the directives, events and commands without keys. general has the same without the options of those commands.
	conditions, general []string
	// access is the last command on a key, with its last option. It is empty if any such command will do.
	access string
	// hasOption is set if access has one, and hasMode if a condition is a directive that does more than choose how data is stored.
	hasOption, hasMode bool
}

func (ts *traits) triggerOf(t *trace.Trace) *trigger {
	tr := &trigger{setting: setupFeatures(&t.Setup)}
	anyAccess := ""
	for i := range t.Steps {
		s := &t.Steps[i]
		tr.require(forms[s.Verb], forms[s.Verb])
		features := ts.featuresOf(s)
		if features == nil || isFrame(s) { // any busy trace has the effect of those
			continue
		}
		narrowest := features[len(features)-1]
		switch cl := ts.classOfPlainest(s); {
		case s.Verb == trace.Check:
			tr.setting = append(tr.setting, narrowest)
		case cl != nil && cl.feature == "":
			anyAccess = narrowest
		case cl != nil:
			tr.require(cl.feature, cl.feature)
		case strings.HasSuffix(narrowest, "extreme number"), strings.HasPrefix(narrowest, codePrefix):
			tr.require(narrowest, narrowest)
		case ts.isKeyed(s):
			tr.access, tr.hasOption = narrowest, len(features) > 1
		default:
			tr.require(narrowest, features[0])
			tr.hasMode = tr.hasMode || s.Is("CONFIG", "SET") && drive.IsLifted(narrowest)
		}
	}
	if tr.conditions == nil {
		tr.access = cmp.Or(tr.access, anyAccess)
	}
	return tr
}

func (ts *traits) isKeyed(s *trace.Step) bool {
	c := ts.catalog.Named(s.Args)
	return s.IsCommand() && c != nil && c.Keyed
}

func (tr *trigger) require(condition, general string) {
	tr.conditions, tr.general = withFeature(tr.conditions, condition), withFeature(tr.general, general)
}

func withFeature(list []string, f string) []string {
	if f == "" || slices.Contains(list, f) {
		return list
	}
	return append(slices.Clip(list), f)
}

// own returns the features that name the bug. There are none if it needs no input.
func (tr *trigger) own() []string {
	if own := withFeature(tr.conditions, tr.access); own != nil {
		return own
	}
	return tr.setting
}

// isNarrow is false for the mere name of a command, which may well have several bugs.
func (tr *trigger) isNarrow() bool { return tr.hasOption || len(tr.own()) > 1 }

// equals reports whether two triggers have the same features of their own. other may be nil.
func (tr *trigger) equals(other *trigger) bool {
	return other != nil && slices.Equal(slices.Sorted(slices.Values(tr.own())), slices.Sorted(slices.Values(other.own())))
}

// mostOf returns those of the trigger's features that are present, and whether they are more than half and include its command. One condition
// of several can often be met in another way: a large value arrives in two parts, just as a torn request does.
func (tr *trigger) mostOf(features []string, present map[string]bool) (shared []string, enough bool) {
	shared = slices.DeleteFunc(slices.Clone(features), func(f string) bool { return !present[f] })
	if slices.Contains(features, tr.access) && !present[tr.access] {
		return nil, false
	}
	return shared, len(shared) == len(features) || 2*len(shared) > len(features)
}

// needs returns what a failure must depend on to be the bug with this trigger and a signature. The more alike the symptoms are, the less
// of the trigger it takes. small says that the failure's trace is. alike is false if no dependence would make it the same bug.
func (tr *trigger) needs(known, found failure.Signature, small bool) (features []string, alike bool) {
	switch {
	case known == found && tracker.IsLocated(known) && tr.general != nil:
		return tr.general, true
	case tr.spoilsData(known) && isWrongData(found):
		return tr.besidesStorage(), true
	case known == found, aspectOf(known) != "" && aspectOf(known) == aspectOf(found):
		return tr.own(), true
	case !small || tr.own() == nil:
		return nil, false
	case tracker.IsFatal(known):
		return tr.own(), tracker.IsFatal(found)
	}
	return tr.own(), tr.isNarrow() && isWrongData(known) && isWrongData(found)
}

// spoilsData reports whether a bug is wrong data under a directive. Many commands and types then show it.
func (tr *trigger) spoilsData(s failure.Signature) bool { return tr.hasMode && isWrongData(s) }

// besidesStorage returns the conditions without the directives that choose how data is stored. A replica shows what a file does.
func (tr *trigger) besidesStorage() []string {
	return slices.DeleteFunc(slices.Clone(tr.conditions), func(f string) bool { return !drive.IsLifted(f) })
}

// isMild reports whether a bug leaves its cluster usable, and needs no directive.
func (tr *trigger) isMild(s failure.Signature) bool { return drive.IsMild(s) && !tr.hasMode }

// avoided returns the features of which a trace should lack one.
func (tr *trigger) avoided(s failure.Signature) []string {
	switch {
	case tracker.IsLocated(s) && tr.general != nil:
		return removable(withFeature(tr.general, tr.access))
	case tr.spoilsData(s):
		return removable(tr.besidesStorage())
	}
	return removable(tr.own())
}

// differentCopy matches the signatures of wrong data. A replica, a file and a migration get the same stream of writes.
var differentCopy = lazyre.New(`^invariant (?:replicas .* master in|(?:restarts|migrates) .* changes) (.*)`)

// aspectOf returns that in which two copies of the data differ, or "".
func aspectOf(s failure.Signature) string {
	if m := differentCopy.FindStringSubmatch(string(s)); m != nil {
		return m[1]
	}
	return ""
}

func isWrongData(s failure.Signature) bool { return aspectOf(s) != "" || checkOf(s) == drive.Replicas }

// checkOf returns the check of a signature that is not a crash or a hang.
func checkOf(s failure.Signature) drive.Check {
	check, _, _ := strings.Cut(s.Place(), " ")
	return drive.Check(check)
}

// removable leaves out the feature of a pipeline if there are others. A trace cannot be rid of it: requests also pile up behind a client that
// is blocked, and on a node that is slow.
func removable(features []string) []string {
	if len(features) == 1 {
		return features
	}
	return slices.DeleteFunc(slices.Clone(features), func(f string) bool { return f == forms[trace.Queue] })
}

func hasAll(present map[string]bool, features []string) bool {
	return !slices.ContainsFunc(features, func(f string) bool { return !present[f] })
}

// heldAs is the reason under which a campaign counts the steps that are left out.
const heldAs = tracker.HeldAs

// avoid leaves one feature of each known bug's trigger out of a trace, and counts the steps. The seed chooses it, so that each still meets
// all others.
//
// A mild bug may need only a command as common as XREADGROUP, behind which other bugs would hide. Every other trace therefore keeps it.
func (e *Engine) avoid(t *trace.Trace, seed uint64) (_ *trace.Trace, held map[string]uint64) {
	present, r := sync.OnceValue(func() map[string]bool { return e.traits.features(t) }), rand.New(rand.NewPCG(seed, 1))
	keepsMild := r.IntN(2) == 0
	var dropped []string
	for _, b := range e.bugs.Unfixed(tracker.Trace) {
		tr := e.triggerOf(b)
		if tr == nil || keepsMild && tr.isMild(b.Signature) {
			continue
		}
		if own := tr.avoided(b.Signature); len(own) > 0 && hasAll(present(), slices.Concat(own, tr.setting)) {
			f := own[r.IntN(len(own))]
			present()[f], dropped = false, append(dropped, f)
		}
	}
	if dropped == nil {
		return t, nil
	}
	out := e.traits.without(t, dropped...)
	return out, map[string]uint64{heldAs: uint64(max(1, len(t.Steps)-len(out.Steps)))}
}
