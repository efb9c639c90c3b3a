//go:build linux && slow

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/excusetest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// excuseScene is a trace on one node, whose last command has the fault.
type excuseScene struct {
	commands []string
	// reworded is an invalid call. A baseline first accepts that its error has the words of the fault.
	reworded string
	// trigger replaces the last command as the place of a crash or a hang, which only comes in virtual time unless onBus is set.
	trigger string
	onBus   bool
	// loops makes a hang use the processor.
	loops bool
	// nights, if not zero, limits the fault to one run in each of that many nights. There are two, and the second has another trace.
	nights int
	// line replaces the replay of the trace.
	line string
	// exit is the exit code of a run that does not pass, unless that is 1.
	exit int
	// own, if not nil, takes the place of all that.
	own func(*testing.T, excusetest.Fault) excusetest.Result
}

var (
	appendToExpiring = []string{"SET {b}k v EX 3600", "APPEND {b}k w"}
	excuseScenes     = map[string]excuseScene{
		"clock":         {commands: appendToExpiring},
		"random":        {commands: []string{"SADD {b}k a b c d e f g h", "SRANDMEMBER {b}k"}},
		"after-wording": {commands: []string{"SET {b}k value", "GETRANGE {b}k 0 1"}, reworded: "GETRANGE {b}k x 1"},
		"reshaped":      {commands: append([]string{"CLUSTER SETSLOT 1 STABLE"}, appendToExpiring...)},
		"only-virtual":  {commands: []string{"PING", "PING", "LINDEX {b}k 0"}, trigger: "LINDEX", exit: outcome.ExitInconclusive},
		"virtual-loop":  {commands: []string{"LINDEX {b}k 0"}, trigger: "LINDEX", loops: true},
		"probe":         {commands: []string{"PING"}, trigger: "SRANDMEMBER", line: "fuzz swarm --replay probe.trace --execs 1", exit: outcome.ExitInconclusive},
		"episodes-left": {commands: appendToExpiring, line: "run cluster/keyslot --swarm-episodes 2 --max-time 39s", exit: outcome.ExitNothing},
		"no-bus":        {commands: []string{"PING"}, trigger: "GGGGGGGGGGGGGGGG", onBus: true, line: firstPackets + " --without bus"},
		"breakpoints":   {own: crashAfterHarmfulBreakpoints},
		"unsafe-case":   {commands: []string{"PING"}, trigger: "2e5", onBus: true, line: withOnly("unsafe/lua_pattern_recursion")},

		"one-night":         {commands: appendToExpiring, nights: 1, loops: true},
		"each-night":        {commands: appendToExpiring, nights: 2, loops: true},
		"blocks-one-night":  {commands: appendToExpiring, nights: 1},
		"blocks-each-night": {commands: appendToExpiring, nights: 2},
	}
	referenceFlags = map[refkind.Kind]string{
		refkind.OtherBuild: " --new --oracle cmd:./redis", refkind.Trusted: " --oracle cmd:./redis", refkind.Recorded: " --oracle recorded", refkind.None: " --oracle none",
	}
	// faultScripts run in the place of a command, which is their ARGV.
	faultScripts = map[excusetest.Fault]string{
		excusetest.WrongValue: "return redis.call(unpack(ARGV)) + 1",
		excusetest.Error:      "return redis.error_reply('" + excusetest.ErrorReply + "')",
		excusetest.LostExpiry: "local n = redis.call(unpack(ARGV)) redis.call('PERSIST', KEYS[1]) return n",
	}
)

// withOnly returns the command of a shard that sends one unsafe case and no packet.
func withOnly(name string) string {
	const episodes = 1000
	cases, _ := selection.Unsafe() // without them, the scene has no command
	for n := range uint64(episodes) {
		if own := bus.Portion(cases, n, episodes); own != nil && own[0].Name() == name {
			return fmt.Sprintf("run cluster/keyslot --without bus --bus-episodes %d --shard %d/%[1]d", episodes, n+1)
		}
	}
	return "no-such-case"
}

// variables returns those of testdata/onread.c that give a command a fault.
func (s excuseScene) variables(command string, fault excusetest.Fault) string {
	words := strings.Fields(command)
	strike := map[excusetest.Fault]string{excusetest.Crash: "assert", excusetest.Hang: "hang"}[fault]
	if s.loops && fault == excusetest.Hang {
		strike = "loop"
	}
	request := string(resp.AppendCommandStrings(nil, words...))
	switch {
	case s.onBus:
		return "TRIGGER=" + s.trigger + " FAULT=" + strike
	case s.trigger != "":
		return "ONLY_VIRTUAL=1 TRIGGER=" + s.trigger + " FAULT=" + strike
	case strike != "":
		return shellquote.Join("TRIGGER="+request, "FAULT="+strike)
	case fault == excusetest.LostReply:
		return shellquote.Join("TRIGGER="+request, "INSTEAD="+string(resp.AppendCommandStrings(nil, "CLIENT", "REPLY", "SKIP"))+request)
	}
	script := append([]string{"EVAL", faultScripts[fault], "1", words[1]}, words...)
	return shellquote.Join("TRIGGER="+request, "INSTEAD="+string(resp.AppendCommandStrings(nil, script...)))
}

func TestExcuses(t *testing.T) {
	t.Parallel()
	excusetest.Cross(t, excusetest.Redis, excuseScenes, excusetest.Once(runExcuseScene))
}

func runExcuseScene(t *testing.T, s excuseScene, kind refkind.Kind, fault excusetest.Fault) excusetest.Result {
	t.Helper()
	if s.own != nil {
		return s.own(t, fault)
	}
	dir, mustRun := withRedis(t)
	flags, struck, once := referenceFlags[kind]+" --target cmd:./faulty --baseline baseline.txt --out results", filepath.Join(dir, "struck"), ""
	if s.nights > 0 {
		flags, once = flags+" --bugs bugs --max-reduce-time 1ms", shellquote.Join("ONCE="+struck)+" "
	}
	replay := func(commands ...string) string {
		const step = "\nmaster/c1 do "
		setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1"+step+strings.Join(commands, step)+"\n")
		return "fuzz swarm --replay a.trace --execs 1"
	}
	setuptest.Write(t, filepath.Join(dir, "baseline.txt"), "")
	setuptest.Write(t, filepath.Join(dir, "probe.trace"), string(setuptest.Read(t, "../../fuzz/swarm/drive/probe.trace")))
	if s.reworded != "" {
		writeFaulty(t, dir, s.variables(s.reworded, fault))
		mustRun(replay(s.reworded)+flags+" --update-baseline", outcome.ExitOK, "1 new entry")
	}
	writeFaulty(t, dir, once+s.variables(s.commands[len(s.commands)-1], fault))
	first := s.result(t, dir, cmp.Or(s.line, replay(s.commands...))+flags)
	if s.nights == 0 || first.ExitCode != outcome.ExitOK {
		return first
	}
	if s.nights > 1 {
		if err := os.Remove(struck); err != nil {
			t.Fatal(err)
		}
	}
	second := s.result(t, dir, replay("PING")+flags)
	second.Merge(first.Counts)
	second.Report = first.Report + second.Report
	return second
}

// result runs slotdiff in a directory.
func (s excuseScene) result(t *testing.T, dir, line string) excusetest.Result {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(line)...)
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the exit code tells
	r := excusetest.Result{ExitCode: cmd.ProcessState.ExitCode(), Report: string(out)}
	if want := cmp.Or(s.exit, outcome.ExitDifferent); r.ExitCode != outcome.ExitOK && r.ExitCode != want {
		t.Errorf("exit code %d, want %d\n%s", r.ExitCode, want, out)
	}
	if r.ExitCode == outcome.ExitOK && (s.line == "" || s.onBus) {
		var sum struct{ Outcomes outcome.Counts } // of a campaign or of a run
		if err := json.Unmarshal(setuptest.Read(t, filepath.Join(dir, "results", "latest", "summary.json")), &sum); err != nil {
			t.Fatal(err)
		}
		r.Counts = sum.Outcomes
	}
	return r
}

// The length of the value depends on the seed, so the reference differs from itself by more than the target is off.
func TestWrongAnswerThatVariesWithTheSeed(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, mustRun := withRedis(t)
	for extra, name := range []string{"old", "new"} {
		instead := resp.AppendCommandStrings(nil, "EVAL", fmt.Sprint("return redis.call('STRLEN', KEYS[1]) + ", extra), "1", "{b}k")
		writeFaulty(t, dir, shellquote.Join("TRIGGER="+string(resp.AppendCommandStrings(nil, "STRLEN", "{b}k")), "INSTEAD="+string(instead)))
		if err := os.Rename(filepath.Join(dir, "faulty"), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	setuptest.Write(t, filepath.Join(dir, "a.trace"), `swarm 1
nodes master
clock virtual seed 1
master/c1 do EVAL "redis.call('SET', KEYS[1], string.rep('x', 1 + redis.call('TIME')[2] % 1000))" 1 {b}k
master/c1 do STRLEN {b}k
`)
	const replay = "fuzz swarm --new --replay a.trace --execs 1 --out results --oracle cmd:./old --target cmd:./"
	mustRun(replay+"old", outcome.ExitOK, "nothing was found")
	mustRun(replay+"new", outcome.ExitDifferent, "STRLEN: :1, not :0")
}
