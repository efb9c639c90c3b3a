package swarm

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	caserunner "github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix/used"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/parallel"
)

// caseRuns is how often a case must show a violation in a row.
const caseRuns = 2

// asCase returns the text of a case that shows a finding every time, or nil. The steps of a case have a fixed order.
func (f finding) asCase(ctx context.Context, p subject.Proof) []byte {
	e := f.engine
	worthExporting := p.Counts && p.Small && p.Hits >= p.Runs
	if !worthExporting || e.opts.Trace != nil || e.env.Target == nil {
		return nil
	}
	c := export(f.Trace, f.Violation, e.opts.Target)
	if c == nil {
		return nil
	}
	shown := parallel.Repeat(ctx, caseRuns, caseRuns, func(int) bool {
		cfg := caserunner.Config{Target: e.env.Target, Probed: e.env.Probed(), Mode: verdict.Strict, Seed: 1}
		return shows(caserunner.Run(ctx, c, cfg), f.Violation)
	})
	if len(shown) < caseRuns || slices.Contains(shown, false) {
		return nil
	}
	return scenario.Format(c)
}

// shows reports whether the first fault in a run of a case is the violation v.
func shows(res *verdict.Result, v *record.Violation) bool {
	for _, st := range res.Steps {
		if st.Target != nil && st.Target.Fault != nil {
			fault := st.Target.Fault
			return v.Aspect != "" && strings.Contains(fault.Detail, v.Aspect) ||
				failure.Of(fault, res.Sides[verdict.Target].NodeLogs[fault.Node]) == v.Signature()
		}
	}
	return false
}

// exporter writes a trace as a case.
type exporter struct {
	*trace.Trace
	server *drive.Server
	text   strings.Builder
	// calls holds the commands of each connection's next script. A connection in unread may be blocked, so its replies are not waited for.
	calls  map[string][][]string
	unread map[string]bool
	// stalled has the nodes that may not answer.
	stalled map[trace.Role]bool
	// impossible is set if the trace has something that a case cannot express.
	impossible bool
}

// export converts a trace to a case. It returns nil if a case cannot express the steps or the check.
func export(t *trace.Trace, v *record.Violation, s *drive.Server) *scenario.Case {
	casesLackCheck := !v.Fatal() && v.Aspect == ""
	if !t.IsPlain() || t.FailsOver() || casesLackCheck {
		return nil
	}
	x := &exporter{Trace: t, server: s, calls: map[string][][]string{}, unread: map[string]bool{}, stalled: map[trace.Role]bool{}}
	fmt.Fprintf(&x.text, "# Found by slotdiff fuzz swarm: %s.\n\ncompare: none\nprobe: end\n\n", v.Cause)
	x.form()
	for i := range t.Steps {
		for _, n := range t.NodesOf(&t.Steps[i]) {
			x.step(n, &t.Steps[i])
		}
	}
	if v.Check == record.Replicas {
		x.add("master dataset note", "ok")
		x.add("replica dataset same", "ok")
	} else if v.Fatal() {
		x.sleep(200)
	}
	c, err := scenario.Parse("repro"+scenario.Ext, []byte(x.text.String()))
	if err == nil {
		c.Loose = true
		c, err = verb.Validate(c)
	}
	if err != nil || x.impossible {
		return nil
	}
	return c
}

func (x *exporter) add(step, answer string) {
	x.text.WriteString(strings.TrimSpace(step+"\n----\n"+answer) + "\n\n")
}

func (x *exporter) await(n trace.Role, query, answer string) {
	x.add(fmt.Sprintf("wait %s within=20s\n%s", n, query), answer)
}

func (x *exporter) awaitUp(n trace.Role) {
	x.await(n, "CLUSTER INFO | cluster_state", "cluster_state:ok")
}

func (x *exporter) sleep(ms int) {
	if at := slices.IndexFunc(x.Nodes, func(n trace.Role) bool { return !x.stalled[n] }); at >= 0 && ms > 0 {
		x.add(fmt.Sprintf("hold %s for=%dms\nPING", x.Nodes[at], ms), "+PONG")
	}
}

func (x *exporter) form() {
	line, files := "", ""
	for _, d := range x.server.StartDirectives(&x.Setup) {
		if d[0] == "aclfile" {
			files = "\nfile " + trace.ACLFile + "\n" + strings.TrimSpace(drive.Users)
		}
		if !strings.Contains(d[1], " ") { // such a value only bounds a node's memory
			line += " " + d[0] + "=" + d[1]
		}
	}
	for _, n := range x.Nodes {
		x.add("node "+string(n)+line+files, "ok")
	}
	if x.Has(trace.Other) {
		x.add("master CLUSTER ADDSLOTSRANGE 0 8191", "+OK")
		x.add("other CLUSTER ADDSLOTSRANGE 8192 16383", "+OK")
	} else {
		x.add("master CLUSTER ADDSLOTSRANGE 0 16383", "+OK")
	}
	for _, n := range x.Nodes[1:] {
		x.add(string(n)+" CLUSTER MEET $master.ip $master.port $master.cport", "+OK")
	}
	for _, n := range slices.Backward(x.Nodes) {
		if master := map[trace.Role]trace.Role{trace.Replica: trace.Master, trace.Spare: trace.Other}[n]; master != "" {
			x.await(n, "CLUSTER REPLICATE $"+string(master)+".id", "+OK")
			x.await(n, "INFO replication | master_link_status", "master_link_status:up")
		}
		x.awaitUp(n)
	}
}

func (x *exporter) step(n trace.Role, s *trace.Step) {
	switch actor := string(n) + "/" + s.Conn; s.Verb {
	case trace.Do, trace.Send:
		x.command(n, actor, s.Args, s.Verb == trace.Send)
	case trace.Call:
		x.calls[actor] = append(x.calls[actor], s.Args)
	case trace.Eval:
		x.command(n, actor, trace.Script(s, x.calls[actor]), s.N > 0)
		delete(x.calls, actor)
	case trace.Close:
		x.add(actor+" close", "ok")
		delete(x.unread, actor)
	case trace.Pause, trace.Resume, trace.Kill, trace.Restart:
		x.add(string(s.Verb)+" "+string(n), "ok")
		x.stalled[n] = s.Verb == trace.Pause || s.Verb == trace.Kill
	case trace.Sleep:
		x.sleep(s.N)
	case trace.Handover:
		x.add("master handover other slot="+strconv.Itoa(trace.HotSlot), "ok")
	case trace.Check:
		x.impossible = x.impossible || s.Args[0] != trace.AfterReload
		x.add("master dataset note", "ok")
		if x.AppendOnly() || slices.ContainsFunc(x.Steps, func(s trace.Step) bool { return s.Is("CONFIG", "SET", "appendonly", "yes") }) {
			x.await(trace.Master, "INFO persistence | aof_rewrite_in_progress", "aof_rewrite_in_progress:0")
			x.add("master DEBUG LOADAOF", "+OK")
		} else {
			x.add("master DEBUG RELOAD", "+OK")
		}
		x.add("master dataset same", "ok")
	default:
		x.impossible = true
	}
}

func (x *exporter) command(n trace.Role, actor string, args []string, unread bool) {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = x.word(arg)
	}
	line := " " + strings.Join(words, " ")
	c := x.server.Catalog.Named(args)
	paused := c != nil && c.Write && strings.Contains(x.text.String(), " CLIENT PAUSE ")
	mayWait := paused || x.stalled[n] || drive.MayNotAnswer(c, args)
	if x.unread[actor] = x.unread[actor] || unread || mayWait; !x.unread[actor] {
		x.add(actor+line, "")
		return
	}
	if x.add(actor+" send"+line, "ok"); !x.stalled[n] {
		x.add(string(n)+" PING", "")
	}
}

func (x *exporter) word(arg string) string {
	const longest = 100000
	p, operand := trace.Cut(arg)
	if field := map[trace.Placeholder]string{trace.NodeID: "id", trace.Port: "port", trace.BusPort: "cport", trace.Addr: "addr"}[p]; field != "" {
		if !x.Has(trace.Role(operand)) {
			operand = string(trace.Master)
		}
		return "$" + operand + "." + field
	}
	if n, _ := strconv.Atoi(operand); p == trace.Bytes && n <= longest {
		arg = used.Value(n)
	} else if p != "" {
		x.impossible = true
	}
	return scenario.Lit(arg).String()
}
