package show

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// endings has the call that looks for a violation of each check, once the clients have left.
var endings = map[record.Check]string{
	record.Clients: "check_clients()", record.Converges: "settle()", record.Replicas: "check_replicas()", record.Placement: "check_placement()",
	record.LostWrites: "check_counter()", record.Crash: "check_alive()", record.Hang: "check_alive()", record.Logged: "check_logs()",
}

// Script returns a program that shows a violation with only the server's binary, in at most the given number of attempts. It is nil for a cluster
// that needs more: certificates, a second build, short reads and writes, the user's hook, or virtual time.
func Script(t *trace.Trace, v *record.Violation, s *drive.Server, attempts int) []byte {
	if !t.IsPlain() || s.Hook != "" || v.Check == record.Turns || v.Check.IsRule() { // a script sees neither turns nor the bus
		return nil
	}
	p := &program{trace: t, server: s, calls: map[string][][]string{}}
	p.form()
	for i := range t.Steps {
		for _, n := range t.NodesOf(&t.Steps[i]) {
			p.step(n, &t.Steps[i])
		}
	}
	p.end(v)
	own := fmt.Sprintf("def steps() -> None:\n    %s\n\n\nCONFIG = [\n%s]\nARGUMENTS = [%s]\nATTEMPTS = %d",
		strings.Join(p.lines, "\n    "), p.config(), p.serverArguments(), attempts)
	// Python reads "coding: NAME" in the first two lines as a directive, so the server's message comes after them.
	head := `#!/usr/bin/env python3
# Usage: python3 repro.py PATH/TO/SERVER [ARGUMENTS]. It exits with 1 if the bug shows, with 0 if not, and with 2 if it cannot tell.
# ` + safetext.Line(v.Cause) + "\n"
	return []byte(head + withHelpers(own, "main(steps, CONFIG, ARGUMENTS, ATTEMPTS)\n"))
}

// program is the body of a script's function steps.
type program struct {
	trace  *trace.Trace
	server *drive.Server
	lines  []string
	// calls holds the commands of each connection's next script.
	calls map[string][][]string
}

func (p *program) add(format string, args ...any) {
	p.lines = append(p.lines, fmt.Sprintf(format, args...))
}

func (p *program) serverArguments() string {
	var words []string
	for _, word := range bugpage.ArgumentsOf(p.server.Driver.Identity()) {
		words = append(words, strconv.Quote(word))
	}
	return cmp.Or(strings.Join(words, ", "), `"{conf}"`)
}

// config returns the lines of the file that the driver writes for a node, with placeholders for its port and its directory.
func (p *program) config() (text string) {
	// A driver lists what it leaves out of the directives that Redis 8.6 takes. It writes this later one only for a server that has it.
	const busProtection = "cluster-bus-port-protected-mode"
	var leftOut []string
	if driver, ok := p.server.Driver.(oracle.Configurable); ok {
		leftOut = slices.Clone(driver.LeftOut())
	}
	if _, listed := p.server.Directives[busProtection]; !listed {
		leftOut = append(leftOut, busProtection)
	}
	base := slices.Concat([][2]string{{"bind", trace.Host}, {"port", "{port}"}, {"dir", "{dir}"}, {"logfile", ""}}, oracle.Defaults(nil))
	base = slices.DeleteFunc(base, func(d [2]string) bool { return slices.Contains(leftOut, d[0]) })
	for line := range strings.Lines(oracle.ConfText(base, p.server.StartDirectives(&p.trace.Setup))) {
		text += "    " + literal(strings.TrimSuffix(line, "\n")) + ",\n"
	}
	return text
}

func (p *program) form() {
	if slices.Contains(p.trace.Start, [2]string{"aclfile", trace.ACLFile}) {
		p.add("FILES[%q] = %q", trace.ACLFile, drive.Users)
	}
	late := ""
	if p.server.ServesLate {
		late = ", late=True"
	}
	for _, shard := range p.trace.Shards() {
		p.add("serve(%q, %d, %d%s)", shard.Master, shard.First, shard.Last, late)
	}
	for _, n := range p.trace.Nodes {
		if n.Master() != "" {
			p.add("replicate(%q, %q%s)", n, n.Master(), late)
		}
	}
	var actors []string
	for _, s := range p.trace.Steps {
		for _, n := range p.trace.NodesOf(&s) {
			if actor := literal(string(n) + "/" + s.Conn); s.Conn != "" && !slices.Contains(actors, actor) {
				actors = append(actors, actor)
			}
		}
	}
	p.add("begin(%s)", strings.Join(actors, ", "))
}

func (p *program) step(n trace.Role, s *trace.Step) {
	switch actor := literal(string(n) + "/" + s.Conn); s.Verb {
	case trace.Await:
		p.add("wait_for(%s, %d, %s, %s)", actor, s.N, literal(s.Until), p.arguments(n, s.Args))
	case trace.Garble:
		p.add("garble(%s, %s)", actor, literal(trace.Garbage[s.Args[0]]))
	case trace.Do, trace.Send, trace.Queue, trace.Inline:
		p.add("%s(%s, %s)", s.Verb, actor, p.arguments(n, s.Args))
	case trace.Tear:
		p.add("tear(%s, %d, %s)", actor, s.N, p.arguments(n, s.Args))
	case trace.Call:
		p.calls[actor] = append(p.calls[actor], s.Args)
	case trace.Eval:
		p.add("do(%s, %s)", actor, p.arguments(n, trace.Script(s, p.calls[actor])))
		delete(p.calls, actor)
	case trace.Mute, trace.Unmute, trace.Close:
		p.add("%s(%s)", s.Verb, actor)
	case trace.Pause, trace.Resume, trace.Kill, trace.Restart:
		p.add("%s(%q)", s.Verb, n)
	case trace.Truncate, trace.Load:
		p.add("%s(%q, %d)", s.Verb, n, s.N)
	case trace.Sleep:
		p.add("time.sleep(%g)", float64(s.N)/1000)
	case trace.Open:
		p.add("open_slot()")
	case trace.Sync, trace.Handover, trace.Reset:
		p.add("%s()", s.Verb)
	}
}

// end does what the harness does after the last step, as far as the violation may need it.
func (p *program) end(v *record.Violation) {
	steps := p.trace.Steps
	if slices.ContainsFunc(steps, mayStopANode) {
		p.add("revive()")
	}
	if v.Check == record.Blocked {
		p.add("check_blocked()")
	}
	if drive.IsOfFeed(v) {
		p.add("check_feed(%s)", literal(strings.SplitN(v.Detail, ":", 2)[0]))
		return
	}
	if v.Check == record.Replies {
		p.add("check_replies()")
		return
	}
	p.add("release()")
	for _, s := range steps {
		if s.Is("CONFIG", "SET") && len(s.Args) == 4 && drive.IsLifted(s.Args[2]) {
			p.add("everywhere(%s)", p.arguments("", []string{"CONFIG", "SET", s.Args[2], p.server.Standard(&p.trace.Setup, s.Args[2])}))
		}
	}
	if slices.ContainsFunc(steps, func(s trace.Step) bool { return s.Verb == trace.Open }) {
		p.add("close_slot()")
	}
	for _, operation := range p.trace.With(steps).Checks() {
		p.add("check_after(lambda: %s)", p.operation(operation))
	}
	p.add("%s", cmp.Or(endings[v.Check], "settle()"))
}

func mayStopANode(s trace.Step) bool {
	return slices.Contains([]trace.Verb{trace.Pause, trace.Kill, trace.Truncate}, s.Verb) || s.Is("SHUTDOWN")
}

func (p *program) operation(name string) string {
	return map[string]string{
		trace.AfterReload: "reload()", trace.AfterRestart: "shut_down_and_start()", trace.AfterHandover: "handover()", trace.AfterMigration: "migrate()",
	}[name]
}

func (p *program) arguments(n trace.Role, args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = p.expression(n, arg)
	}
	return strings.Join(words, ", ")
}

func (p *program) expression(n trace.Role, arg string) string {
	kind, operand := trace.Cut(arg)
	number, _ := strconv.Atoi(operand) // the parser has checked those that must be numbers
	field, plus := trace.InfoField(operand)
	node := trace.Role(operand)
	if !p.trace.Has(node) {
		node = trace.Master
	}
	return cmp.Or(map[trace.Placeholder]string{
		trace.NodeID:   fmt.Sprintf("IDS[%q]", node),
		trace.Port:     fmt.Sprintf("PORTS[%q]", node),
		trace.BusPort:  fmt.Sprintf("PORTS[%q] + 10000", node),
		trace.Addr:     fmt.Sprintf(`"%s:" + str(PORTS[%q])`, trace.Host, node),
		trace.ClientID: fmt.Sprintf("client(%s).id", literal(string(n)+"/"+operand)),
		trace.Reply:    fmt.Sprintf("last_reply(%s)", literal(operand)),
		trace.Info:     fmt.Sprintf("last_info(%q, %d)", field, plus),
		trace.Millis:   fmt.Sprintf("int(time.time() * 1000) + %d", number),
		trace.Seconds:  fmt.Sprintf("int(time.time()) + %d", number),
		trace.Bytes:    fmt.Sprintf("value(%d)", number),
	}[kind], literal(arg))
}

// literal quotes bytes for Python, which sends each character as one byte.
func literal(text string) string {
	out := []byte{'"'}
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || strings.ContainsRune(`"\`, rune(c)) {
			out = fmt.Appendf(out, `\x%02x`, c)
		} else {
			out = append(out, c)
		}
	}
	return string(append(out, '"'))
}
