package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// many returns a run with this many failing cases, and four passing ones for every five of them. The failures are crashes, one difference
// that most packets have, and many kinds of wrong reply.
func many(fails int) *evidence.Summary {
	s := sample()
	s.Cases, s.Causes, s.Counts = nil, nil, map[verdict.Verdict]int{verdict.Fail: fails, verdict.Pass: fails * 4 / 5}
	areas := []string{"bus", "cluster", "failover", "gossip", "keys", "redirect", "startup"}
	scenarios := contract.Scenarios()
	for i := range fails + fails*4/5 {
		sc := scenarios[i%len(scenarios)]
		name := fmt.Sprintf("%s/what_number_%d_of_the_cases_is_about", areas[i%len(areas)], i)
		c := evidence.CaseEntry{
			Case: name, Scenario: contract.Full(sc.ID), Contract: sc.Row, Mode: "strict", Seed: 1, Verdict: verdict.Pass, DurationMS: 1234,
			About:     "A sentence of the usual length says what the case is about, and another one what it is not about at all.",
			ReplayCmd: "slotdiff replay " + name + " --mode strict --seed 1 --oracle process --target debian:valkey@9",
			Phases:    []evidence.Phase{{Title: "a meets p and learns the upper half", Verdict: verdict.Pass, Steps: 12, DurationMS: 1200}},
		}
		if i < fails {
			fail(&c, i)
			cause := c.Causes[0]
			at := slices.IndexFunc(s.Causes, func(e evidence.CauseEntry) bool { return e.Cause == cause })
			if at < 0 {
				kind, _, _ := strings.Cut(cause, " ")
				at = len(s.Causes)
				s.Causes = append(s.Causes, evidence.CauseEntry{
					Cause: cause, Kind: kind, Title: "recv PING: flags=a, not flags=b", Case: name, Line: 53, Reason: c.Reason, ReplayCmd: c.ReplayCmd,
				})
			}
			s.Causes[at].Count++
		}
		s.Cases = append(s.Cases, c)
	}
	return s
}

// fail turns a case into failure number i.
func fail(c *evidence.CaseEntry, i int) {
	packet := func(flags string) []string {
		return []string{
			"PING sender=$a.id", "  ver=1 port=$a.port pport=0 cport=$a.cport ip=-", "  currentEpoch=1 configEpoch=0 offset=0",
			"  slots=0-8191 replicaof=-", "  flags=" + flags + " state=ok mflags=040000",
		}
	}
	bad := evidence.StepEntry{Line: 53, Text: "p recv PING within=5s", Verdict: verdict.Fail}
	var got []string
	fault := ""
	switch {
	case i < 3:
		bad.Text, bad.Want, got, fault = "b SPUBLISH foo three", []string{":1"}, []string{"closed"}, "crash of b: server crashed: signal: aborted\n"+strings.Repeat("valkey-server(call+0x1a3)\n", 20)
		c.Causes = []string{"target-crash crash in clusterLoadConfig"}
	case i%5 < 3:
		bad.Want, got = packet("master,myself"), packet("master,myself,extensions,0x1800")
		c.Causes = []string{"divergence any packet: flags extensions,0x1800 more"}
	default:
		bad.Text = "a CLUSTER NODES"
		for n := range 30 {
			line := fmt.Sprintf("%040d 127.0.0.1:%d@%d master - 0 0 %d connected %d", n, 7000+n, 17000+n, n, n)
			bad.Want = append(bad.Want, line)
			if n == i%30 {
				line += " 16383"
			}
			got = append(got, line)
		}
		c.Causes = []string{fmt.Sprintf("divergence CLUSTER NODES: number %d", i%60)}
	}
	bad.Oracle, bad.Target = &evidence.AnswerEntry{Lines: bad.Want}, &evidence.AnswerEntry{Lines: got, Fault: fault}
	c.Verdict, c.Reason = verdict.Fail, "cluster.redirect_reply_contract_violation"
	for _, f := range []string{"repro.case", "diff.txt", "oracle.txt", "oracle-a.log", "target.txt", "target-a.log", "target-a.nodes.conf", "bus.pcapng"} {
		c.Artifacts = append(c.Artifacts, "cases/"+c.Case+"/strict/"+f)
	}
	p := &c.Phases[0]
	p.Verdict, p.Bad = verdict.Fail, []evidence.StepEntry{bad}
	p.Passed = []evidence.Brief{
		{Line: 12, Text: "node a cluster-node-timeout=15000", Answer: "ok"},
		{Line: 16, Text: "puppet p role=master slots=8192-16383 currentEpoch=1 configEpoch=1 auto=pong", Answer: "ok"},
		{Line: 20, Text: "a CLUSTER ADDSLOTSRANGE 0 8191", Answer: "+OK"},
		{Line: 24, Text: "a CLUSTER MEET $p.ip $p.port $p.cport", Answer: "+OK"},
		{Line: 28, Text: "p recv MEET within=2s", Answer: "MEET sender=$a.id"},
		{Line: 36, Text: "wait a within=3s\nCLUSTER INFO | cluster_state cluster_known_nodes", Answer: "cluster_state:ok"},
		{Line: 42, Text: "p dial a", Answer: "ok"},
		{Line: 45, Text: "p send PING slots=866,8192-16383 currentEpoch=5 configEpoch=5", Answer: "ok"},
		{Line: 49, Text: "a GET hello", Answer: "-MOVED 866 $p.addr"},
	}
	if i%100 == 4 { // a case with many actors
		for n := range 12 {
			p.Passed = append(p.Passed, evidence.Brief{Line: 50, Text: fmt.Sprintf("puppet t%d role=replica replicaof=$p.id slots=0-5460 auto=pong", n), Answer: "ok"})
		}
	}
}
