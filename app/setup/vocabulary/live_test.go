package vocabulary

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// sheetsOf returns the text of each sheet by its name without the prefix.
func sheetsOf(t *testing.T, a, b oracle.Driver) map[string]string {
	t.Helper()
	cases, err := Sheets(t.Context(), [2]oracle.Driver{a, b}, 0)
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, c := range cases {
		if err := verb.Check(c); err != nil {
			t.Error(err)
		}
		texts[strings.TrimPrefix(c.Name(), LivePrefix)] = string(scenario.Format(c))
	}
	return texts
}

func TestSheetsOfRealServers(t *testing.T) {
	longtest.Slow(t)
	redis, valkey := oracletest.Redis(t), oracletest.Server(t, "valkey", "9")
	sheets := sheetsOf(t, redis, valkey)
	if diff := cmp.Diff(sheets, sheetsOf(t, valkey, redis)); diff != "" {
		t.Errorf("the sides are not treated alike:\n%s", diff)
	}
	for name, parts := range map[string][]string{
		"calls":                      {"a row VADD\n", "a row DELIFEQ\n"},
		"reports_tables":             {"CONFIG GET cluster-message-gossip-perc\n"}, // Valkey hides it
		"bounds_0":                   {"r CONFIG SET cluster-node-timeout 0\n"},
		"switches":                   {"a CONFIG SET cluster-require-full-coverage yes\n"},
		"flushing_cluster_replicate": {"CLUSTER REPLICATE @p.id"},
		"cursors":                    {"CLUSTERSCAN @cursor MATCH"},
		"modes":                      {"after CLIENT CAPA REDIRECT", "after CLIENT TRACKING ON BCAST", "after READONLY"},
		"directives_dual_channel_replication_enabled_yes": {"r CONFIG SET dual-channel-replication-enabled yes\n"},
	} {
		for _, part := range parts {
			if !strings.Contains(sheets[name], part) {
				t.Errorf("%s lacks %q", name, part)
			}
		}
	}
	var mixtures string
	for name, text := range sheets {
		if strings.HasPrefix(name, "directives_mix") {
			mixtures += text
		}
	}
	for _, part := range []string{"io-threads=2", "rdbchecksum=no", "a CONFIG SET appendonly yes", "a CONFIG SET appendfsync always", "a CONFIG SET appendfsync no"} {
		if !strings.Contains(mixtures, part) {
			t.Errorf("no mixture has %q", part)
		}
	}
}

func withDefault(value string) *faketest.Driver {
	d := faketest.New(map[string]string{
		"COMMAND":      wire(list{list{"get", 2, list{"readonly"}, 1, 1, 1}}),
		"CONFIG GET *": wire(list{"fast", value, "same", "no", "backup_dir", "no"}),
	})
	d.Caps |= oracle.CapFresh
	return d
}

func TestChangedDefaultGetsSheetsOfItsOwn(t *testing.T) {
	longtest.Slow(t)
	var own []string
	for name, text := range sheetsOf(t, withDefault("yes"), withDefault("no")) {
		if strings.Contains(text, "CONFIG SET fast") {
			own = append(own, name)
		}
		if strings.Contains(text, "backup_dir") {
			t.Errorf("%s sets a directory", name)
		}
	}
	if slices.Sort(own); !slices.Equal(own, []string{"directives_fast_no", "directives_fast_yes"}) {
		t.Errorf("it is set in %v", own)
	}
}

func TestContainerWithoutSubcommandsGetsTheRecordedOnes(t *testing.T) {
	longtest.Slow(t)
	young := faketest.New(map[string]string{"COMMAND": wire(list{list{"cluster", -2, list{}, 0, 0, 0}})})
	young.Caps |= oracle.CapFresh
	if sheets := sheetsOf(t, young, young); !strings.Contains(sheets["admin_cluster_forget"], "CLUSTER FORGET @p.id") || sheets["admin_acl_load"] != "" {
		t.Errorf("got %v", slices.Sorted(maps.Keys(sheets)))
	}
}

func TestRunningServerGetsNoSheets(t *testing.T) {
	running := withDefault("no")
	running.Caps &^= oracle.CapFresh
	if n := len(sheetsOf(t, withDefault("no"), running)) + len(sheetsOf(t, running, withDefault("no"))); n > 0 {
		t.Errorf("got %d sheets", n)
	}
}

func TestOnlyAnAcceptedInputReaches(t *testing.T) {
	var res verdict.Result
	for text, answer := range map[string][]string{
		"[acl] a row NEW ONE\noptions=1 type=string live\nNEW ONE": {"A2 !arity", "* :1"},
		"a row REFUSED\noptions=1 type=string live\nREFUSED":       {"A2 !arity", "* -ERR no"},
		"a row HELD\nheld it loads code":                           {"* not sent: it loads code"},
		"a row accepted":                                           {"A1 +OK", "* -ERR no"},
		"a row immutable":                                          {"A14-15 no bounds", "* -ERR can't set immutable config"},
		"node a at-start=yes":                                      {"ok"},
	} {
		res.Steps = append(res.Steps, verdict.Step{Text: text, Target: &verdict.Answer{Lines: answer}})
	}
	got := Unreached(&evidence.Untested{
		Commands:   &evidence.Names{New: []string{"HELD", "NEW", "NEW ONE", "REFUSED"}},
		Directives: &evidence.Names{New: []string{"accepted", "at-start", "immutable"}},
	}, []*verdict.Result{&res})
	if diff := cmp.Diff([]string{"HELD", "REFUSED", "immutable"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestEveryValueOfAChoiceIsSet(t *testing.T) {
	longtest.Slow(t)
	redis := oracletest.Redis(t)
	both, _ := askBoth(t.Context(), [2]oracle.Driver{redis, redis})
	all := strings.Join(slices.Collect(maps.Values(sheetsOf(t, redis, redis))), "")
	if n := len(both[0].choices["maxmemory-policy"].others); n <= mixtures {
		t.Errorf("the %d policies fit into the mixtures", n)
	}
	for name, c := range both[0].choices {
		for _, value := range c.others {
			if !strings.Contains(all, "a CONFIG SET "+name+" "+value+"\n") && !strings.Contains(all, name+"="+value) {
				t.Errorf("%s is never %s", name, value)
			}
		}
	}
}
