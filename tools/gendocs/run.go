package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// server is a server that docs/generated/servers.md covers.
type server struct {
	name     string // its file name in fixtures/servers
	spec     string // the value of --target
	baseline string // its built-in baseline, if any
}

// servers has the bundled node, the references with answers of their own from the lowest series to the highest, and a young server.
var servers = func() []server {
	all, refs := []server{{"slotnode", "bundled", ""}}, references.WithOwnAnswers()
	slices.SortStableFunc(refs, references.CompareSeries)
	for _, r := range refs {
		all = append(all, server{r.Name(), r.Spec(), r.Name()})
	}
	return append(all, server{"miniredis", "cmd:miniredis 127.0.0.1:{port}", ""})
}()

// serverRun is the result of all cases with one server as the target. It is the content of a file in fixtures/servers.
type serverRun struct {
	Server string         `json:"server"` // "valkey 9.1.2"
	Source string         `json:"source"`
	Rows   map[string]row `json:"rows"` // by contract row; "" for scenarios without a row

	Profiles []evidence.Score `json:"profiles"`
	// KnownBugs counts the cases that fail a built-in baseline for a bug in the table, and Unaccepted names the others that fail it.
	KnownBugs  int      `json:"known_bugs,omitempty"`
	Unaccepted []string `json:"unaccepted,omitempty"`
}

// row counts cases by verdict.
type row map[verdict.Verdict]int

const (
	dataDir = "fixtures/servers"
	runsDir = "artifacts/runs/servers"
)

// runServers runs every case on the named servers, or on all, and saves the results.
func runServers(names []string) error {
	tmp, err := os.MkdirTemp("", "gendocs")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tmp)
	tool := filepath.Join(tmp, "slotdiff")
	if err := run("go", "build", "-o", tool, "./cmd/slotdiff"); err != nil {
		return err
	}
	if err := run("go", "build", "-C", "tools/standin/miniredis", "-o", filepath.Join(tmp, "miniredis"), "."); err != nil {
		return err
	}
	if err := os.Setenv("PATH", tmp+string(filepath.ListSeparator)+os.Getenv("PATH")); err != nil {
		return err
	}
	for _, s := range servers {
		if len(names) > 0 && !slices.Contains(names, s.name) {
			continue
		}
		out := filepath.Join(runsDir, s.name)
		args := []string{"run", "--oracle", "recorded", "--target", s.spec, "--out", out}
		if s.baseline != "" {
			args = append(args, "--baseline", s.baseline)
		}
		err := run(tool, args...)
		if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() >= outcome.ExitNothing) {
			return err
		}
		sum, err := evidence.ReadSummary(filepath.Join(out, "latest"))
		if err != nil {
			return err
		}
		if sum.Interrupted {
			return fmt.Errorf("%s: interrupted", s.name)
		}
		if err := s.save(sum); err != nil {
			return err
		}
	}
	return nil
}

// save writes the outcome of a run to the server's file.
func (s server) save(sum *evidence.Summary) error {
	o := summarize(sum, s.baseline != "")
	if strings.HasPrefix(s.spec, "cmd:") { // it reports no name, and its source is a temporary path
		o.Server, o.Source = s.name, "tools/standin/"+s.name
	}
	b, err := json.MarshalIndent(o, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dataDir, s.name+".json"), append(b, '\n'), 0o644)
}

func run(name string, args ...string) error {
	fmt.Fprintln(os.Stderr, name, strings.Join(args, " "))
	cmd := exec.Command(name, args...)
	cmd.Stderr = os.Stderr
	return cmd.Run()
}

// summarize keeps the parts of a run that the page shows.
func summarize(sum *evidence.Summary, withBaseline bool) *serverRun {
	o := &serverRun{Server: sum.Target.Short(), Source: sum.Target.Source, Rows: map[string]row{}, Profiles: sum.Profiles}
	for _, c := range sum.Cases {
		if o.Rows[c.Contract] == nil {
			o.Rows[c.Contract] = row{}
		}
		o.Rows[c.Contract][c.Verdict]++
		switch {
		case !withBaseline || !c.FailsAsNotRun && (c.Verdict == verdict.Pass || c.Verdict == verdict.Known || c.Verdict == verdict.Skip):
		case slices.ContainsFunc(c.Differences, func(d verdict.Cause) bool { return d.Bug != "" }):
			o.KnownBugs++
		default:
			o.Unaccepted = append(o.Unaccepted, c.Case)
		}
	}
	slices.Sort(o.Unaccepted)
	return o
}
