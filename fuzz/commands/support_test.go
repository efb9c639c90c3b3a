//go:build slow

package commands

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// A target without the bus, scripts and two commands is fuzzed with real peers. What it lacks is named once, and is not sent.
func TestTargetWithoutBus(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	target := fuzztest.Configured(redis, [2]string{"rename-command", `GETRANGE ""`}, [2]string{"rename-command", `ZADD ""`})
	file := filepath.Join(t.TempDir(), "baseline.txt")
	const entries = "ok | divergence ZADD: -ERR unknown command | later\nok | divergence COMMAND *: * | fewer\n"
	setuptest.Write(t, file, entries)
	known, err := baseline.Load([]string{file}, false)
	if err != nil {
		t.Fatal(err)
	}
	known.BindForFuzzing(target.Identity())
	var lines []string
	e := newEngine(t, Options{
		Oracle: redis, Target: target, Baseline: known, Commands: 3000, ShrinkBudget: -1,
		Probed:   &runner.Probed{Lacks: feature.Bus | feature.Scripts},
		Progress: func(line string) { lines = append(lines, line) },
	})
	stats, found, err := e.Episode(t.Context(), 1)
	if err != nil || stats.Commands < 3000 {
		t.Fatalf("%d commands: %v", stats.Commands, err)
	}
	for _, c := range found {
		if !strings.HasPrefix(c.Note, "command|") { // the command table is shorter
			t.Errorf("candidate: %s", c.Note)
		}
	}
	for token, want := range map[string]bool{"route:moved": true, "route:ask": true, "command:eval": false, "command:zadd": false} {
		if slices.Contains(stats.Tokens, token) != want {
			t.Errorf("%s reached: %v", token, !want)
		}
	}
	if len(lines) != 1 || !strings.Contains(lines[0], "(the peers are real nodes); scripts; 2 missing commands") {
		t.Errorf("progress is %q", lines)
	}
	lacks := e.Lacks()
	if len(lacks) != 2 || lacks[0].Evidence != "ZADD" || lacks[0].Known == "" || lacks[1].Evidence != "GETRANGE" || lacks[1].Known != "" {
		t.Errorf("the target lacks %+v", lacks)
	}
	summary := campaign.Summary{Lacks: lacks}
	if list := summary.Learnable(); len(list) != 1 || !list[0].Learnable() || list[0].Cause != "divergence GETRANGE: -ERR unknown command" {
		t.Errorf("--learn would add %+v, want only GETRANGE", list)
	}
}

// The case of a finding can run on the kind of target for which its layout is chosen, and carries the configuration.
func TestCasesFitTheirLayout(t *testing.T) {
	const fixed = feature.Bus | feature.NodesConf | feature.Admin | feature.Debug
	redis := oracletest.Redis(t)
	for _, tc := range []struct {
		server feature.Server
		hook   string
		want   cmdgen.Layout
	}{
		{feature.Server{Lacks: feature.Debug}, "", cmdgen.LayoutPuppets},
		{feature.Server{Lacks: fixed &^ feature.Admin}, "", cmdgen.LayoutOpenSlots},
		{feature.Server{Lacks: fixed}, "./hook", cmdgen.LayoutOpenSlots},
		{feature.Server{Lacks: fixed, StartsFull: true}, "", cmdgen.LayoutSingle},
	} {
		e := New(Options{Oracle: redis, Target: redis, Probed: &runner.Probed{Server: tc.server, Hook: tc.hook}})
		if e.bed.layout = e.bed.layouts()[0]; e.bed.layout != tc.want {
			t.Errorf("%+v: layout %d", tc, e.bed.layout)
		}
		topo := e.newEpisode(1).topo.WithConfig([][2]string{{"appendonly", "yes"}})
		c := caseOf(topo, []cmdgen.Op{{Argv: cmdgen.Texts("GET", "k")}}, "note", 1)
		text := string(scenario.Format(c))
		lacks := runner.DemandOf(c).Blocking(tc.server, tc.hook != "", redis)
		if lacks != 0 || !strings.Contains(text, "CONFIG SET appendonly yes") {
			t.Errorf("%+v: the case needs %q:\n%s", tc, lacks, text)
		}
	}
	if e := New(Options{Oracle: redis, Target: redis, Probed: &runner.Probed{Lacks: fixed}}); e.bed.layouts() != nil {
		t.Error("a target that can have no slots has a layout")
	}
}
