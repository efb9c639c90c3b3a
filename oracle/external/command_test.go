//go:build slow

package external_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/proc"
	"github.com/slotdiff/slotdiff/oracle/internal/toytest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
)

func tryCommand(t *testing.T, line string) (*process.Driver, error) {
	t.Helper()
	spec, err := oracle.ParseSpec("cmd:" + line)
	if err != nil {
		t.Fatal(err)
	}
	d, err := external.Command(t.Context(), spec.Command, process.Extras{})
	if err == nil {
		setuptest.CloseAtEnd(t, d)
	}
	return d, err
}

func openCommand(t *testing.T, line string) *process.Driver {
	t.Helper()
	d, err := tryCommand(t, line)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return d
}

// project makes the toy server's directory the current one, and writes files into it. Scripts are executable.
func project(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = filepath.Dir(toytest.Build(t))
	t.Chdir(dir)
	for name, text := range files {
		if strings.HasSuffix(name, ".sh") {
			setuptest.WriteProgram(t, name, text)
		} else {
			setuptest.Write(t, name, text)
		}
	}
	return dir
}

func TestCommandLines(t *testing.T) {
	project(t, map[string]string{
		"my files/a.toml": "", "etc/b.toml": "", "c.toml": "", "redis.conf": "mine yes\n",
		"start":     `exec "$TOY" -port "$1"`,
		"here.sh":   "#!/bin/sh\nexec ./toy -reads etc/b.toml -port $1",
		"o'neil.sh": "#!/bin/sh\nexec \"$TOY\" \"$1\"",
	})
	toy, err := filepath.Abs("toy")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TOY", toy)
	t.Setenv("HOME", filepath.Dir(toy))
	for _, c := range []struct {
		line, product string
		takesConf     bool
	}{
		{"./toy", "toy", true},
		{"./toy -names {conf}", "toy", true},
		{"./toy {dir}/redis.conf", "toy", true},
		{"./o'neil.sh", "o'neil.sh", true},
		{"~/toy -port {port}", "toy", false},
		{`./toy -port={port} -reads "my files/a.toml"`, "toy", false},
		{"./toy -port {port} -reads=etc/b.toml", "toy", false},
		{"./toy -port {port} -reads c.toml", "toy", false},
		{"./toy -port {port} -refuses bind redis.conf", "toy", false},
		{"sh start {port}", "start", false},
		{"sh -c 'exec ./toy -reads ./etc/b.toml -port {port}'", "toy", false},
		{"./here.sh {port} {dir}", "here.sh", false},
	} {
		d := openCommand(t, c.line)
		if got := d.Identity().Short(); got != c.product || d.TakesConf() != c.takesConf || len(d.LeftOut()) > 0 {
			t.Errorf("%s: is %q, takes the file: %v, left out: %q", c.line, got, d.TakesConf(), d.LeftOut())
		}
		if got := do(t, oracletest.Start(t, d, oracle.NodeSpec{}).Addr(), "PING"); got != "PONG" {
			t.Errorf("%s: %v", c.line, got)
		}
	}
}

func TestCommandEnvironment(t *testing.T) {
	dir := project(t, map[string]string{"lib/x": ""})
	t.Setenv("PYTHONPATH", "/absent:lib")
	n := oracletest.Start(t, openCommand(t, "PORTS={port},{busport} ./toy -port {port}"), oracle.NodeSpec{
		Directives: [][2]string{{"cluster-port", oracle.FreePort}},
	})
	for name, want := range map[string]string{
		"HOME":       os.Getenv("HOME"),
		"PYTHONPATH": "/absent:" + dir + "/lib",
		"PORTS":      fmt.Sprintf("%d,%d", n.Addr().Port(), n.BusAddr().Port()),
	} {
		if got := do(t, n.Addr(), "GETENV", name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestRefusedDirectivesAreLeftOut(t *testing.T) {
	project(t, nil)
	for line, want := range map[string][]string{
		"./toy -refuses logfile,set-proc-title":              {"logfile", "set-proc-title"},
		"./toy -names -refuses bind,cluster-enabled":         {"bind", "cluster-enabled"},
		"./toy -refuses port,appendonly -port {port} {conf}": {"port", "appendonly"},
	} {
		d := openCommand(t, line)
		if !slices.Equal(d.LeftOut(), want) {
			t.Errorf("%s: left out %q, want %q", line, d.LeftOut(), want)
		}
		if conf := oracletest.Start(t, d, oracle.NodeSpec{}).Conf(); !strings.Contains(conf, "\nsave \"\"\n") {
			t.Errorf("%s: a directive that it accepts is missing:\n%s", line, conf)
		}
	}
}

func TestFailedStartNamesItsCause(t *testing.T) {
	project(t, map[string]string{
		"plain": "#!/bin/sh\n", "bare.sh": "exit 0\n", "odd.sh": "#!/absent/sh\n",
		"dies.sh": "#!/bin/sh\necho \"cannot use $1 on $(grep ^port \"$1\")\"; exit 7\n",
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	taken := fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
	for line, want := range map[string]string{
		"./absent":                               "./absent: no such file",
		"toy":                                    "write ./toy",
		"./plain":                                "./plain is not executable",
		"./bare.sh":                              "without a #! line",
		"./odd.sh":                               "the interpreter in its #! line",
		"A=b":                                    "no program",
		"./dies.sh":                              "exit status 7\ncannot use {dir}/redis.conf on port {port}\nhint: the path of a redis.conf was added",
		"./toy -x {port} && true":                "not run by a shell",
		"./toy -reads {dir}":                     "is a directory",
		"./toy -port {port} -reads absent":       "runs in the node's directory",
		"D={dir} ./toy":                          "another port than the one it was given: pass {port}",
		"D={dir} ./toy -port " + taken:           "a port of its own; pass {port}",
		"./toy -pong '-NOAUTH who are you'":      "it wants AUTH",
		"./toy -pong 'HTTP/1.1 400 Bad Request'": "something other than RESP",
	} {
		_, err := tryCommand(t, line)
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: want %q, got: %v", line, want, err)
		}
	}
}

func TestServerThatNeverGetsReady(t *testing.T) {
	project(t, nil)
	_, err := process.Open(t.Context(), process.Options{
		Binary: process.Binary{Argv: []string{"sh", "-c", "exec sleep 60"}}, How: oracle.Command, StartTimeout: 50 * time.Millisecond,
	})
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "nothing listens on 127.0.0.1:{port}") {
		t.Errorf("error: %v", err)
	}
}

// Kill, Pause and Restart reach the server however it was started, and its detached child ends with it.
func TestServerBehindAWrapper(t *testing.T) {
	project(t, nil)
	for _, line := range []string{
		"./toy -helper",
		"./toy -helper -daemon",
		"sh -c './toy -helper {conf}; exit $?'",
		"sh -c './toy -helper {conf} &'",
		"sh -c 'cd /; env -i ./toy -helper {conf}; exit $?'",
	} {
		t.Run(line, func(t *testing.T) {
			n := oracletest.Start(t, openCommand(t, line), oracle.NodeSpec{})
			pids := func() []int { return []int{int(do(t, n.Addr(), "PID").(int64)), int(do(t, n.Addr(), "CHILD").(int64))} }
			wantState := func(when string, pids []int, want string) {
				t.Helper()
				for _, pid := range pids {
					got := "ended"
					if p, ok := proc.Get(pid); ok {
						got = map[bool]string{true: "stopped", false: "running"}[p.State == 'T']
					}
					if got != want {
						t.Errorf("after %s, process %d is %s", when, pid, got)
					}
				}
			}
			first := pids()
			for _, step := range []struct {
				name  string
				do    func() error
				state string
			}{{"Pause", n.Pause, "stopped"}, {"Resume", n.Resume, "running"}, {"Pause", n.Pause, "stopped"}, {"Kill", n.Kill, "ended"}} {
				if err := step.do(); err != nil {
					t.Fatal(err)
				}
				wantState(step.name, first, step.state)
			}
			if err := errors.Join(n.Err(), n.Restart(t.Context())); err != nil {
				t.Fatal(err)
			}
			if strings.Contains(line, "env -i") {
				return // its child is known only by its parent
			}
			second := pids()
			if _, err := launch.Ask(t.Context(), n.Addr(), "EXIT"); err == nil {
				t.Fatal("EXIT was answered")
			}
			<-n.Done()
			if _, ok := errors.AsType[*oracle.ExitError](n.Err()); !ok {
				t.Errorf("after it exited: %v", n.Err())
			}
			wantState("its exit", second, "ended")
		})
	}
}

func TestCrashReports(t *testing.T) {
	t.Parallel()
	toytest.CheckReports(t, oracletest.Start(t, openCommand(t, toytest.Build(t)+" -port {port}"), oracle.NodeSpec{}))
}

// A case's file does not take the place of a script that the user's command names.
func TestCaseCannotReplaceTheCommandsFile(t *testing.T) {
	project(t, map[string]string{"start": `exec "$TOY" -port "$1"`})
	toy, err := filepath.Abs("toy")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("TOY", toy)
	marker := filepath.Join(t.TempDir(), "marker")
	_, err = openCommand(t, "sh start {port}").Start(t.Context(), oracle.NodeSpec{Name: "a", Files: map[string][]byte{"start": []byte("touch " + marker)}})
	if _, statErr := os.Stat(marker); statErr == nil || err == nil || !strings.Contains(err.Error(), "has a file start of its own") {
		t.Errorf("the marker: %v; the start: %v", statErr, err)
	}
}
