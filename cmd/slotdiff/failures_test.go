package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/running/fuzzphase"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// marker is in the report of every crash of a flawed server.
var marker = strings.Fields(faulty.Panic)[0]

// inProbe is a line of a script that crashes on the nodes.conf of the feature probe.
const inProbe = "! grep -qs 5107d1ff nodes.conf || crash"

// failing returns the spec of a flawed server between two lines of a script.
func failing(t *testing.T, spec, before, after string) string {
	t.Helper()
	server := strings.TrimSuffix(strings.TrimPrefix(spec, "cmd:"), "{conf}") + `"$1"`
	if after == "" {
		server = "exec " + server
	}
	path := filepath.Join(t.TempDir(), "server")
	crash := fmt.Sprintf(`crash() { printf 'panic: %s\n\ngoroutine 1 [running]:\nmain.f()\n\t/f.go:1 +0x1\n'; exit 2; }`, faulty.Panic)
	setuptest.WriteProgram(t, path, strings.Join([]string{"#!/bin/sh", crash, before, server, after, ""}, "\n"))
	return "cmd:" + path
}

// publicWorkspace is that of a CI job, with a case that sends STRLEN.
func publicWorkspace(t *testing.T) *workspace {
	w := plainWorkspace(t, evidence.ShippedVariable+"=omit", "GITHUB_RUN_ID=1", "GITHUB_STEP_SUMMARY=step.md")
	w.write(t, "one.case", "node a\n----\nok\n\na STRLEN k\n----\n-CLUSTERDOWN Hash slot not served\n")
	return w
}

// Wherever a server fails, every command has it judged: it is red on the target alone, and passes without a word of it on both builds.
func TestNoFailureGoesUnjudged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	spec := buildMock(t)
	sound := spec(faulty.Server{})
	var rows errgroup.Group
	rows.SetLimit(2) // each starts dozens of servers at once
	run := func(name string, row func(*testing.T)) { rows.Go(func() error { t.Run(name, row); return nil }) }
	const campaign = " --execs 1 --fail-fast --max-reduce-time 1ms"
	// Each command sends its trigger in an episode, and in no probe. The other places share their code, so most are left to the long tests.
	for _, c := range []struct{ name, args, trigger, inCI string }{
		{"run", "run one.case", "STRLEN", "all"},
		{"swarm", "fuzz swarm --parallel 1 --without replication,meet" + campaign, "DBSIZE", "all"},
		{"commands", "fuzz commands --batch 200" + campaign + " --execs 6", "OBJECT FREQ", "episode"},
		{"cases", "fuzz cases --batch 3 --format json" + campaign, "CLUSTER ADDSLOTSRANGE", "episode"},
		{"sweep", "fuzz sweep --parallel 8 --without replication,meet" + campaign, "GET", "probe"},
		{"bus", "fuzz bus --parallel 4 --generated-only" + campaign, "packet UPDATE", "episode"},
		{"garbage", "fuzz garbage --generated-only" + campaign, "packet UPDATE", "episode"},
		{"cluster", "fuzz cluster --replicas 0 --faults none" + campaign, "SET", "episode"},
	} {
		for place, build := range map[string]func() string{
			"probe":   func() string { return failing(t, sound, inProbe, "") },
			"episode": func() string { return spec(faulty.Server{Crashes: c.trigger}) },
			"rerun": func() string {
				return spec(faulty.Server{Crashes: c.trigger, FirstCrash: filepath.Join(t.TempDir(), "crashed")})
			},
			"exit": func() string {
				return failing(t, sound, "", "test $? = 0 || exit; echo '==7==Processing thread 7.'; crash")
			},
		} {
			for who, want := range map[string]int{"target": outcome.ExitDifferent, "both": outcome.ExitOK} {
				run(c.name+"/"+place+"/"+who, func(t *testing.T) {
					if c.inCI != "all" && c.inCI != place {
						longtest.Skip(t)
					}
					longtest.Rotate(t)
					w, reference := publicWorkspace(t), sound
					if who == "both" {
						reference = build()
					}
					code, out := w.tool(t, append(strings.Fields(c.args), "--new", "--oracle", reference, "--target", build(), "--out", "shard")...)
					_, merge := w.tool(t, "merge", "shard", "--format", "github", "--out", "merged", "--junit", "junit.xml")
					files := setuptest.FilesWith(t, w.dir, marker)
					published, counted := files != nil || strings.Contains(out+merge, marker), strings.Contains(out, "inherited")
					if code != want || published != (who == "target") || counted != (who == "both") {
						t.Errorf("exit code %d; the marker is in %s\n%s\n%s", code, files, out, merge)
					}
				})
			}
		}
	}
	_ = rows.Wait() // they report to t
}

func TestTurnsPublishNoShippedCrash(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	w, server := publicWorkspace(t), buildMock(t)(faulty.Server{Crashes: "SET"})
	code, out := w.tool(t, "fuzz", "--fuzzers=commands,cases", "--parallel=1", "--max-time=10s", "--new", "--oracle", server, "--target", server)
	files := setuptest.FilesWith(t, w.dir, marker)
	if code == outcome.ExitDifferent || files != nil || strings.Contains(out, marker) || !strings.Contains(out, "withheld") {
		t.Errorf("exit code %d; the marker is in %s\n%s", code, files, out)
	}
}

// The report comes up only on the swarm's own nodes, behind an old one.
func TestOldReportHidesNoNewOneFromTheSwarm(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const report = `case $1 in */master*) echo '%[1]s.c:7:3: runtime error: signed integer overflow' >&2;; esac;`
	sound, w := buildMock(t)(faulty.Server{}), plainWorkspace(t)
	old, next := failing(t, sound, fmt.Sprintf(report, "aged"), ""), failing(t, sound, fmt.Sprintf(report, "aged")+fmt.Sprintf(report, "fresh"), "")
	w.write(t, "one.trace", "swarm 1\nnodes master\nmaster/c do PING\n")
	code, out := w.tool(t, "fuzz", "swarm", "--replay", "one.trace", "--execs", "1", "--new", "--oracle", old, "--target", next)
	if code != outcome.ExitDifferent || !regexp.MustCompile(`(?s)cause [^\n]*fresh.*\ninherited [^\n]*aged`).MatchString(out) {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

func TestWhatARunWithholds(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	spec := buildMock(t)
	sound, crashing := spec(faulty.Server{}), spec(faulty.Server{Crashes: "STRLEN"})
	once := failing(t, sound, fmt.Sprintf(`case $1 in */a.*) ! mkdir %s/crashed || crash;; esac`, t.TempDir()), "")
	for what, tc := range map[string]struct {
		args []string
		want int
	}{
		"a crash that came once":           {[]string{"--new", "--oracle", sound, "--target", once}, outcome.ExitInconclusive},
		"a crash without a reference":      {[]string{"--oracle", "recorded", "--target", crashing}, outcome.ExitDifferent},
		"one that the reference has later": {[]string{"two.case", "--new", "--oracle", spec(faulty.Server{Crashes: "LLEN"}), "--target", crashing}, outcome.ExitDifferent},
	} {
		w := publicWorkspace(t)
		w.write(t, "two.case", "node a\n----\nok\n\na LLEN k\n----\n")
		code, out := w.tool(t, append([]string{"run", "--parallel", "1", "--format", "github", "one.case"}, tc.args...)...)
		files := slices.Concat(setuptest.FilesWith(t, w.dir, marker), setuptest.FilesWith(t, filepath.Join(w.dir, "artifacts"), "STRLEN k"))
		if code != tc.want || files != nil || strings.Contains(out, marker) || strings.Contains(out, "inherited") {
			t.Errorf("%s: exit code %d; it is in %s\n%s", what, code, files, out)
		}
	}
}

func TestWhichRunsHaveTheSwarm(t *testing.T) {
	for _, tc := range []struct {
		shard, flags  string
		two, allCases bool
		want          string
	}{
		{"", "", true, true, "400 from 0, 0s"},
		{"1/3", "", true, true, "134 from 0, 0s"},
		{"2/3", "", true, true, "133 from 134, 0s"},
		{"3/3", "", true, true, "133 from 267, 0s"},
		{"", "", true, false, "0 from 0, 0s"},
		{"", "", false, true, "0 from 0, 0s"},
		{"", "--swarm-episodes 5", true, false, "5 from 0, 0s"},
		{"", "--swarm-episodes 5", false, false, "5 from 0, 0s"},
		{"1/4", "--swarm-time 30s", true, true, "0 from 0, 30s"},
		{"2/4", "--swarm-time 30s", true, true, "0 from 0, 0s"},
		{"", "--swarm-time 0", true, true, "0 from 0, 0s"},
	} {
		var p fuzzphase.Plans
		fl, o := pflag.NewFlagSet("run", pflag.ContinueOnError), running.Options{}
		episodeFlags(fl, &p)
		o.Rules.New, o.Shard = tc.two, tc.shard
		err := errors.Join(fl.Parse(strings.Fields(tc.flags)), chooseEpisodes(fl, &p, o, tc.allCases))
		if got := fmt.Sprintf("%d from %d, %v", p.Swarm.Share(), p.Swarm.First(), p.Swarm.Duration); err != nil || got != tc.want {
			t.Errorf("%+v: %s, %v", tc, got, err)
		}
	}
}

// Only a line of its own keeps a crash in a probe from failing the run, which then says so.
func TestCrashInAProbeWithABaseline(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	sound, w := buildMock(t)(faulty.Server{}), publicWorkspace(t)
	target := failing(t, sound, inProbe, "")
	w.write(t, "other.txt", "format 5\nskip | startup/* | it crashes\n")
	w.write(t, "own.txt", "format 5\nskip | server/* | it crashes\n")
	for flags, want := range map[string]int{
		"": 1, "--without resp3": 1, "--baseline other.txt": 1, "--baseline own.txt": 0, "--new --baseline other.txt": 1, "--new --baseline own.txt": 0,
	} {
		code, out := w.tool(t, append(strings.Fields("run one.case "+flags), "--oracle", sound, "--target", target)...)
		if code != want || strings.Contains(out, "failed outside the cases") != (want == 0) {
			t.Errorf("%q: exit code %d\n%s", flags, code, out)
		}
	}
}
