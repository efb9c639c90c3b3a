package feature

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/test/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func probe(t *testing.T, d oracle.Driver) *Server {
	t.Helper()
	s, err := Probe(t.Context(), d, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestRedisLacksNothing(t *testing.T) {
	if s := probe(t, oracletest.Redis(t)); s.Lacks != 0 || s.Missing != 0 || s.Refused != nil || s.StartsFull {
		t.Errorf("%+v", s)
	}
}

func TestBareServer(t *testing.T) {
	s := probe(t, faketest.New(map[string]string{"DUMP SLOTDIFF:PROBE": "-CLUSTERDOWN Hash slot not served\r\n", "MULTI": "close"}))
	if has, want := All&^s.Lacks, RedisConf|SlotKeys|Dump|Scripts|Config; has != want {
		t.Errorf("it has %s, want %s", has, want)
	}
	if want := client.NoClusterInfo | client.NoKeys; s.Missing != want || !s.StartsFull {
		t.Errorf("missing %s, starts full %v; want %s, true", s.Missing, s.StartsFull, want)
	}
	for f := range s.Lacks.Each() {
		if s.Evidence[f] == "" {
			t.Errorf("no evidence for %s", f)
		}
	}
}

// A baseline can accept a missing feature, and must never accept a crash.
func TestCrashIsNoMissingFeature(t *testing.T) {
	if s := probe(t, faketest.New(map[string]string{"FUNCTION LIST": "die"})); s.Lacks.Has(Functions) {
		t.Errorf("it lacks functions: %s", s.Evidence[Functions])
	}
}

func TestParse(t *testing.T) {
	if s, err := Parse(strings.Split(All.String(), ",")...); s != All || err != nil {
		t.Errorf("all names give %s, %v", s, err)
	}
	if _, err := Parse("bus", "nodesconf"); err == nil || !strings.Contains(err.Error(), "nodes-conf") {
		t.Errorf("a typo gives %v", err)
	}
}

func TestPortingGuideNamesEverything(t *testing.T) {
	guide := setuptest.Read(t, "../../../docs/porting.md")
	names := strings.Split(All.String(), ",")
	for _, d := range oracle.Defaults(nil) {
		names = append(names, d[0])
	}
	for _, name := range names {
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("docs/porting.md does not name %s", name)
		}
	}
}
