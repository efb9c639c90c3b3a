//go:build slow

package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// injected has one-line faults, each of which the variable FAULT turns on. A fault follows the first line of its function.
var injected = []struct{ file, function, code string }{
	{"wire/bus/check.go", "func checkModule(", `if fault == "codec-panic" && len(body) < offModuleType { _ = body[offModuleType] }`},
	{"wire/bus/check.go", "func checkPublish(", `for fault == "codec-loop" && len(body) < publishHeaderLen {}`},
	{"wire/bus/fail.go", "func (f *Fail) decode(", `if fault == "parse-panic" && len(b) < failLen { _ = ID(b) }`},
	{"wire/bus/update.go", "func (u *Update) decode(", `if fault == "drops-valid" { return trailing(0, 0) }`},
	{"wire/bus/ping.go", "func (p *Ping) append(", `if fault == "drops-gossip" { short := *p; short.Gossip = nil; p = &short }`},
	{"wire/bus/ping.go", "func (p *Ping) append(", `if fault == "encode-panic" && len(p.Gossip) > 0 { _ = p.Gossip[len(p.Gossip)] }`},
	{"node/cluster/failure.go", "func (n *Node) handleFail(", `if fault == "core-panic" { _ = sender.flags }`},
	{"fuzz/bus/solo_finding.go", "func (ln *solo) episode(", `if fault == "own" { panic("in an episode") }`},
	{"fuzz/bus/solo.go", "func (ln *solo) begin(", `if fault == "stray" { go panic("in a goroutine"); select {} }`},
	{"harness/runner/execute/puppet.go", "func (c *call) sendPacket(", `if fault == "own" && op.Times > 1 { panic("in a case") }`},
	{"harness/runner/execute/puppet.go", "func (c *call) sendPacket(", `if fault == "stray" && op.Times > 1 { go panic("beside a case"); select {} }`},
	{"harness/runner/execute/puppet.go", "func (c *call) sendPacket(", `if fault == "stuck" && op.Times > 1 { interruptSelf(); select {} }`},
}

// overlayWithFaults returns the file for go build -overlay that adds the injected faults to the checkout.
func overlayWithFaults(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs(checkoutDir)
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]string{}
	for _, f := range injected {
		file := filepath.Join(root, f.file)
		if sources[file] == "" {
			sources[file] = string(setuptest.Read(t, file))
		}
		before, rest, found := strings.Cut(sources[file], f.function)
		if !found {
			t.Fatalf("%s has no %s", f.file, f.function)
		}
		sources[file] = before + f.function + strings.Replace(rest, "{\n", "{\n"+f.code+"\n", 1)
		pkg := filepath.Dir(file)
		sources[filepath.Join(pkg, "injected.go")] = "package " + filepath.Base(pkg) + "\nimport \"os\"\nvar fault = os.Getenv(\"FAULT\")\n" +
			"func interruptSelf() { p, _ := os.FindProcess(os.Getpid()); p.Signal(os.Interrupt) }\n"
	}
	return writeOverlay(t, sources)
}

// writeOverlay returns a file for go build -overlay that gives files, by their absolute paths, new texts.
func writeOverlay(t *testing.T, sources map[string]string) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	for file, text := range sources {
		replace[file] = setuptest.Write(t, filepath.Join(dir, strings.ReplaceAll(file, "/", "_")), text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.Write(t, filepath.Join(dir, "overlay.json"), overlay)
}

// flagsFor returns GOFLAGS, as an entry of the environment, for a build with an overlay. Nearly all packages of slotdiff are then compiled
// again, which takes half the time without inlining. .ci/recipes has the same flags, so they share what their changes leave alone.
func flagsFor(t *testing.T, overlay string) string {
	t.Helper()
	flags, err := exec.CommandContext(t.Context(), "go", "env", "GOFLAGS").Output()
	if err != nil {
		t.Fatal(err)
	}
	return "GOFLAGS=" + strings.TrimSpace(string(flags)) + " '-gcflags=github.com/slotdiff/slotdiff/...=-l -dwarf=false' -overlay=" + overlay
}

// buildWithFaults builds slotdiff, and with it the bundled node, with the injected faults.
func buildWithFaults(t *testing.T) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "slotdiff")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".")
	build.Env = append(os.Environ(), flagsFor(t, overlayWithFaults(t)))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// faultyBuild runs the commands of a build with one fault, in a directory of its own.
type faultyBuild struct {
	*testing.T
	program, fault, dir string
}

// exits runs a line of the shell, in which slotdiff is that build, and demands an exit code and parts of the output.
func (f faultyBuild) exits(code int, line string, parts ...string) {
	f.Helper()
	cmd := exec.CommandContext(f.Context(), "sh", "-c", line)
	cmd.Dir = f.dir
	cmd.Env = append(os.Environ(), "NO_COLOR=1", "FAULT="+f.fault, "TMPDIR="+f.dir, "PATH="+filepath.Dir(f.program)+":"+os.Getenv("PATH"))
	out, _ := cmd.CombinedOutput() // the exit code is checked
	if got := cmd.ProcessState.ExitCode(); got != code {
		f.Fatalf("%s: exit code %d, want %d\n%s", line, got, code, out)
	}
	for _, part := range parts {
		if !strings.Contains(string(out), part) {
			f.Errorf("%s: the output lacks %q\n%s", line, part, out)
		}
	}
}

// failure returns the line of log.jsonl whose case has a part in its name.
func (f faultyBuild) failure(part string) (found evidence.Line) {
	f.Helper()
	log := string(setuptest.Read(f, filepath.Join(f.dir, "out/latest/log.jsonl")))
	for line := range strings.Lines(log) {
		if setuptest.Decode(f, []byte(line), &found); strings.Contains(found.Case, part) {
			return found
		}
	}
	f.Fatalf("no finding has %q in its name:\n%s", part, log)
	return found
}

// writeCases writes first.case, which expects an answer to PING, and flood.case, which reaches the faults in sendPacket.
func (f faultyBuild) writeCases(pong string) {
	f.Helper()
	setuptest.Write(f, filepath.Join(f.dir, "flood.case"),
		"node a\n----\nok\n\npuppet p\n----\nok\n\np dial a\n----\nok\n\np send PING times=2\n----\nok\n")
	setuptest.Write(f, filepath.Join(f.dir, "first.case"), "node a\n----\nok\n\na PING\n----\n"+pong+"\n")
}

func TestFaultsInThisProcess(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	program := buildWithFaults(t)
	t.Run("in the checkout", replayTestsTheCodecOfTheCheckout) // it finds the packages with the faults compiled
	const campaign = "slotdiff fuzz garbage -v --generated-only --seed 5 --execs 1 --parallel 2 --max-reduce-time 1s --out out"
	run := func(fault string, test func(f faultyBuild)) {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			test(faultyBuild{t, program, fault, t.TempDir()})
		})
	}
	// Each campaign finishes its episode, and its finding fails again only while the fault is there.
	for fault, want := range map[string]struct{ name, function, packet string }{
		"codec-panic":  {"panic", "wire/bus.checkModule(", "(MODULE of "},
		"codec-loop":   {"endless-loop", "wire/bus.checkPublish(", "(PUBLISH"},
		"parse-panic":  {"panic", "wire/bus.(*Fail).decode(", "(FAIL of "},                    // the node never decodes such a packet
		"drops-valid":  {"does-not-parse", "does not parse: body at offset 0", "(UPDATE of "}, // the model would hold such packets back
		"drops-gossip": {"change-a-packet", "Parse and Append change a packet", "(PING of "},
		"encode-panic": {"panic", "wire/bus.(*Ping).append(", "(PING of "},
		"core-panic":   {"panic", "node/cluster.(*Node).handleFail(", "(FAIL of "},
	} {
		run(fault, func(f faultyBuild) {
			f.exits(1, campaign, want.function, "  after   "+want.packet, " 1 episodes")
			replay := f.failure(want.name).ReplayCmd
			f.exits(1, replay, "the finding reproduces", "result: failed")
			f.fault = ""
			f.exits(0, replay, "result: passed")
		})
	}
	t.Run("without a run directory", func(t *testing.T) {
		t.Parallel()
		f := faultyBuild{t, program, "codec-panic", t.TempDir()}
		f.exits(1, "slotdiff fuzz corpus export vectors", "wire/bus.checkModule(", "replay: slotdiff replay ")
		f.exits(1, "slotdiff replay slotdiff-fault-*.case --oracle recorded", "in bus.checkModule")
	})
	run("own", func(f faultyBuild) {
		f.exits(3, campaign, "panic: in an episode", "(*solo).episode(", ownbug.Notice, "report: ")
		f.writeCases("+PONG")
		f.exits(3, "slotdiff run first.case flood.case --oracle recorded --parallel 1 --out out", "panic: in a case", ownbug.Notice, "report: ")
		f.exits(exit.BisectAbort, "slotdiff replay --bisect flood.case --oracle recorded", ownbug.Notice)
	})
	run("stray", func(f faultyBuild) {
		f.exits(3, campaign, "panic: in a goroutine", ownbug.Notice)
		f.fault = ""
		f.exits(0, "test -e out/latest/log.jsonl")
	})
	for fault, message := range map[string]string{"stray": "panic: beside a case", "stuck": "did not finish in time"} {
		t.Run("a run keeps its results if it is "+fault, func(t *testing.T) {
			t.Parallel()
			f := faultyBuild{t, program, fault, t.TempDir()}
			f.writeCases("+PANG")
			const both = "slotdiff run first.case flood.case --oracle recorded --parallel 1 --retries 0 "
			f.exits(3, both+"--out parts/first", message, "--rest-of")
			f.exits(0, "test -e parts/first/latest/report.html && ! ls -d parts/first/.partial-*")
			f.fault = ""
			f.exits(0, both+"--rest-of parts/first/latest --out parts/rest", ": 1 same, in ")
			f.exits(1, "slotdiff merge parts --out out", "2 cases: 1 same, 1 changed")
			f.exits(1, f.failure("first").ReplayCmd, "+PANG")
		})
	}
}

// replayTestsTheCodecOfTheCheckout runs an installed slotdiff. That has a codec of its own, which is not the one to test in a checkout.
func replayTestsTheCodecOfTheCheckout(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	root, err := filepath.Abs(checkoutDir)
	if err != nil {
		t.Fatal(err)
	}
	cache, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	installed := filepath.Join(dir, "slotdiff")
	setuptest.WriteProgram(t, installed, setuptest.Read(t, self))
	// The programs of this checkout go into a cache of their own, so that no other test gets them.
	checkout := &workspace{dir: root, env: append(os.Environ(), "XDG_CACHE_HOME="+t.TempDir(), "GOCACHE="+strings.TrimSpace(string(cache)),
		flagsFor(t, overlayWithFaults(t)))}
	const key = "Check accepts a packet that does not parse"
	file := setuptest.Write(t, filepath.Join(dir, "finding", "repro.case"), "compare: none\n\nnode a\n----\nok\n\npuppet p\n----\nok\n\n"+
		"p dial a\n----\nok\n\np send UPDATE\nabout $p.id configEpoch=1 slots=0\n----\nok\n")
	setuptest.Write(t, filepath.Join(dir, "finding", "finding.json"),
		`{"kind": "invariant", "cause": "invariant `+key+`", "title": "code that slotdiff shares with the bundled node: `+key+`"}`)
	for fault, want := range map[string]int{"drops-valid": 1, "": 0} {
		code, out := checkout.run(t, "sh", "FAULT="+fault+" "+shellquote.Join(installed, "replay", file, "--oracle", "recorded", "--out", filepath.Join(dir, "out")))
		if code != want {
			t.Errorf("with the fault %q: exit code %d, want %d\n%s", fault, code, want, out)
		}
	}
}
