package faults

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestRelayFaults(t *testing.T) {
	seen := map[string]bool{}
	for _, f := range Faults() {
		seen[f.Name] = true
	}
	for _, l := range RelayFaults() {
		if err := l.Told.Check(); err != nil || seen[l.Name] {
			t.Errorf("%s: %v, or the name is taken", l.Name, err)
		}
		seen[l.Name] = true
		if _, ok := contract.ScenarioByID(l.Scenario); !ok || l.Doc == "" || l.State != S1 && l.State != S2 {
			t.Errorf("%s: %+v", l.Name, l.Fault)
		}
	}
}

// A relay fault gives a wrong answer, but a well-formed one: any case would catch a protocol error.
func TestRelayFaultsAreWellFormed(t *testing.T) {
	matched := map[string]bool{}
	for _, reply := range []string{
		"-ERR unknown subcommand 'x'. Try CLUSTER HELP.\r\n", "-ERR Unknown node x\r\n", "-CROSSSLOT Keys in request\r\n", "-MOVED 866 127.0.0.1:7000\r\n",
		"-ASK 866 127.0.0.1:7000\r\n", "-TRYAGAIN Multiple keys\r\n", "-CLUSTERDOWN Hash slot not served\r\n", "-EXECABORT Transaction discarded\r\n",
		"+OK\r\n", ":866\r\n", "*2\r\n$4\r\nfail\r\n$8\r\ncanceled\r\n", "$3\r\nfoo\r\n",
	} {
		for _, l := range relayFaults {
			if l.Told.Reply == nil || !l.Told.Reply.MatchString(reply) {
				continue
			}
			matched[l.Name] = true
			got := l.Told.Reply.ReplaceAll([]byte(reply), []byte(l.Told.With))
			if _, n, err := resp.Parse(got); err != nil || n != len(got) {
				t.Errorf("%s makes %q of %q", l.Name, got, reply)
			}
		}
	}
	if len(matched) < 15 {
		t.Errorf("only %d faults match one of the samples", len(matched))
	}
}
