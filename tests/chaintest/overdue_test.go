//go:build slow

package chaintest

import (
	"reflect"
	"testing"

	"github.com/slotdiff/slotdiff/tests/faulty"
)

// A step that the test has killed is not green, but slotdiff has reported nothing either.
func TestOverdueStepSatisfiesNoLaw(t *testing.T) {
	for effect, want := range map[faulty.Effect]ruling{
		faulty.Hanging:  {isGivenUp: true},
		faulty.Crashing: {law: thirdLaw, isBroken: true},
	} {
		for _, bugs := range []bool{false, true} {
			killed := &step{code: noExit, stoppedBy: byKill, isOverdue: true}
			u := &user{Bugs: bugs, steps: []*step{killed}, sightings: []*sighting{{Effect: effect, step: killed, couldBeNoted: true}}}
			if got := u.rule(); !reflect.DeepEqual(got, want) {
				t.Errorf("%s, --bugs %t: %+v, want %+v", effect, bugs, got, want)
			}
		}
	}
}
