package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/oracle/provision"
)

// server is a server that the tests run on, with its results.
type server struct {
	name    string
	dir     string // laid out like Redis's source after a build: tests/, and the programs in src/
	results []result
}

// prepare creates the directory that the tests run in.
func (s *server) prepare(ctx context.Context, source string, redis *provision.Server) error {
	src := filepath.Join(s.dir, "src")
	if err := os.MkdirAll(src, 0o755); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(s.dir, "tests"), os.DirFS(filepath.Join(source, "tests"))); err != nil {
		return err
	}
	if err := errors.Join(isolateFailures(filepath.Join(s.dir, "tests/support/test.tcl")),
		waitForSlots(filepath.Join(s.dir, "tests/support/server.tcl")),
		applyEdits(filepath.Join(s.dir, "tests"))); err != nil {
		return err
	}
	server := command(redis.Argv, "redis-server")
	node := shellquote.Join(filepath.Join(src, "slotnode"))
	programs := map[string]string{}
	switch s.name {
	case "slotnode":
		server = node
	case "mixed": // the nodes of a cluster have consecutive ports
		programs["server0"], programs["server1"] = launcher(server), launcher(node)
		server = shellquote.Join(filepath.Join(src, "server")) + `$(($(sed -n 's/^port //p' "$1") % 2))`
	}
	programs["redis-server"] = launcher(server)
	for _, tool := range []string{"redis-cli", "redis-benchmark", "redis-check-aof", "redis-check-rdb"} {
		programs[tool] = "#!/bin/sh\nexec " + command(redis.Argv, tool) + " \"$@\"\n"
	}
	for name, text := range programs {
		if err := os.WriteFile(filepath.Join(src, name), []byte(text), 0o755); err != nil {
			return err
		}
	}
	if s.name == "redis" {
		return nil
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-o", filepath.Join(src, "slotnode"), "./cmd/slotnode")
	cmd.Stderr = os.Stderr
	return cmd.Run()
}

// isolateFailures makes a failed test wait for the slot migrations that it started. Otherwise later tests find the slots moved, and fail
// too.
func isolateFailures(file string) error {
	const after = "    if {$::dump_logs && $failed} {\n"
	return replaceOnce(file, after, "    if {$failed} {catch {wait_for_asm_done}}\n"+after)
}

// command returns the shell command for one of the programs in Redis's packages, which start the same way as the server.
func command(argv []string, tool string) string {
	words := slices.Clone(argv)
	for i, word := range words {
		if before, ok := strings.CutSuffix(word, "redis-server"); ok {
			words[i] = before + tool
		}
	}
	return shellquote.Join(words...)
}

// options are the flags that apply to every unit.
type options struct {
	tests, skip string
	logs        string
	timeout     time.Duration
}

// runUnit runs one unit, or some of its tests, in its own namespace, so that concurrent units share no ports.
func (s *server) runUnit(ctx context.Context, unit string, o options) result {
	dir, err := os.MkdirTemp("", "rs") // short, because the path of a Unix socket in it is limited to 108 bytes
	if err != nil {
		return result{broken: err.Error()}
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Symlink(filepath.Join(s.dir, "src"), filepath.Join(dir, "src")),
		os.CopyFS(filepath.Join(dir, "tests"), os.DirFS(filepath.Join(s.dir, "tests")))); err != nil {
		return result{broken: err.Error()}
	}
	exe, err := os.Executable()
	if err != nil {
		return result{broken: err.Error()}
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	// Some tests load modules, which are not built.
	args := []string{
		"tclsh", "tests/test_helper.tcl", "--durable", "--clients", "1", "--timeout", "300", "--tags", "-modules",
		"--single", unit,
	}
	if s.name == "slotnode" {
		for _, name := range skipped(unit) {
			args = append(args, "--skiptest", name)
		}
	}
	if o.skip != "" {
		args = append(args, "--skiptest", o.skip)
	}
	if o.tests != "" {
		args = append(args, "--only", o.tests)
	}
	env := append(os.Environ(), inside+"="+dir)
	switch {
	case onInstances(unit):
		args = instancesCommand(unit)
	case needsCluster(unit):
	case needsStandalone(filepath.Join(dir, "tests"), unit):
		args = append(args, "--singledb")
	default:
		args, env = append(args, clusterModeArgs...), append(env, singleNodeVariable+"=yes")
	}
	cmd := exec.CommandContext(ctx, exe, args...)
	cmd.Env = env
	cmd.SysProcAttr = onlyLoopback()
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.CombinedOutput()
	if o.logs != "" {
		file := filepath.Join(o.logs, s.name+"-"+strings.ReplaceAll(unit, "/", "-")+".log")
		if err := errors.Join(os.MkdirAll(o.logs, 0o755), os.WriteFile(file, out, 0o644)); err != nil {
			fmt.Fprintln(os.Stderr, "redissuite:", err)
		}
	}
	r := parse(bytes.NewReader(out))
	if onInstances(unit) {
		r = parseInstances(string(out))
	}
	if ctx.Err() == context.DeadlineExceeded && r.broken == "" {
		r.broken = fmt.Sprintf("it took longer than %s", o.timeout)
	}
	if err != nil && len(r.tests) == 0 && r.broken == "" {
		r.broken = fmt.Sprintf("%v: %.300s", err, out)
	}
	return r
}
