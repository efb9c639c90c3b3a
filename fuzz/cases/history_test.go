package cases

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The node and t are replicas of p, which q suspects.
const suspicion = `puppet p role=master slots=0-99 currentEpoch=4 configEpoch=2
----

puppet q role=master slots=100-199 currentEpoch=4 configEpoch=3
----

puppet t role=replica replicaof=$p.id slots=0-99 currentEpoch=4 configEpoch=2
----

node a
5555555555555555555555555555555555555555 127.0.0.1:0@0 myself,slave $p.id 0 0 2 connected
----

q dial a
----

q send PING
gossip $p.id addr=$p.addr@$p.cport flags=master,pfail
----
`

func TestMutantWaitsLessThanTheHarness(t *testing.T) {
	m := mutation{c: caserun.Stripped(casetest.Parse(t, "x.case", "node a\n----\n\na WAIT 1 5000\n----\n\na WAIT 1 100\n----\n"))}
	if steps := m.finish().StepList(); steps[1].Text() != "a WAIT 1 3000" || steps[2].Text() != "a WAIT 1 100" {
		t.Errorf("%s; %s", steps[1].Text(), steps[2].Text())
	}
}

func TestReplicasOfAMutantSyncAtOnce(t *testing.T) {
	m := mutation{c: caserun.Stripped(casetest.Parse(t, "x.case", "node a\n----\n\nnode b repl-diskless-sync-delay=9\n----\n"))}
	if steps := m.finish().StepList(); steps[0].Text() != "node a repl-diskless-sync-delay=0" || steps[1].Text() != "node b repl-diskless-sync-delay=9" {
		t.Errorf("%s; %s", steps[0].Text(), steps[1].Text())
	}
}

// A history does not begin between a puppet's change and the packet that announces it.
func TestHistoryKeepsAChangeWithItsPacket(t *testing.T) {
	t.Parallel()
	const change = "q set configEpoch=9\n----\n\nq send PING offset=7\n----\n"
	for seed := range uint64(50) {
		m := mutation{Rand: rand.New(rand.NewPCG(seed, 0)), c: caserun.Stripped(casetest.Parse(t, "x.case", suspicion+"\n"+change))}
		m.continueHistory()
		for i, st := range m.steps() {
			if st.Text() == "q set configEpoch=9" && m.steps()[i+1].Text() != "q send PING offset=7" {
				t.Fatalf("seed %d: the change is followed by %s", seed, m.steps()[i+1].Text())
			}
		}
	}
}

func TestHistoriesTakeTheSecondStep(t *testing.T) {
	t.Parallel()
	var all []string
	for seed := range uint64(300) {
		m := mutation{Rand: rand.New(rand.NewPCG(seed, 0)), c: caserun.Stripped(casetest.Parse(t, "x.case", suspicion))}
		m.continueHistory()
		c, err := verb.Validate(m.c)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		var text strings.Builder
		for _, st := range c.Steps() {
			text.WriteString(st.Text() + "\n")
		}
		if !strings.HasSuffix(text.String(), "\nsnapshot\n") {
			t.Errorf("seed %d does not end with a snapshot:\n%s", seed, &text)
		}
		all = append(all, text.String())
	}
	for what, pattern := range map[string]string{
		"the winner fails too":                     `t set role=master slots=0-99 currentEpoch=24 .* send FAIL about=\$t.id `,
		"the reporter repeats itself as a replica": `q set role=replica .*q send PING link=history\ngossip \$p.id `,
		"the winner's earlier packet comes late":   `t set role=master .*t send PING flags=myself,slave replicaof=\$p.id slots=0-99 configEpoch=2 `,
		"the node moves to another shard":          `a CLUSTER REPLICATE \$q.id`,
		"a peer changes nothing but a setting":     `q set flags=myself,master,nofailover\n`,
	} {
		matches := regexp.MustCompile("(?s)" + pattern).MatchString
		found := 0
		for _, text := range all {
			if matches(text) {
				found++
			}
		}
		if found < 3 {
			t.Errorf("%s: in %d of %d histories", what, found, len(all))
		}
	}
}
