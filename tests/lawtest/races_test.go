//go:build slow

package lawtest

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// A field that varies on both builds excuses no race in its neighbor.
func TestRaceBesideNoise(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	r := open(t, faulty.Server{}, faulty.Server{}).run(t, draw(t, rand.New(rand.NewPCG(1, 1)), "racy:B"))
	if want := "in 10 of 49 runs of the target, and 0 of 49 of the reference"; !r.blames("racy:B") || !strings.Contains(r.text, want) {
		t.Errorf("want a change %s, got %s", want, r)
	}
}

const writes = `node a
----
ok

a CLUSTER ADDSLOTSRANGE 0 16383
----
+OK

a traffic start bar
----
ok

a traffic stop
----
ok
`

// lossAsAnAnswer is the baseline that fe912deb writes for a lost write.
const lossAsAnAnswer = `format 4

new cases=d0ceea | divergence traffic: line, not ok after CLUSTER ADDSLOTSRANGE | traffic: an acknowledged write to bar was lost, not ok (x.case:23)


cases d0ceea
  in x.case 437575=13fb0786
`

func TestLostWrite(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	for name, row := range map[string]struct {
		reference, target int
		baseline          string
		exit              int
		want              string
	}{
		"one in five":       {0, 5, "", outcome.ExitDifferent, "invariant an acknowledged write to bar was lost"},
		"once":              {0, 1000, "", outcome.ExitInconclusive, "was lost; in 1 of 61 runs of the target, and 0 of 61 of the reference"},
		"both":              {5, 5, "", outcome.ExitOK, "inherited"},
		"more often":        {5, 1, "", outcome.ExitDifferent, "in 13 of 13 runs of the target, and 3 of 13 of the reference"},
		"released baseline": {0, 1, lossAsAnAnswer, outcome.ExitOK, "known"},
	} {
		t.Run(name, func(t *testing.T) {
			if row.reference == 0 && row.target > 1 { // these start a hundred servers each; package judge tests their rule on a table
				longtest.Skip(t)
			}
			t.Parallel()
			p := open(t, faulty.Server{LosesEvery: row.reference}, faulty.Server{LosesEvery: row.target}, writeFile(t, t.TempDir(), "b.txt", []byte(row.baseline)))
			c := casetest.Parse(t, "x.case", writes)
			c.Loose = true // the baseline names its file
			if r := p.run(t, c); r.exit() != row.exit || !strings.Contains(r.text, row.want) {
				t.Errorf("want exit %d and %q, got %s", row.exit, row.want, r)
			}
		})
	}
}

func TestFailedSetUp(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const always = 1000
	text := "node a maxclients=777\n" + strings.Repeat("5", 40) + " 127.0.0.1:0@0 myself,master - 0 0 4 connected 0-16383\n" +
		"vars currentEpoch 4 lastVoteEpoch 0\n----\nok\n\na PING\n----\n+PONG\n"
	for name, row := range map[string]struct {
		reference, target int
		want              outcome.Outcome
	}{
		"the reference once":   {1, 0, outcome.Retried},
		"the reference always": {always, 0, outcome.ReferenceStops},
		"the target once":      {0, 1, outcome.Rare},
		"the target always":    {0, always, outcome.TargetLacks},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := open(t, faulty.Server{OwnBus: true, FailedSetUps: row.reference}, faulty.Server{OwnBus: true, FailedSetUps: row.target})
			if r := p.run(t, casetest.Parse(t, "x.case", text)); !r.Has(row.want) || (r.exit() == outcome.ExitDifferent) != (row.target == always) {
				t.Errorf("want %s, got %s", row.want, r)
			}
		})
	}
}
