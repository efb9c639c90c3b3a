package execute

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// A wait of two builds ends before its time only if waiting cannot bring anything that the block expects.
func TestWhichWaitOfTwoBuildsEndsEarly(t *testing.T) {
	const block = "*1|  *2|    $a.id|    online"
	for name, row := range map[string]struct {
		reference, target    string
		isChanging, isOfUser bool
		ends                 bool
	}{
		"a further field":              {reference: "*1|  *4|    $a.id|    online|    zone|    east", ends: true},
		"only one build has the field": {reference: "*1|  *4|    $a.id|    online|    zone|    east", target: "*1|  *2|    $a.id|    fail"},
		"the answer is not steady":     {reference: "*1|  *4|    $a.id|    online|    zone|    east", isChanging: true},
		"a case of the user":           {reference: "*1|  *4|    $a.id|    online|    zone|    east", isOfUser: true},
		"the event has not come":       {reference: "*1|  *4|    $a.id|    fail|    zone|    east"},
		"the lines have another order": {reference: "*1|  *4|    online|    $a.id|    zone|    east"},
		"a member is still there":      {reference: "*1|  *4|    $a.id|    online|    $b.id|    online"},
		"an element is still there":    {reference: "*2|  *2|    $a.id|    online|  other"},
		// This is what the rule misses: a slow reference that would still drop such a field, and a target that never does.
		"a field that may go away": {reference: "*1|  *3|    $a.id|    online|    loading", ends: true},
	} {
		if row.target == "" {
			row.target = row.reference
		}
		reference, target, seen := new(side), new(side), strings.Split(row.reference, "|")
		v := sightings{last: map[*side][]string{reference: seen, target: strings.Split(row.target, "|")}, isRecorded: !row.isOfUser}
		c := &call{side: reference, Reading: &verb.Reading{Step: &scenario.Step{Expect: strings.Split(block, "|")}}}
		if ends := v.settled(c, seen, !row.isChanging, false); ends != row.ends || reference.adrift {
			t.Errorf("%s: ends %t, want %t; later waits are shortened: %t", name, ends, row.ends, reference.adrift)
		}
	}
}
