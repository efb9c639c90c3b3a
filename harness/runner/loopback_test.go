package runner

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestCasesStayLocal(t *testing.T) {
	all := casetest.Load(t, cases.FS)
	for _, c := range all {
		if err := StaysLocal(c, loopback.Guard{}); err != nil {
			t.Error(err)
		}
	}
}

// A case with a foreign address is rejected before anything starts. The error has the location and the address.
func TestRefusesForeignAddresses(t *testing.T) {
	const begin = "node a\n----\nok\n\npuppet p\n----\nok\n\np dial a\n----\nok\n\n"
	for name, tc := range map[string]struct {
		steps string
		line  string
	}{
		"MEET":            {begin + "a CLUSTER MEET 10.0.0.1 $a.port\n----\n+OK\n", "23"},
		"a later command": {begin + "a/x send PING\nCLUSTER MEET 10.0.0.1 7000\n----\nok\n", "23"},
		"a question":      {begin + "wait a within=1s\nMIGRATE 10.0.0.1 7000 a 0 1\n----\n+OK\n", "23"},
		"nodes.conf":      {"node a\n" + strings.Repeat("b", 40) + " 10.0.0.1:7000@17000 master - 0 0 1 connected\n----\nok\n", "11"},
		"log":             {"node a appendonly=yes\nfile appendonlydir/a.aof commands\nCLUSTER MEET 10.0.0.1 7000\n----\nok\n", "11"},
		"directive":       {"node a cluster-announce-ip=10.0.0.1\n----\nok\n", "11"},
		"puppet":          {"node a\n----\nok\n\npuppet p ip=10.0.0.1 auto=pong\n----\nok\n", "15"},
		"set":             {begin + "p set ip=10.0.0.1\n----\nok\n", "23"},
		"header":          {begin + "p send MEET ip=10.0.0.1\n----\nok\n", "23"},
		"gossip":          {begin + "p send PING\ngossip " + strings.Repeat("b", 40) + " addr=10.0.0.1:7000@17000 flags=master\n----\nok\n", "23"},
		"raw":             {begin + "p send PING raw@2168=31302e302e302e3100\n----\nok\n", "23"},
		"answer":          {begin + "p reply PING PONG ip=10.0.0.1 within=1s\n----\nok\n", "23"},
	} {
		c := parseCase(t, tc.steps)
		cfg := Config{Seed: 1, Mode: "strict", Oracle: faketest.New(nil), Target: faketest.New(nil), Pace: 1}
		res := Run(t.Context(), c, cfg)
		if res.Verdict != verdict.Unknown || !strings.Contains(res.Cause, "line "+tc.line+":") || !strings.Contains(res.Cause, `"10.0.0.1"`) || len(res.Steps) != 1 {
			t.Errorf("%s: %s, %d steps: %s", name, res.Verdict, len(res.Steps), res.Cause)
		}
		if res.Sides[verdict.Oracle] != nil || res.Sides[verdict.Target] != nil {
			t.Errorf("%s: servers were started", name)
		}
		ctx := loopback.Allow(t.Context(), netip.MustParsePrefix("10.0.0.0/8"))
		if err := StaysLocal(c, loopback.In(ctx)); err != nil {
			t.Errorf("%s: allowed by name, but %v", name, err)
		}
	}
}

// A case that names a path outside its node's folder is rejected before anything starts, also in a network namespace.
func TestRefusesForeignPaths(t *testing.T) {
	const begin = "node a\n----\nok\n\npuppet p\n----\nok\n\n"
	for name, steps := range map[string]string{
		"a command":         begin + "a CONFIG SET dir /elsewhere dbfilename notes.txt\n----\n+OK\n",
		"a transaction":     begin + "a send MULTI\nconfig set DIR /elsewhere\nEXEC\n----\nok\n",
		"a question":        begin + "agree a within=1s\nCONFIG SET dir /elsewhere\n----\n+OK\n",
		"a row":             begin + "a columns A=own\n----\nok\n\na row CONFIG SET\noptions=1\nCONFIG SET dir /elsewhere\n----\n* +OK\n",
		"a master's stream": begin + "p/c send CONFIG SET dir /elsewhere\n----\nok\n",
		"inside a stream":   begin + `p/c send PING "+CONTINUE\r\nCONFIG SET dir /elsewhere\r\n"` + "\n----\nok\n",
		"a directive":       "node a cluster-config-file=/elsewhere\n----\nok\n",
		"a log":             "node a appendonly=yes\nfile appendonly.aof commands\nCONFIG SET dir /elsewhere\n----\nok\n",
		"a file":            "node a\nfile /elsewhere\ntext\n----\nok\n",
	} {
		cfg := Config{Seed: 1, Mode: "strict", Oracle: faketest.New(nil), Target: faketest.New(nil), Pace: 1}
		res := Run(loopback.Isolated(t.Context()), parseCase(t, steps), cfg)
		if res.Verdict != verdict.Unknown || !strings.Contains(res.Cause, `"/elsewhere" is outside the node's folder`) {
			t.Errorf("%s: %s: %s", name, res.Verdict, res.Cause)
		}
		if res.Sides[verdict.Oracle] != nil || res.Sides[verdict.Target] != nil {
			t.Errorf("%s: servers were started", name)
		}
	}
}
