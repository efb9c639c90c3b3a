package excusetest

import (
	"reflect"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// mayPass tries every policy, so that a new flag which lets an outcome pass needs a row too.
func mayPass(o outcome.Outcome) bool {
	var p outcome.Policy
	flags := reflect.ValueOf(&p).Elem()
	for set := range 1 << flags.NumField() {
		for i := range flags.NumField() {
			if flag, isSet := flags.Field(i), set>>i&1 == 1; flag.Kind() == reflect.Bool {
				flag.SetBool(isSet)
			} else {
				flag.Set(reflect.ValueOf(refkind.OfLive(isSet)))
			}
		}
		if p.Exit(o) == outcome.ExitOK {
			return true
		}
	}
	return false
}

// canHave reports whether the servers of a row can have a fault. A schedule compares no single replies, and no expiry time
// is set by a short stream, by the scenes on the bus, or by the built-in case of fixed-answer.
func canHave(r Row, f Fault) bool {
	switch {
	case r.Engine == Cluster:
		return f != LostExpiry && f != LostReply
	case r.Engine == Commands, r.Engine == Bus, r.Engine == Cases && r.Excuse == outcome.FixedAnswer:
		return f != LostExpiry
	}
	return true
}

func TestEveryExcuseHasARow(t *testing.T) {
	rows, known := Rows(), map[outcome.Outcome]bool{}
	for _, rule := range outcome.All() {
		known[rule.Outcome] = true
		if mayPass(rule.Outcome) && !slices.ContainsFunc(rows, func(r Row) bool { return r.Excuse == rule.Outcome }) {
			t.Errorf("the outcome %s lets a run pass: add a line to excuses.txt, and a scene that plants each fault where it applies", rule.Outcome)
		}
	}
	unplanted := map[string]bool{}
	for _, r := range rows {
		hasEngine := slices.Contains([]Engine{Cases, Swarm, Cluster, Commands, Bus}, r.Engine)
		isComplete := !slices.ContainsFunc(append(Faults(), ""), func(f Fault) bool {
			_, planted := r.Passes[f]
			return planted != canHave(r, f)
		})
		switch {
		case !known[r.Excuse]:
			t.Errorf("there is no outcome %s", r.Excuse)
		case r.Engine == Unplanted && len(r.Passes) == 0:
			unplanted[r.Where] = true
			if !slices.ContainsFunc(rows, func(other Row) bool { return other.Excuse == r.Excuse && other.Engine != Unplanted }) {
				t.Errorf("the outcome %s has no scene: add one that plants each fault where it applies", r.Excuse)
			}
		case r.Never && hasEngine:
		case r.Engine == Redis && len(r.Passes) > 0, hasEngine && isComplete:
		default:
			t.Errorf("%s %s: the cells do not suit the engine", r.Engine, r.Scene)
		}
	}
	if most := 4; len(unplanted) > most {
		t.Errorf("%d lines have no engine, more than the %d that are older than this test", len(unplanted), most)
	}
}

func TestEveryExcuseHasARowForEachKindOfReference(t *testing.T) {
	rows := Rows()
	for _, row := range rows {
		for _, kind := range row.Engine.References() {
			if !slices.ContainsFunc(rows, func(r Row) bool {
				return r.Engine == row.Engine && r.Excuse == row.Excuse && slices.Contains(r.References, kind)
			}) {
				t.Errorf("%s %s has no line for the reference %q: give its cells, or never", row.Engine, row.Excuse, kind)
			}
		}
	}
}

// A campaign counts these outcomes in the same way for every fuzzer, so no engine is without them merely because no scene has shown them.
func TestEveryFuzzerHasRowsForLacksAndStops(t *testing.T) {
	rows := Rows()
	for _, engine := range []Engine{Swarm, Cluster, Commands, Bus} {
		for _, excuse := range []outcome.Outcome{outcome.AcceptedLack, outcome.ReferenceLacks, outcome.Stopped} {
			if !slices.ContainsFunc(rows, func(r Row) bool { return r.Engine == engine && r.Excuse == excuse }) {
				t.Errorf("%s %s has no line: give its cells, or never", engine, excuse)
			}
		}
	}
}
