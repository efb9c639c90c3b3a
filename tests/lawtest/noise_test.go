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

// A learned mask covers one field. A change in the next one is shown without the noise, so a baseline can accept it.
func TestLearnedMask(t *testing.T) {
	t.Parallel()
	p, random := open(t, faulty.Server{}, faulty.Server{}), rand.New(rand.NewPCG(1, 1))
	if r := p.run(t, draw(t, random, "noisy:none")); r.exit() != outcome.ExitOK || r.Steps[outcome.Varies] != 1 {
		t.Errorf("without a change: %s", r)
	}
	r := p.run(t, draw(t, random, "noisy:B"))
	if want := `says "\"id=<any> ok=false\"", not "\"id=<any> ok=true\""`; r.exit() != outcome.ExitDifferent || !strings.Contains(r.text, want) {
		t.Errorf("want %s, got %s", want, r)
	}
}

// A build may name its version in any reply.
func TestVersionInAReply(t *testing.T) {
	t.Parallel()
	old, next := faulty.Server{Rewrites: map[string]string{"mine": "8.6.3"}}, faulty.Server{Label: development, Rewrites: map[string]string{"mine": "255.255.255"}}
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na ECHO ver.mine\n----\n")
	if r := open(t, old, next).run(t, c); r.exit() != outcome.ExitOK || r.Steps[outcome.Masked] != 1 {
		t.Error(r)
	}
}

const filtering = `node a
----
ok

a CLUSTER ADDSLOTSRANGE 0 16383
----
+OK

wait a within=15s
CLUSTER INFO | cluster_slots_assigned
----
cluster_slots_assigned:16384

a INFO | role
----
role:master
`

// What a step filters out of a reply is compared too, apart from the fields that vary or name the build.
func TestFilteredFields(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	renamed := faulty.Server{Rewrites: map[string]string{"uptime_in_seconds:": "seconds_up:"}}
	for name, row := range map[string]struct {
		target   faulty.Server
		baseline string
		want     string
	}{
		"other label":    {target: faulty.Server{Label: otherProduct}},
		"renamed":        {target: renamed, want: "divergence INFO: lacks fields uptime_in_seconds ("},
		"other value":    {target: faulty.Server{Rewrites: map[string]string{"cluster_known_nodes:1": "cluster_known_nodes:2"}}, want: "divergence CLUSTER INFO: in text cluster_known_nodes ("},
		"garbage":        {target: faulty.Server{Rewrites: map[string]string{"rejected_connections:0": "rejected_connections:RANDOM"}}, want: "rejected_connections"},
		"older baseline": {target: renamed, baseline: "format 3\nok | wording | our own sentences\n", want: "lacks fields uptime_in_seconds ("},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var baselines []string
			if row.baseline != "" {
				baselines = []string{writeFile(t, t.TempDir(), "baseline.txt", []byte(row.baseline))}
			}
			r := open(t, faulty.Server{}, row.target, baselines...).run(t, casetest.Parse(t, "x.case", filtering))
			if changed := row.want != ""; (r.exit() != outcome.ExitOK) != changed || r.blames("INFO") != changed ||
				!strings.Contains(r.text, row.want) || r.Steps.Of(outcome.KindNotCompared) > 0 {
				t.Errorf("want a change of %q, got %s", row.want, r)
			}
		})
	}
}
