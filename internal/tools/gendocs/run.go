package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// server is a server that docs/servers.md covers.
type server struct {
	name     string // its file name in fixtures/servers
	spec     string // the value of --target
	baseline string // its built-in baseline, if any
}

var servers = []server{
	{"slotnode", "bundled", ""},
	{"redis-7.0", "debian:redis@7.0", "redis-7.0"},
	{"redis-8.0", "debian:redis@8.0", "redis-8.0"},
	{"valkey-8.1", "debian:valkey@8.1", "valkey-8.1"},
	{"valkey-9.1", "debian:valkey@9.1", "valkey-9.1"},
	{"miniredis", "cmd:miniredis 127.0.0.1:{port}", ""},
}

// outcome is the result of all cases with one server as the target and real Redis as the oracle. It is the content of a file in
// fixtures/servers.
type outcome struct {
	Server string         `json:"server"` // "valkey 9.1.2"
	Source string         `json:"source"`
	Oracle string         `json:"oracle"`
	Rows   map[string]row `json:"rows"` // by contract row; "" for scenarios without a row
	Shown  []shown        `json:"shown"`

	Profiles []evidence.Score `json:"profiles"`
	// Unaccepted are the cases that fail the run for another reason than a crash or hang. Crashed are those with a crash or hang.
	Unaccepted []string `json:"unaccepted,omitempty"`
	Crashed    []string `json:"crashed,omitempty"`
}

// row counts cases by verdict.
type row map[verdict.Verdict]int

// shown is one cause in one row.
type shown struct {
	Row   string   `json:"row"`
	Cause string   `json:"cause"` // "divergence GET: -MOVED, not bulk"
	Known string   `json:"known,omitempty"`
	Cases []string `json:"cases"`
}

const dataDir = "fixtures/servers"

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
	if err := run("go", "build", "-C", "internal/tools/standin/miniredis", "-o", filepath.Join(tmp, "miniredis"), "."); err != nil {
		return err
	}
	if err := os.Setenv("PATH", tmp+string(filepath.ListSeparator)+os.Getenv("PATH")); err != nil {
		return err
	}
	for _, s := range servers {
		if len(names) > 0 && !slices.Contains(names, s.name) {
			continue
		}
		out := filepath.Join(tmp, s.name)
		args := []string{"run", "--oracle", "process", "--target", s.spec, "--out", out}
		if s.baseline != "" {
			args = append(args, "--baseline", s.baseline)
		}
		err := run(tool, args...)
		if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() >= verdict.ExitUsage) {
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
	list := new(known.Differences)
	if s.baseline != "" {
		file := "versions/" + s.baseline + ".txt"
		text, err := fixtures.Versions.ReadFile(file)
		if err != nil {
			return err
		}
		if list, err = known.Read(file, text); err != nil {
			return err
		}
	}
	o := summarize(sum, list)
	if strings.HasPrefix(s.spec, "cmd:") { // it reports no name, and its source is a temporary path
		o.Server, o.Source = s.name, "internal/tools/standin/"+s.name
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
func summarize(sum *evidence.Summary, list *known.Differences) *outcome {
	o := &outcome{
		Server: sum.Target.Short(), Source: sum.Target.Source, Oracle: sum.Oracle.Short(), Rows: map[string]row{},
		Profiles: sum.Profiles,
	}
	for _, c := range sum.Cases {
		if o.Rows[c.Contract] == nil {
			o.Rows[c.Contract] = row{}
		}
		o.Rows[c.Contract][c.Verdict]++
		switch {
		case slices.ContainsFunc(c.Causes, isFatal):
			o.Crashed = append(o.Crashed, c.Case)
		case c.FailsAsNotRun || c.Verdict != verdict.Pass && c.Verdict != verdict.Known && c.Verdict != verdict.Skip:
			o.Unaccepted = append(o.Unaccepted, c.Case)
		}
		causes := c.Causes
		if len(causes) == 0 && c.Verdict != verdict.Pass {
			causes = []string{string(c.Verdict) + " " + c.Cause}
		}
		for _, cause := range causes {
			why := reason(list, sum.Target, &c, cause)
			i := slices.IndexFunc(o.Shown, func(s shown) bool { return s.Row == c.Contract && s.Cause == cause && s.Known == why })
			if i < 0 {
				i = len(o.Shown)
				o.Shown = append(o.Shown, shown{Row: c.Contract, Cause: cause, Known: why})
			}
			o.Shown[i].Cases = append(o.Shown[i].Cases, c.Case)
		}
	}
	slices.Sort(o.Crashed)
	slices.Sort(o.Unaccepted)
	for _, s := range o.Shown {
		slices.Sort(s.Cases)
	}
	slices.SortFunc(o.Shown, func(a, b shown) int {
		return cmp.Or(cmp.Compare(a.Row, b.Row), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Known, b.Known))
	})
	return o
}

// reason returns why a baseline accepts a cause in a case, or "" if it does not. One cause can have a different reason in each case.
func reason(list *known.Differences, target *oracle.Identity, c *evidence.CaseEntry, cause string) string {
	hit := known.Hit{Cause: cause, Case: c.Case, Product: target.Product, Version: target.Version, Mode: c.Mode}
	if i := slices.IndexFunc(c.Differences, func(d evidence.Difference) bool { return d.Cause == cause }); i >= 0 {
		hit.General, hit.Step, hit.Value = c.Differences[i].General, c.Differences[i].Step, c.Differences[i].Value
		hit.Exact = c.Differences[i].Exact
	}
	if e := list.Find(hit); e != nil {
		return e.Reason
	}
	return ""
}
