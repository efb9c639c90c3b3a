//go:build linux && slow

package main

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// These are a case, a trace and a schedule.
const (
	echoes        = "node a\n----\nok\n\na ECHO x\n----\n\"x\"\n"
	readsEncoding = "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do HSET {b}h f v\nmaster/c do OBJECT ENCODING {b}h\n"
	movesASlot    = "cluster engine=virtual seed=1 nodes=3 masters=3 timeout=1000\n+10 move lo=5 hi=5 to=n1\n"
)

// changesEncoding begins a line of the shell that starts Redis with another answer to OBJECT ENCODING.
const changesEncoding = `set -- "$@" --hash-max-listpack-entries 0; `

// printed is a replay command, and the directory in which its reader runs it.
type printed struct{ source, dir, command string }

// replayLine captures a replay command in the terminal or on a page.
var replayLine = regexp.MustCompile(`(?m)^(?:.*\breplay(?: the first)?:? +)?(slotdiff replay .*)$`)

// ofCollection matches the command for a bug of --bugs in a summary.
var ofCollection = regexp.MustCompile(`slotdiff replay [^ "]*\bbugs/[^"]*`)

// printedCommands returns the first replay command of each source, if it is not that of another: the output of a command, and the kinds of
// file below its directory. sources lists all that have one.
func printedCommands(t *testing.T, dir, output string) (all []printed, sources string) {
	t.Helper()
	found := map[string]bool{}
	add := func(source, dir, command string) {
		if !found[source] && !slices.ContainsFunc(all, func(p printed) bool { return p.dir == dir && p.command == command }) {
			all = append(all, printed{source, dir, command})
		}
		found[source] = true
	}
	for _, m := range replayLine.FindAllStringSubmatch(output, -1) {
		add("terminal", dir, m[1])
	}
	err := filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		switch filepath.Base(file) {
		case "log.jsonl":
			for text := range strings.Lines(string(setuptest.Read(t, file))) {
				var line evidence.Line
				setuptest.Decode(t, []byte(text), &line)
				add("log", dir, line.ReplayCmd)
			}
		case "README.md":
			for _, m := range replayLine.FindAllStringSubmatch(string(setuptest.Read(t, file)), -1) {
				source := "page"
				if tracker.IsFolder(filepath.Dir(file)) {
					source = "bug"
				}
				add(source, filepath.Dir(file), m[1])
			}
		case "summary.json":
			if run, _ := filepath.Rel(dir, filepath.Dir(file)); strings.HasSuffix(run, "-run") {
				add("run", dir, "slotdiff replay "+run)
			}
			for _, command := range ofCollection.FindAllString(string(setuptest.Read(t, file)), -1) {
				add("collection", dir, command)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all, strings.Join(slices.Sorted(maps.Keys(found)), " ")
}

// builds has the lines of the shell that start a server with a fault, and without it.
type builds struct{ faulty, mended string }

// write writes ./my-server, which is the build that $BUILD names. Any other build does not start.
func (b builds) write(t *testing.T, dir string) {
	t.Helper()
	script := "#!/bin/sh\ncase $BUILD in\nfaulty) " + b.faulty + ` "$@";;` + "\nmended) " + b.mended + ` "$@";;` + "\n*) exit 1;;\nesac\n"
	setuptest.WriteProgram(t, filepath.Join(dir, "my-server"), script)
}

// Every printed replay command exits with 1 on the faulty target, with 0 on the mended one, and with 3 if the target does not start.
func TestReplayCommandsTellTheTruth(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	bin := t.TempDir()
	writeFaulty(t, bin, "FAULT=assert")
	flawedNode := "exec " + setuptest.Build(t, bin, "../../tests/mock") + " flawed "
	node, redis, asserts := flawedNode+"''", "exec "+shellquote.Join(oracletest.Binary(t).Argv...), "exec "+filepath.Join(bin, "faulty")
	var (
		wrongAnswer   = builds{flawedNode + `'"Regressed":true'`, node}
		crash         = builds{flawedNode + `'"Crashes":"ZADD"'`, node}
		inPacket      = builds{flawedNode + `'"Crashes":"packet UPDATE"'`, node}
		inMutant      = builds{flawedNode + `'"Crashes":"SET"'`, node}
		changedAnswer = builds{changesEncoding + redis, redis}
		inTrace       = builds{"export TRIGGER=ENCODING; " + asserts, redis}
		inSchedule    = builds{"export TRIGGER=IMPORTING; " + asserts, redis}
	)
	inputs := map[string]string{
		"a.case":     echoes,
		"b.case":     echoes,
		"a.trace":    readsEncoding,
		"a.schedule": movesASlot,
	}
	const (
		commands = "fuzz commands --batch 20 --execs 1 --seed 7 --fail-fast --oracle cmd:./last-release "
		briefly  = " --seed 1 --fail-fast --max-time 2m --max-reduce-time 1s --oracle cmd:./last-release"
		swarm    = "fuzz swarm --replay a.trace --execs 1 "
		cluster  = "fuzz cluster --replay a.schedule --execs 1 "
	)
	for name, kind := range map[string]struct {
		builds
		find string
		// With once, the fault strikes a single time while it is sought, so that no rerun confirms the finding.
		once    bool
		exit    int
		sources string
	}{
		"two failed cases":     {wrongAnswer, "run a.case b.case --oracle recorded --retries 0", false, 1, "log run terminal"},
		"failed trace":         {inTrace, "run a.trace --oracle recorded", false, 1, "log page run terminal"},
		"failed schedule":      {inSchedule, "run a.schedule --oracle cmd:./last-release", false, 1, "log page run terminal"},
		"failed case":          {wrongAnswer, "run a.case --oracle recorded --retries 0", false, 1, "log run terminal"},
		"wrong answer":         {wrongAnswer, commands + "--only ECHO --bugs bugs", false, 1, "bug collection log page terminal"},
		"crash in a case":      {crash, commands + "--only ZADD", false, 1, "log page terminal"},
		"unconfirmed case":     {wrongAnswer, commands + "--only ECHO", true, 2, "log page terminal"},
		"packet":               {inPacket, "fuzz bus --parallel 2 --bugs bugs" + briefly, false, 1, "bug collection log page terminal"},
		"mutated case":         {inMutant, "fuzz cases --batch 6" + briefly, false, 1, "log page terminal"},
		"trace":                {inTrace, swarm + "--oracle none --bugs bugs", false, 1, "bug collection log page terminal"},
		"changed answer":       {changedAnswer, swarm + "--new --oracle cmd:./last-release", false, 1, "log terminal"},
		"unconfirmed trace":    {inTrace, swarm + "--new --oracle cmd:./last-release", true, 0, "log page terminal"},
		"schedule":             {inSchedule, cluster + "--oracle none --bugs bugs", false, 1, "bug collection log page terminal"},
		"unconfirmed schedule": {inSchedule, cluster + "--oracle none --without pubsub", true, 1, "log page terminal"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "failed case" { // the others are variants of this one
				longtest.Rotate(t)
			}
			t.Parallel()
			w := plainWorkspace(t, "BUILD=faulty")
			if kind.once {
				w.env = append(w.env, "ONCE="+filepath.Join(w.dir, "struck"))
			}
			kind.write(t, w.dir)
			w.write(t, "last-release", "#!/bin/sh\n"+kind.mended+` "$@"`)
			for file, text := range inputs {
				w.write(t, file, text)
			}
			code, out := w.run(t, "sh", "slotdiff "+kind.find+" --target cmd:./my-server")
			all, sources := printedCommands(t, w.dir, out)
			if code != kind.exit || sources != kind.sources {
				t.Errorf("exit code %d and commands from %q, want %d and %q\n%s", code, sources, kind.exit, kind.sources, out)
			}
			kind.replay(t, all)
			kind.replay(t, moveResults(t, w.dir, all))
		})
	}
}

// moveResults moves the folders of a run, a campaign and its bugs, as a download does. It returns the commands that name a file in them.
func moveResults(t *testing.T, dir string, all []printed) []printed {
	t.Helper()
	if err := os.Mkdir(filepath.Join(dir, "download"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"artifacts", "bugs"} {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(dir, "download", "job-"+name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	return slices.DeleteFunc(all, func(p printed) bool { return p.dir != dir || p.source == "run" })
}

// replay runs each command on the faulty build, on the mended one, and on one that does not start.
func (b builds) replay(t *testing.T, all []printed) {
	t.Helper()
	for _, p := range all {
		b.write(t, p.dir)
		for build, want := range map[string]int{"faulty": 1, "mended": 0, "broken": 3} {
			reader := &workspace{dir: p.dir, env: append(os.Environ(), "BUILD="+build)}
			command := p.command
			if build == "mended" {
				command = shortened(command)
			}
			if code, out := reader.run(t, "sh", command); code != want {
				t.Errorf("%s: %s\non the %s target: exit code %d, want %d\n%s", p.source, command, build, code, want, out)
			}
		}
	}
}

// The input of a finding may also show a difference that the campaign's baseline accepts. The mended target still has that one.
func TestReplayCommandsRepeatTheBaseline(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	w := plainWorkspace(t, "BUILD=faulty")
	writeFaulty(t, w.dir, "FAULT=assert TRIGGER=IMPORTING")
	redis := "exec " + shellquote.Join(oracletest.Binary(t).Argv...)
	target := builds{changesEncoding + "exec " + filepath.Join(w.dir, "faulty"), changesEncoding + redis}
	target.write(t, w.dir)
	w.write(t, "last-release", "#!/bin/sh\n"+redis+` "$@"`)
	w.write(t, "a.trace", readsEncoding+"master/c do GET {b}IMPORTING\n")
	const find = "slotdiff fuzz swarm --replay a.trace --execs 1 --new --oracle cmd:./last-release --target cmd:./my-server --baseline accepted.txt"
	if code, out := w.run(t, "sh", "BUILD=mended "+find+" --update-baseline --out first"); code != 0 {
		t.Fatalf("exit code %d while the baseline is written\n%s", code, out)
	}
	proposed := setuptest.Read(t, filepath.Join(w.dir, "accepted.txt"))
	w.write(t, "accepted.txt", regexp.MustCompile(`(?m)^new\b`).ReplaceAllString(string(proposed), "ok"))
	if code, out := w.run(t, "sh", "rm -r first; BUILD=mended "+find+" --out second && rm -r second"); code != 0 {
		t.Fatalf("exit code %d, want the baseline to accept the changed answer\n%s\n%s", code, out, proposed)
	}
	code, out := w.run(t, "sh", find+" --bugs bugs")
	all, sources := printedCommands(t, w.dir, out)
	if want := "bug collection log page terminal"; code != 1 || sources != want {
		t.Fatalf("exit code %d and commands from %q, want 1 and %q\n%s", code, sources, want, out)
	}
	// The campaign's folder supplies the recorded flags. It comes first, because the command of a page leaves another campaign inside it.
	target.replay(t, slices.Insert(all, 0, printed{"folder", w.dir, "slotdiff replay " + campaignIn(t, w.dir)}))
}

// campaignIn returns the directory of the latest campaign, which keeps its name when a replay moves the link.
func campaignIn(t *testing.T, dir string) string {
	t.Helper()
	campaign, err := filepath.EvalSymlinks(filepath.Join(dir, "artifacts/fuzz/latest"))
	if err != nil {
		t.Fatal(err)
	}
	return campaign
}

// shortened returns a command that runs a trace or a schedule once, unless the long tests are enabled. To rule a bug out takes 32 runs or more.
func shortened(command string) string {
	switch {
	case longtest.Enabled() || strings.Contains(command, ".case"):
		return command
	case strings.HasPrefix(command, "slotdiff fuzz"):
		return command + " --execs 1"
	}
	return command + " --times 1"
}

// The pages of earlier releases name no reference. One that has the bug too excuses it only with --new.
func TestReplayFailsIfTheReferenceHasTheBugToo(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "FAULT=assert TRIGGER=IMPORTING")
	setuptest.Write(t, filepath.Join(dir, "repro.schedule"), "# crash: assertion pubsub.c de != NULL\n# reproduced 3 of 3\n"+movesASlot)
	setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do GET {b}IMPORTING\n")
	run("reduce a.trace -o repro.trace --target cmd:./faulty --oracle cmd:./faulty", 0, "pubsub.c")
	const servers = " --times 1 --target cmd:./faulty --oracle cmd:./faulty"
	const failed = "result: failed: the target has a bug that the reference has too (exit code 1)"
	run("replay repro.schedule"+servers, 1, failed)
	run("replay repro.trace"+servers, 1, failed)
	run("replay repro.trace --new"+servers, 0, "inherited")
	run("replay repro.trace --bisect"+servers, 1, "the finding reproduces")

	// Another failure of both builds passes a campaign, but ends the trace before it can show the finding.
	writeFaulty(t, dir, "FAULT=hang TRIGGER=IMPORTING")
	run("replay repro.trace --new"+servers, 2, "the replay cannot tell")
}

// A bug that has reproduced fails the report, even if none of the report's own runs shows it.
func TestReplayReportsABugThatStrikesOnce(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "FAULT=assert TRIGGER=IMPORTING")
	setuptest.Write(t, filepath.Join(dir, "repro.schedule"), "# crash: assertion pubsub.c de != NULL\n# reproduced 3 of 3\n"+movesASlot)
	run("replay repro.schedule --times 1 --target cmd:./faulty --oracle none", 1, "result: failed (exit code 1)", "ONCE="+filepath.Join(dir, "struck"))
	if page := setuptest.Read(t, filepath.Join(dir, "artifacts/fuzz/latest/summary.md")); !strings.Contains(string(page), "de != NULL") {
		t.Errorf("the report does not name the bug:\n%s", page)
	}
}

// A campaign with --fail-fast may save a finding before the reference has run its case. The steps then have no answers.
func TestReplayCommandsOfAFindingWithoutAnswers(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	oracletest.Release(t, "redis", "8.6.3")
	flawedNode := "exec " + setuptest.Build(t, t.TempDir(), "../../tests/mock") + " flawed "
	target := builds{flawedNode + `'"Regressed":true'`, flawedNode + "''"}
	w := plainWorkspace(t, "BUILD=faulty")
	target.write(t, w.dir)
	w.write(t, "last-release", "#!/bin/sh\nexec "+shellquote.Join(oracletest.Binary(t).Argv...)+` "$@"`)
	const command = "slotdiff replay old/findings/echo/repro.case --seed 1 --oracle cmd:./last-release --target cmd:./my-server"
	setuptest.Write(t, filepath.Join(w.dir, "renamed", "finding.json"),
		`{"kind": "divergence", "cause": "divergence unconfirmed in the words of the engine", "path": "old/findings/echo/repro.case"}`)
	setuptest.Write(t, filepath.Join(w.dir, "renamed", "repro.case"), "# Not confirmed: ECHO\n\nnode a\n----\nok\n\na SET k v\n----\n\na ECHO x\n----\n")
	target.replay(t, []printed{{"log", w.dir, command}})
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{command, 1, "the finding reproduces"},
		{command + " --bisect", 1, "the finding reproduces"},
		{"BUILD=mended " + command + " --bisect", 0, "the finding does not reproduce"},
		{command + " --oracle recorded", 2, "the replay cannot tell"},
		{command + " --oracle recorded --bisect", 125, "lacks the reference's answers"},
	} {
		if code, out := w.run(t, "sh", c.line); code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q\n%s", c.line, code, c.code, c.want, out)
		}
	}
}

// The command that reduce prints has the flags that it was given.
func TestReplayCommandOfAReducedCase(t *testing.T) {
	t.Parallel()
	flawedNode := "exec " + setuptest.Build(t, t.TempDir(), "../../tests/mock") + " flawed "
	target := builds{flawedNode + `'"Regressed":true'`, flawedNode + "''"}
	w := plainWorkspace(t, "BUILD=faulty")
	target.write(t, w.dir)
	w.write(t, "last-release", "#!/bin/sh\n"+target.mended+` "$@"`)
	w.write(t, "a.case", echoes)
	code, out := w.run(t, "sh", "slotdiff reduce a.case --new --slowdown 2 --oracle cmd:./last-release --target cmd:./my-server")
	all, sources := printedCommands(t, w.dir, out)
	if code != 0 || sources != "terminal" {
		t.Fatalf("exit code %d and commands from %q, want 0 and the terminal\n%s", code, sources, out)
	}
	target.replay(t, all)
}
