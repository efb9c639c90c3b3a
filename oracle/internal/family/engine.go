package family

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
)

// A container is a child of its engine, not of the command that asked for it. The command therefore finds a script in place of the engine's
// client. The script labels new containers, and records the client and its DOCKER_HOST in one file for the node and one for the run.
const (
	labelNode = "slotdiff.node-dir"
	labelRun  = "slotdiff.run-dir"
	engineExt = ".engine"
	runEngine = "engine"
)

const script = `#!/bin/sh
client=%s
[ "$1 $2" = "container run" ] || [ "$1 $2" = "container create" ] && shift
case $1 in run | create) [ -n "$` + dirVariable + `" ] ;; *) false ;; esac || exec "$client" "$@"
verb=$1 node=$` + dirVariable + `
shift
printf '%%s\n' "$client" "$DOCKER_HOST" >>"$node` + engineExt + `"
printf '%%s\n' "$client" "$DOCKER_HOST" >>"${node%%/*}/` + runEngine + `"
exec "$client" "$verb" --label "` + labelNode + `=$node" --label "` + labelRun + `=${node%%/*}" "$@"
`

var clients = []string{"docker", "podman"}

// Intercept writes a script into dir for each engine client on the PATH, and for program if it is one. It returns the path to
// run in place of program. The caller puts dir first in the command's PATH.
func Intercept(dir, program string) (string, error) {
	for _, name := range clients {
		client, err := exec.LookPath(name)
		if filepath.Base(program) == name {
			client, err, program = program, nil, filepath.Join(dir, name)
		}
		if err != nil {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, name), fmt.Appendf(nil, script, shellquote.Join(client)), 0o700); err != nil {
			return "", err
		}
	}
	return program, nil
}

// EngineTimeout bounds one call of an engine's client.
const EngineTimeout = 30 * time.Second

// engine is the client that a command used.
type engine struct{ client, host string }

func readEngine(file string) (e engine, ok bool) {
	text, _ := os.ReadFile(file) // it is missing unless a container was made
	lines := strings.SplitN(string(text), "\n", 3)
	if len(lines) < 3 {
		return e, false
	}
	return engine{lines[0], lines[1]}, true
}

// call runs the client and returns the words of its output.
func (e engine) call(args ...string) ([]string, error) {
	ctx, cancel := clock.WithTimeout(context.Background(), EngineTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, e.client, args...)
	if e.host != "" {
		cmd.Env = append(os.Environ(), "DOCKER_HOST="+e.host)
	}
	out, err := resources.Noted(cmd.Output())
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s: %s", filepath.Base(e.client), args[0], strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.Fields(string(out)), err
}

// apply runs a verb on the containers that match the filters, until none matches. The verb may fail because a container
// is being removed by the engine, or cannot be frozen at the moment.
func (e engine) apply(verb []string, filters ...string) (ids []string, err error) {
	list := []string{"ps", "--all", "--quiet"}
	for _, f := range filters {
		list = append(list, "--filter", f)
	}
	for deadline := clock.In(EngineTimeout / 3); ; time.Sleep(20 * time.Millisecond) {
		left, listErr := e.call(list...)
		if listErr != nil || len(left) == 0 {
			return ids, listErr
		}
		ids = left
		if _, err = e.call(append(verb, left...)...); err == nil || deadline.Passed() {
			return ids, err
		}
	}
}

func removeContainers(file, label string) (ids []string, err error) {
	e, ok := readEngine(file)
	if !ok {
		return nil, nil
	}
	if _, err := e.call("version"); err != nil {
		return nil, os.Remove(file) // the command could not reach the engine either, and has reported that
	}
	if ids, err = e.apply([]string{"rm", "--force", "--volumes"}, "label="+label); err != nil {
		return ids, err
	}
	return ids, os.Remove(file)
}

// UsesContainers reports whether the command has asked for a container.
func (f *Family) UsesContainers() bool {
	_, ok := readEngine(f.dir + engineExt)
	return ok
}

func (f *Family) freezeContainers(stop bool) (err error) {
	e, ok := readEngine(f.dir + engineExt)
	switch {
	case ok && stop:
		_, err = e.apply([]string{"pause"}, "label="+labelNode+"="+f.dir, "status=running")
	case ok:
		_, err = e.apply([]string{"unpause"}, "label="+labelNode+"="+f.dir, "status=paused")
	}
	return err
}

// ContainersRun reports whether one of the family's containers is running.
func (f *Family) ContainersRun() bool {
	_, ids := f.running()
	return len(ids) > 0
}

func (f *Family) running() (e engine, ids []string) {
	e, ok := readEngine(f.dir + engineExt)
	if ok {
		ids, _ = e.call("ps", "--quiet", "--filter", "label="+labelNode+"="+f.dir) // without an engine, nothing runs
	}
	return e, ids
}

// containerProcesses returns the processes in the family's containers, if they are on this machine.
func (f *Family) containerProcesses() (list []proc.Status) {
	e, ids := f.running()
	if len(ids) == 0 {
		return nil
	}
	pids, _ := e.call(append([]string{"inspect", "--format", "{{.State.Pid}}"}, ids...)...) // they may have ended
	for _, text := range pids {
		if pid, err := strconv.Atoi(text); err == nil {
			list = append(list, proc.Tree(pid)...)
		}
	}
	return list
}

// Pids returns the processes of the family, with those in its containers.
func (f *Family) Pids() (pids []int) {
	for _, p := range append(f.Members(), f.containerProcesses()...) {
		pids = append(pids, p.PID)
	}
	return pids
}
