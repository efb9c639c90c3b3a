package swarm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// trigger is the features of a small trace, apart from the commands that only create its data, which other commands could do too.
type trigger struct {
	// setting has the features of the set-up and the final checks.
	setting []string
	// conditions are the directives, events and commands without keys. general has the same without the options of those commands.
	conditions, general []string
	// access is the last command on a key, with its last option. It is empty if any such command will do.
	access string
	// hasMode is set if a condition is a directive that does more than choose how data is stored.
	hasMode bool
}

func (ts *traits) triggerOf(t *trace.Trace) *trigger {
	tr := &trigger{setting: setupFeatures(&t.Setup)}
	if t.ShortIO { // without it, the same commands must not pass for this bug
		tr.require(shortIO, shortIO)
	}
	anyAccess := ""
	for i := range t.Steps {
		s := &t.Steps[i]
		tr.require(forms[s.Verb], forms[s.Verb])
		features := ts.featuresOf(s)
		if features == nil || preparesNodes(s) { // any busy trace has the effect of those
			continue
		}
		narrowest := features[len(features)-1]
		switch cl := ts.classOfPlainest(s); {
		case s.Verb == trace.Check:
			tr.setting = append(tr.setting, narrowest)
		case s.Is("EVALSHA") && slices.ContainsFunc(tr.conditions, isCode): // it only runs that script
		case cl != nil && cl.feature == "":
			anyAccess = narrowest
		case cl != nil:
			tr.require(cl.feature, cl.feature)
		case strings.HasSuffix(narrowest, withExtreme), isCode(narrowest):
			tr.require(narrowest, narrowest)
		case ts.isKeyed(s):
			tr.access = narrowest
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

// headline returns the trigger for the title of a bug. Only a reduction shows that an option or a value matters, so the commands of any
// other trace go by their names alone.
func (ts *traits) headline(t *trace.Trace, reduced bool) (names []string) {
	own := ts.triggerOf(t).own()
	if reduced {
		return own
	}
	commandOf := map[string]string{}
	for i := range t.Steps {
		features := ts.featuresOf(&t.Steps[i])
		for _, f := range features {
			commandOf[f] = features[0]
		}
	}
	for _, f := range own {
		names = withFeature(names, cmp.Or(commandOf[f], f))
	}
	return names
}

func isCode(feature string) bool { return strings.HasPrefix(feature, codePrefix) }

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

// needs returns the features that a found failure must depend on to be the known bug with this trigger. alike is false for unrelated symptoms.
func (tr *trigger) needs(known, found failure.Signature) (features []string, alike bool) {
	switch {
	case known.Matches(found) && known.HasStack() && tr.general != nil:
		return tr.general, true
	case tr.corruptsData(known) && isWrongData(found):
		return tr.besidesStorage(), true
	case known == found, aspectOf(known) != "" && aspectOf(known) == aspectOf(found):
		return tr.own(), true
	}
	return tr.own(), tr.own() != nil && known.Crashed() && found.Crashed()
}

// corruptsData reports whether a bug is wrong data under a directive. Many commands and types then show it.
func (tr *trigger) corruptsData(s failure.Signature) bool { return tr.hasMode && isWrongData(s) }

// besidesStorage returns the conditions without the directives that choose how data is stored. A bug that corrupts a file also shows on a replica.
func (tr *trigger) besidesStorage() []string {
	return slices.DeleteFunc(slices.Clone(tr.conditions), func(f string) bool { return !drive.IsLifted(f) })
}

// avoided returns the features that trigger the bug. A trace avoids the bug by omitting any one of them.
func (tr *trigger) avoided(s failure.Signature) []string {
	switch {
	case s.HasStack() && tr.general != nil:
		return removable(withFeature(tr.general, tr.access))
	case tr.corruptsData(s):
		return removable(tr.besidesStorage())
	}
	return removable(tr.own())
}

// differentCopy matches the signatures of wrong data. A replica, a file and a migration get the same stream of writes.
var differentCopy = lazyre.New(`^invariant (?:replicas .* master in|(?:restarts|migrates) .* changes) (.*)`)

// aspectOf returns the property in which two copies of the data differ, or "".
func aspectOf(s failure.Signature) string {
	if m := differentCopy.FindStringSubmatch(string(s)); m != nil {
		return m[1]
	}
	return ""
}

func isWrongData(s failure.Signature) bool {
	return aspectOf(s) != "" || record.CheckOf(s) == record.Replicas
}

// removable leaves out the feature of a pipeline if there are others. Pipelining cannot be removed reliably: requests also pile up behind a client
// that is blocked, and on a node that is slow.
func removable(features []string) []string {
	if len(features) == 1 {
		return features
	}
	return slices.DeleteFunc(slices.Clone(features), func(f string) bool { return f == forms[trace.Queue] })
}

func hasAll(present map[string]bool, features []string) bool {
	return !slices.ContainsFunc(features, func(f string) bool { return !present[f] })
}

// avoid removes from a trace one feature of each frequently hit trigger. held counts the removed steps.
func (e *Engine) avoid(t *trace.Trace, seed uint64) (_ *trace.Trace, held map[string]uint64) {
	in := e.asInput(t)
	dropped := e.avoidance().Draw(seed, func(feature string) bool { return in.Has([]string{feature}) })
	if dropped == nil {
		return t, nil
	}
	out := e.traits.without(t, dropped...)
	return out, map[string]uint64{avoid.HeldAs: uint64(max(1, len(t.Steps)-len(out.Steps)))}
}
