package excusetest

import (
	"reflect"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// mayPass tries every policy, so that a new flag which lets an outcome pass needs a row too.
func mayPass(o outcome.Outcome) bool {
	var p outcome.Policy
	flags := reflect.ValueOf(&p).Elem()
	for set := range 1 << flags.NumField() {
		for i := range flags.NumField() {
			flags.Field(i).SetBool(set>>i&1 == 1)
		}
		if p.Exit(o) == outcome.ExitOK {
			return true
		}
	}
	return false
}

func TestEveryExcuseHasARow(t *testing.T) {
	rows, known := Rows(), map[outcome.Outcome]bool{}
	for _, rule := range outcome.All() {
		known[rule.Outcome] = true
		if mayPass(rule.Outcome) && !slices.ContainsFunc(rows, func(r Row) bool { return r.Excuse == rule.Outcome }) {
			t.Errorf("the outcome %s lets a run pass: add a line to excuses.txt, and a scene that plants each fault where it applies", rule.Outcome)
		}
	}
	unplanted := 0
	for _, r := range rows {
		isComplete := len(r.Passes) == 1+len(Faults())
		switch {
		case !known[r.Excuse]:
			t.Errorf("there is no outcome %s", r.Excuse)
		case r.Engine == Unplanted && len(r.Passes) == 0:
			unplanted++
		case r.Engine == Redis && len(r.Passes) > 0, (r.Engine == Cases || r.Engine == Swarm) && isComplete:
		default:
			t.Errorf("%s %s: the cells do not suit the engine", r.Engine, r.Scene)
		}
	}
	if most := 13; unplanted > most {
		t.Errorf("%d excuses have no scene, more than the %d that are older than this test", unplanted, most)
	}
}
