package command_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/app/lever/inprocess"
	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Every recorded case that only sends commands to one node runs directly on the engine, without a server. A failure names the line of the
// case and is easy to debug.
func TestRecordedCommands(t *testing.T) {
	ran := 0
	for _, c := range casetest.Load(t, cases.FS) {
		if !commandsAlone(c) {
			continue
		}
		ran++
		t.Run(c.Name(), func(t *testing.T) { newStage(t, c).run() })
	}
	if ran < leastCases {
		t.Errorf("%d cases ran, want at least %d", ran, leastCases)
	}
}

// leastCases keeps the test from passing with nothing to run.
const leastCases = 60

// commandsAlone reports whether a case has one node, no peer, and only commands that reply at once.
func commandsAlone(c *scenario.Case) bool {
	nodes, commands := 0, 0
	for _, st := range c.Steps() {
		actor, _ := st.Conn()
		switch {
		case st.Actor == "node":
			nodes++
		case st.Actor == "wait" && len(st.Input) == 1 && strings.HasPrefix(st.Input[0], "CLUSTER INFO | "):
		case actor == "a" && len(st.Words) > 0 && strings.ToUpper(st.Words[0].String()) == st.Words[0].String():
			commands++
		default:
			return false
		}
		if slices.ContainsFunc(ofServers, func(words string) bool { return strings.Contains(st.Text(), words) }) {
			return false
		}
		if pipeOfRunner.MatchString(st.Text()) {
			return false
		}
		if len(st.Conds) > 0 || len(st.Input) > 0 && st.Actor != "wait" || slices.Contains(st.Expect, "nothing") || slices.Contains(st.Expect, "closed") {
			return false
		}
	}
	return nodes == 1 && commands > 0 && len(c.Header.Needs) == 0
}

// ofServers are commands that need a server process, or whose replies describe its sockets.
var ofServers = []string{
	"DEBUG RELOAD", "DEBUG LOADAOF", "CLUSTER RESET HARD", "CLUSTER NODES", "CLUSTER SHARDS", "CLUSTER SLOTS",
	"CLIENT LIST", "CLIENT INFO", "DEBUG OBJECT", ".freeport",
}

// pipeOfRunner matches the steps whose pipe selects from a map or a table, which only the runner can do.
var pipeOfRunner = regexp.MustCompile(` (HELLO .*|COMMAND) \| `)

// stage is the engine of one case.
type stage struct {
	t       *testing.T
	c       *scenario.Case
	node    *inprocess.Node
	clients map[string]*command.Client
	// unread has each connection's pushes that have followed its last reply. The runner reads them in its next step.
	unread map[string]string
}

var id = strings.Repeat("a", 40)

func newStage(t *testing.T, c *scenario.Case) *stage {
	directives := "enable-debug-command yes\nsave \"\"\n"
	for _, st := range c.Steps() {
		if st.Actor == "node" {
			for _, w := range st.Words[1:] {
				key, value, _ := w.KeyValue()
				directives += key + " " + value.String() + "\n"
			}
		}
	}
	conf := id + " 127.0.0.1:7000@17000,,tls-port=0,shard-id=" + id + " myself,master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n"
	n, err := inprocess.New(inprocess.Options{Conf: conf, Directives: directives, Rand: rand.NewPCG(1, 2)})
	if err != nil {
		t.Fatal(err)
	}
	return &stage{t, c, n, map[string]*command.Client{}, map[string]string{}}
}

// withoutBugs returns the step with a number, from 1. If it shows a bug that the node avoids, it expects the answer of a release with the fix.
func (s *stage) withoutBugs(number int) *scenario.Step {
	st := *s.c.StepList()[number-1]
	for _, bug := range bugs.InCase(s.c.Name()) {
		if !bug.NodeDiffers() || !slices.Contains(bug.Shows[s.c.Name()], number) {
			continue
		}
		all, err := witness.All()
		if err != nil {
			s.t.Fatal(err)
		}
		for _, r := range all.WithRedis(s.c) {
			if lines, ok := r.Answer(number, st.Expect); ok && bug.FixedIn(r.Server) {
				st.Expect = lines
			}
		}
	}
	return &st
}

func (s *stage) run() {
	for i := range s.c.StepList() {
		st := s.withoutBugs(i + 1)
		switch st.Actor {
		case "node":
		case "wait":
			words, _, err := scenario.ParseWords(st.Input[0])
			if err != nil {
				s.t.Fatal(err)
			}
			for range 100 {
				if slices.Equal(s.ask("a", words), expected(st, words)) {
					break
				}
				s.node.Advance(100)
			}
			s.compare(st, s.ask("a", words), expected(st, words))
		default:
			s.compare(st, s.ask(st.Actor, st.Words), expected(st, st.Words))
		}
	}
	for conn, pushes := range s.unread {
		s.t.Errorf("cases/%s: no step expects what %s has received last: %q", s.c.Path, conn, pushes)
	}
}

// expected is the expected block of a step that sends words.
func expected(st *scenario.Step, words []scenario.Word) []string {
	var args []string
	for _, w := range words {
		args = append(args, w.String())
	}
	return mask.Expected(mask.Context{Kind: kindOf(args)}, st.Expect)
}

func (s *stage) compare(st *scenario.Step, got, want []string) {
	if !slices.Equal(got, want) {
		s.t.Errorf("cases/%s:%d: %s\n got %s\nwant %s", s.c.Path, st.Line, st.Text(), strings.Join(got, "\n     "), strings.Join(want, "\n     "))
	}
}

// ask runs a command and returns its reply in the notation of a case file.
func (s *stage) ask(conn string, words []scenario.Word) []string {
	words, fields := scenario.SplitPipe(words)
	args := make([]string, len(words))
	for i, w := range words {
		var err error
		if args[i], err = w.Expand(s.value); err != nil {
			s.t.Fatal(err)
		}
	}
	if s.clients[conn] == nil {
		s.clients[conn] = s.node.Connect()
	}
	var lines []string
	reply := s.node.Do(s.clients[conn], args...)
	for waits := 0; reply == "" && waits < 10; waits++ { // it blocks
		s.node.Advance(100)
		reply = string(s.clients[conn].Out)
	}
	rest := []byte(s.unread[conn] + reply)
	delete(s.unread, conn)
	for answered := false; len(rest) > 0; {
		isPush := rest[0] == '>'
		if answered && isPush {
			s.unread[conn] = string(rest)
			break
		}
		answered = !isPush
		v, n, err := resp.Parse(rest)
		if err != nil {
			s.t.Fatalf("%q: %v", rest, err)
		}
		rest = rest[n:]
		lines = append(lines, strings.Split(strings.TrimSuffix(resp.Text(v), "\n"), "\n")...)
		if fields != nil {
			lines = keep(string(v.Str), fields)
		}
	}
	for i := range lines {
		lines[i] = strings.NewReplacer(id, "$a.id", "127.0.0.1:7000", "$a.addr").Replace(lines[i])
	}
	lines, _ = mask.Apply(mask.Context{Kind: kindOf(args)}, lines)
	return lines
}

// kindOf returns the command name that selects the masks for a reply.
func kindOf(args []string) string {
	if len(args) > 1 && containers()[strings.ToLower(args[0])] {
		return strings.ToUpper(args[0] + " " + args[1])
	}
	return strings.ToUpper(args[0])
}

// containers are the commands that have subcommands.
var containers = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for _, c := range commands.Table() {
		if name, _, sub := strings.Cut(c.Name, "|"); sub {
			names[name] = true
		}
	}
	return names
})

// keep returns the lines of text that hold the named fields.
func keep(text string, fields []string) (out []string) {
	for line := range strings.Lines(text) {
		if key, _, _ := strings.Cut(line, ":"); slices.Contains(fields, key) {
			out = append(out, strings.TrimRight(line, "\r\n"))
		}
	}
	return out
}

func (s *stage) value(r scenario.Ref) (string, error) {
	switch r.Field {
	case "id":
		return id, nil
	case "addr":
		return "127.0.0.1:7000", nil
	case "port":
		return "7000", nil
	}
	return "", fmt.Errorf("%v: this test has no such value", r)
}
