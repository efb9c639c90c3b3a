package feature

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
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
	longtest.Slow(t)
	if s := probe(t, oracletest.Redis(t)); s.Lacks != 0 || s.Missing != 0 || s.Refused != nil || s.StartsFull ||
		s.Problems != nil || s.ClusterOff || s.Dialect != bus.Redis || s.MigratesSlots || !s.HasSecret {
		t.Errorf("%+v", s)
	}
}

func TestValkeyShowsItsDialect(t *testing.T) {
	longtest.Slow(t)
	if s := probe(t, oracletest.Server(t, "valkey", "9.1")); s.Dialect != bus.Valkey || !s.MigratesSlots || s.HasSecret {
		t.Errorf("%+v", s)
	}
}

func TestBareServer(t *testing.T) {
	longtest.Slow(t)
	s := probe(t, faketest.New(map[string]string{"DUMP SLOTDIFF:PROBE": "-CLUSTERDOWN Hash slot not served\r\n", "MULTI": "close"}))
	if has, want := All&^s.Lacks&^s.Untried, RedisConf|SlotKeys|Dump|Scripts|Config|Data; has != want {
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
	longtest.Slow(t)
	if s := probe(t, faketest.New(map[string]string{"FUNCTION LIST": "die"})); s.Lacks.Has(Functions) || !s.Untried.Has(Functions) {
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

func TestManualNamesEverything(t *testing.T) {
	porting, starting := setuptest.Read(t, "../../../docs/reference/porting.md"), setuptest.Read(t, "../../../docs/reference/starting.md")
	for name := range strings.SplitSeq(All.String(), ",") {
		if !strings.Contains(string(porting), "`"+name+"`") {
			t.Errorf("docs/reference/porting.md does not name the feature %s", name)
		}
	}
	for _, d := range oracle.Defaults(nil) {
		if !strings.Contains(string(starting), "\n"+d[0]+" ") && !strings.Contains(string(starting), "`"+d[0]+" ") {
			t.Errorf("docs/reference/starting.md does not name the directive %s", d[0])
		}
	}
}

func bulk(s string) string { return string(resp.AppendBulkString(nil, s)) }

func TestServersOfOtherShapes(t *testing.T) {
	longtest.Slow(t)
	const off, id = "-ERR no cluster here\r\n", "0000000000000000000000000000000000000abc"
	for name, tc := range map[string]struct {
		answers map[string]string
		found   func(s *Server) bool
	}{
		"cluster mode is off": {
			map[string]string{"CLUSTER NODES": off, "CLUSTER MYID": off}, func(s *Server) bool { return s.ClusterOff },
		},
		"it waits for its topology": {
			map[string]string{"CLUSTER NODES": off, "CLUSTER MYID": off, "INFO": bulk("redis_mode:cluster\r\n")},
			func(s *Server) bool { return !s.ClusterOff },
		},
		"no link state": {
			map[string]string{"CLUSTER NODES": bulk(id + " :1@2 myself,master - 0 0 0 0-16383\n")},
			func(s *Server) bool {
				return strings.Contains(fmt.Sprint(s.Problems), "column 8, the link state, is missing")
			},
		},
		"two roles": {
			map[string]string{"ROLE": "*1\r\n$5\r\nslave\r\n"},
			func(s *Server) bool { return strings.Contains(fmt.Sprint(s.Problems), "CLUSTER NODES says master") },
		},
		"ADDSLOTS does nothing": {
			map[string]string{"CLUSTER ADDSLOTS 0": "+OK\r\n", "CLUSTER NODES": bulk(id + " :1@2 myself,master - 0 0 0 connected\n")},
			func(s *Server) bool { return strings.Contains(s.Evidence[Admin], "does not show the slot") },
		},
		"no data commands": {
			map[string]string{
				"SLOTDIFFNOSUCH": "-ERR what is slotdiffnosuch?\r\n", "GET SLOTDIFF:PROBE": "-ERR what is GET?\r\n",
				"DEL SLOTDIFF:PROBE": "-ERR what is DEL?\r\n",
			},
			func(s *Server) bool { return s.Lacks.Has(Data) && !s.NoCommand("GET", []string{"-ERR what a key"}) },
		},
		"it lists its subcommands": {
			map[string]string{"CLIENT SLOTDIFFNOSUCH": "-ERR try CLIENT LIST|ID\r\n"},
			func(s *Server) bool {
				reply := []string{"-ERR try CLIENT LIST|ID"}
				return s.NoCommand("CLIENT PAUSE", reply) && !s.NoCommand("CLIENT LIST", reply) && !s.NoCommand("GET", reply)
			},
		},
	} {
		if s := probe(t, faketest.New(tc.answers)); !tc.found(s) {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestSlowdownGrowsWithTheTimings(t *testing.T) {
	for _, tc := range []struct {
		start, reply time.Duration
		want         int
	}{{time.Second, time.Millisecond, 1}, {5 * time.Second, time.Millisecond, 3}, {0, 1200 * time.Millisecond, 5}, {0, time.Minute, 10}} {
		if got := (&prober{startTime: tc.start, replyTime: tc.reply}).slowdown(); got != tc.want {
			t.Errorf("%+v: %d", tc, got)
		}
	}
}

func TestRedisShowsEveryEffect(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	redis := oracletest.Redis(t)
	s := probe(t, redis)
	if _, err := s.AskWithSlots(t.Context(), redis, func(Set) {}); err != nil || s.Lacks != 0 || s.Untried&^Meet != 0 {
		t.Errorf("it lacks %q, and %q is untried: %v", s.Lacks, s.Untried, err)
	}
}

// What the probe finds must not depend on which questions a crash has cut off.
func TestCrashHidesNoOtherAnswer(t *testing.T) {
	longtest.Slow(t)
	want, got := probe(t, faketest.New(nil)), probe(t, faketest.New(map[string]string{"ROLE": "die"}))
	if got.Lacks != want.Lacks || got.Missing != want.Missing || got.Fatal != client.NoRole {
		t.Errorf("got %+v\nwant %+v, and ROLE fatal", got, want)
	}
}

func TestOnlyTheContradictingCommandIsNamed(t *testing.T) {
	longtest.Slow(t)
	if s := probe(t, faketest.New(map[string]string{"ROLE": "+OK\r\n"})); s.Contradicting != client.NoRole {
		t.Errorf("got %q", s.Contradicting)
	}
}
