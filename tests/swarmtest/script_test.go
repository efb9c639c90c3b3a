//go:build slow

package swarmtest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/show"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// A script exits with 1 on Redis, and with 0 without the step that has the bug. The rows mostly wait, so several run at once.
func TestScriptsShowTheirBugs(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	const (
		unpropagated = "master/c do EVAL \"redis.set_repl(0) redis.call('SET', KEYS[1], 'w')\" 1 {b}k\n"
		data         = "master/c do SET {b}k \"\\xff\\\"\"\nmaster/c do XADD {b}s 1 f @bytes:100\nmaster/c do HSET {b}h f @ms:1\n"
	)
	rows := []struct {
		check          record.Check
		sound, failing string
	}{
		{record.Crash, "nodes master\nmaster load 10\nmaster/c tear 50 ECHO @client:c\nmaster kill\nmaster restart\n", "master/d do DEBUG SEGFAULT\n"},
		{record.Replicas, "nodes master replica\n" + data + "replica pause\nmaster/c call INCR {b}n\nmaster/c eval 1\n", unpropagated},
		{record.Restarts, "nodes master\nstart appendonly yes\nreset\n" + data + "check reload\ncheck restart\n", unpropagated},
		{record.Replies, "nodes master\nmaster/c queue BLPOP {b}l 0\nmaster/c do PING\nmaster/s do SUBSCRIBE a b\n", "master/d do CLIENT REPLY SKIP\n"},
		{
			record.Replies, "nodes master\nmaster/c inline ECHO \"a \\xff\"\nmaster/g garble count\nmaster/c await 100 PONG PING\n",
			"master/d inline CLIENT REPLY SKIP\n",
		},
		{
			record.Replies, "nodes master\nmaster/c do INFO replication\nmaster/r mute\nmaster/r do PSYNC @info:master_replid @info:master_repl_offset+1\n" +
				"master/r unmute\nmaster/r do REPLCONF ACK 0\n", "master/d do CLIENT REPLY SKIP\n",
		},
		{record.LostWrites, "nodes master\nmaster/c do INCR {b}acknowledged\n", "master/c do FLUSHALL\n"},
		{
			record.Placement, "nodes master other\n" + data + "check handover\n",
			"other/c do CLUSTER SETSLOT 7365 IMPORTING @id:master\nother/c do ASKING\nother/c do SET {c}k v\n",
		},
	}
	s, server, dir := vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0], oracletest.Binary(t).Argv, t.TempDir()
	s.Prepare(t.Context())
	parallel.Repeat(t.Context(), 2*len(rows), len(rows), func(i int) bool {
		row, want := rows[i/2], i%2
		cmd := exec.CommandContext(t.Context(), "python3", append([]string{"-"}, server...)...)
		cmd.Env = append(os.Environ(), "TMPDIR="+dir)
		cmd.Stdin = bytes.NewReader(show.Script(parse(t, row.sound+strings.Repeat(row.failing, want)), &record.Violation{Check: row.check}, s, 1))
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want || bytes.Contains(out, []byte("BUG: ")) != (want == 1) {
			t.Errorf("%s: want exit code %d, got %v\n%s", row.check, want, cmd.ProcessState, out)
		}
		return true
	})
}

// The script's server gets the file that slotdiff gives it, here without a directive that it refuses.
func TestScriptWritesTheDriversConfiguration(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	dir := t.TempDir()
	program, kept := filepath.Join(dir, "server"), filepath.Join(dir, "last.conf")
	setuptest.WriteProgram(t, program, "#!/bin/sh\ngrep -q '^enable-protected-configs' \"$1\" && exit 1\ncp \"$1\" "+kept+"\nexec "+
		shellquote.Join(oracletest.Binary(t).Argv...)+` "$@"`)
	opened, err := gate.OpenSides(t.Context(), gate.Servers{Oracle: "recorded", Target: "cmd:" + program + " {conf}"})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	s := vocabulary.ForSwarm(t.Context(), opened.Target)[0]
	s.Prepare(t.Context())
	steps := parse(t, "nodes master\nstart appendonly yes\nmaster/c do PING\n")
	own := oracletest.Start(t, opened.Target, oracle.NodeSpec{Directives: s.StartDirectives(&steps.Setup)}).Conf()
	cmd := exec.CommandContext(t.Context(), "python3", "-", program)
	cmd.Env, cmd.Stdin = append(os.Environ(), "TMPDIR="+dir), bytes.NewReader(show.Script(steps, &record.Violation{Check: record.Crash}, s, 1))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	place := regexp.MustCompile(`(?m)^(port|dir) .*`)
	if got, want := place.ReplaceAllString(string(setuptest.Read(t, kept)), "$1"), place.ReplaceAllString(own, "$1"); got != want {
		t.Errorf("the script writes\n%s\nand slotdiff\n%s", got, want)
	}
}

func TestPageAndScriptOfAServerWithFlags(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	const flags = " --bind 127.0.0.1 --port {port} --cluster-enabled yes --enable-debug-command yes"
	program := filepath.Join(t.TempDir(), "server")
	setuptest.WriteProgram(t, program, "#!/bin/sh\nexec "+shellquote.Join(oracletest.Binary(t).Argv...)+` "$@"`)
	opened, err := gate.OpenSides(t.Context(), gate.Servers{Oracle: "recorded", Target: "cmd:" + program + flags})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	s, v := vocabulary.ForSwarm(t.Context(), opened.Target)[0], &record.Violation{Check: record.Crash}
	steps := parse(t, "nodes master\nmaster/c do DEBUG SEGFAULT\n")
	bug := tracker.Bug{Kind: tracker.Trace, Page: show.Page(&drive.Result{Trace: steps}, v, s)}
	if page := string(bug.Files()[0].Data); !strings.Contains(page, "--target 'cmd:./my-server"+flags+"'") {
		t.Errorf("the page lacks the flags:\n%s", page)
	}
	cmd := exec.CommandContext(t.Context(), "python3", "-", program)
	cmd.Env, cmd.Stdin = append(os.Environ(), "TMPDIR="+t.TempDir()), bytes.NewReader(show.Script(steps, v, s, 1))
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("BUG: master has ended")) {
		t.Errorf("%v\n%s", cmd.ProcessState, out)
	}
}

// The server says that its cluster is up long before it serves keys, and only then can APPEND crash it.
func TestScriptWaitsForAnElection(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	mock := setuptest.Build(t, t.TempDir(), "../mock")
	spec := faulty.Server{Dir: t.TempDir(), Elects: 1500, Fixed: true, OwnBus: true, Crashes: "APPEND"}.Spec(mock)
	opened, err := gate.OpenSides(t.Context(), gate.Servers{Oracle: "recorded", Target: spec})
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()
	server, err := shellquote.Split(strings.TrimPrefix(spec, "cmd:"))
	if err != nil {
		t.Fatal(err)
	}
	steps := parse(t, "nodes master\nmaster/c do APPEND {b}k v\n")
	for _, late := range []bool{false, true} { // the probe may have missed a short election
		s := &drive.Server{Driver: opened.Target}
		s.ServesLate = late
		cmd := exec.CommandContext(t.Context(), "python3", append([]string{"-"}, server...)...)
		cmd.Env, cmd.Stdin = append(os.Environ(), "TMPDIR="+t.TempDir()), bytes.NewReader(show.Script(steps, &record.Violation{Check: record.Crash}, s, 1))
		if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("BUG: master has ended")) {
			t.Errorf("late=%v: %v\n%s", late, cmd.ProcessState, out)
		}
	}
}
