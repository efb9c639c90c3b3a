package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle/confine"
)

// The scripts run the tool itself: the test executable under its name, which is
// also the bundled node that the tool starts.
func TestMain(m *testing.M) {
	// The tests mostly wait for servers. A -parallel on the command line still wins, because it is parsed later.
	if err := flag.Set("test.parallel", strconv.Itoa(max(8, 2*runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	testscript.Main(m, map[string]func(){
		"slotdiff": main,
		"slotnode": func() { os.Exit(server.Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr)) },
	})
}

func TestScripts(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	// The scripts start servers hundreds of times, and these small programs start much faster than this executable.
	bin := t.TempDir()
	setuptest.Build(t, bin, "../slotnode")
	setuptest.Build(t, bin, "../../tests/mock")
	// Outside a checkout the bundled node cannot be built, and go would take a while to say so.
	setuptest.WriteProgram(t, filepath.Join(bin, "go"), "#!/bin/sh\nexit 1\n")
	params := testscript.Params{
		Dir: "testdata/script",
		Setup: func(env *testscript.Env) error {
			root, err := os.Getwd()
			env.Setenv("HOME", env.WorkDir)
			env.Setenv("PATH", bin+string(os.PathListSeparator)+env.Getenv("PATH"))
			env.Setenv("NO_COLOR", "1")
			env.Setenv("SRC", root)
			env.Setenv(confine.WritableVariable, env.WorkDir) // the faulty servers keep their counters there
			return err
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": exits, "counted": counted},
	}
	testscript.Run(t, params)
	t.Run("slow", func(t *testing.T) {
		t.Parallel()
		testscript.Run(t, rotating(params, "testdata/slow"))
	})
}

// rotating returns params for the scripts of a directory, each of which is a rotating test. They wait for time limits, run campaigns, repeat
// crashes, follow a project through many runs, or have doctor build a hundred clusters.
func rotating(params testscript.Params, dir string) testscript.Params {
	setup := params.Setup
	params.Dir = dir
	params.Setup = func(env *testscript.Env) error {
		t := env.T().(testing.TB)
		longtest.RotateWith(t, filepath.Join(dir, path.Base(t.Name())+".txtar"))
		return setup(env)
	}
	return params
}

// exits CODE PROGRAM ARG... runs a program and wants this exit code.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits CODE PROGRAM ARG...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if ee, ok := errors.AsType[*exec.ExitError](err); ok {
		got = ee.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// counted PATTERN [OUT] wants a line such as "steps: 3: 1 equal, 2 excused (baseline 2)" for the outcomes in the newest summary.json below OUT.
func counted(ts *testscript.TestScript, _ bool, args []string) {
	var sum struct{ Outcomes outcome.Counts }
	out := append(args, "artifacts/runs")[1]
	ts.Check(json.Unmarshal([]byte(ts.ReadFile(out+"/latest/summary.json")), &sum))
	got := fmt.Sprintf("steps: %s\nfacts: %s", sum.Outcomes.Steps, sum.Outcomes.Facts)
	if !regexp.MustCompile("(?m)" + args[0]).MatchString(got) {
		ts.Fatalf("the outcomes are\n%s", got)
	}
}
