package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// step is one command that a new case must pass.
type step struct {
	name string
	// command has the arguments of the go command. NAME stands for the case's name.
	command string
	// remedy says what to do if the command fails.
	remedy string
	// unless is a value of the header "needs", such as plaintext, that exempts a case from the step. It may be empty.
	unless string
	// mayNotRun is set for a slotdiff run in which the case may be skipped. The step then passes, although the run's exit code is 1.
	mayNotRun bool
}

const (
	slotdiff     = "run ./cmd/slotdiff "
	makeReliable = `see "Make a case reliable" in CONTRIBUTING.md`
)

var steps = []step{
	{name: "record", command: slotdiff + "record NAME", remedy: "if a value varies, hide it with a named mask (harness/answer/mask)"},
	{name: "control", command: slotdiff + "control NAME --times 10", remedy: makeReliable},
	{name: "lag", command: slotdiff + "control NAME --times 10 --lag 1s", remedy: makeReliable},
	{name: "tls", command: slotdiff + "control NAME --times 10 --tls", remedy: `if the case holds only without TLS, add "needs: plaintext"`, unless: "plaintext"},
	{name: "node", command: slotdiff + "run NAME", remedy: "if the bundled node differs from Redis, fix the node"},
	{name: "no-bus", command: slotdiff + "run NAME --without bus,nodes-conf", remedy: `if the case only works with puppets, add "needs: bus"`, mayNotRun: true},
	{name: "references", command: "run ./tools/recordrefs NAME", remedy: "if a reference cannot be fetched, slotdiff oracle get says why"},
	{name: "waits", command: "run ./tools/recordwaits NAME", remedy: "it needs Redis 8.6, and slotdiff oracle get auto says why there is none"},
	{name: "generate", command: "generate ./...", remedy: "fix what the generator reports"},
	{
		name: "check", command: "test ./tests/repotest -run ^(TestCases|TestEveryCaseHasAnswers|TestBugsShowWhereTheTableSays)$",
		remedy: "do what the test says",
	},
}

// stepsFrom returns the step with a name and all later ones.
func stepsFrom(name string) ([]step, error) {
	var names []string
	for i, s := range steps {
		if s.name == name {
			return steps[i:], nil
		}
		names = append(names, s.name)
	}
	return nil, fmt.Errorf("-from %s: want one of %s", name, strings.Join(names, ", "))
}

// do runs one step for a case.
func (a adder) do(s step, name string, c *scenario.Case) error {
	if slices.Contains(c.Header.Needs, s.unless) {
		fmt.Fprintf(a.out, "== %s: left out, because the case needs %s\n", s.name, s.unless)
		return nil
	}
	command := strings.ReplaceAll(s.command, "NAME", name)
	fmt.Fprintf(a.out, "== %s: go %s\n", s.name, command)
	var err error
	if s.mayNotRun {
		err = a.runOrLeaveOut(strings.Fields(command))
	} else {
		err = a.goCommand(a.out, strings.Fields(command))
	}
	if err != nil {
		return fmt.Errorf("step %s failed (%w); %s\nIf you change the case, start again. Otherwise resume: just add-case %[4]s -from %[1]s", s.name, err, s.remedy, name)
	}
	return nil
}

// runOrLeaveOut calls slotdiff run, and returns an error unless the case passes or is skipped.
func (a adder) runOrLeaveOut(args []string) error {
	var stdout bytes.Buffer
	runErr := a.goCommand(&stdout, append(args, "--format", "json"))
	var summary struct {
		Cases []struct {
			Case, Cause string
			Verdict     verdict.Verdict
		}
	}
	if err := json.Unmarshal(stdout.Bytes(), &summary); err != nil {
		return cmp.Or(runErr, err)
	}
	leftOut := false
	for _, c := range summary.Cases {
		fmt.Fprintln(a.out, c.Verdict, c.Case, c.Cause)
		if c.Verdict != verdict.Pass && c.Verdict != verdict.Skip {
			return runErr
		}
		leftOut = leftOut || c.Verdict == verdict.Skip
	}
	if leftOut {
		return nil
	}
	return runErr
}
