//go:build slow

package main

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/enginetest"
)

// withEngine runs slotdiff with a stand-in for the engine. Docker's configuration is in the directory config.
func withEngine(t *testing.T, e *enginetest.Engine, config string, args ...string) (code int, output string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "slotdiff", args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "DOCKER_HOST="+e.Host, "DOCKER_CONFIG="+config, "DOCKER_AUTH_CONFIG=", "PATH="+config+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestOfficialImageBlamesNobody(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const image = "container:" + oracle.BaselineImage
	source := "cmd:" + shellquote.Join(oracletest.Binary(t).Argv...)
	unprotected := "cmd:" + shellquote.Join(enginetest.Unprotected(t)...)
	for name, c := range map[string]struct {
		reference, target string
		blamed            bool
	}{
		"as the reference":                  {image, source, false},
		"as the target, by its entry point": {source, image + " {conf}", false},
		"a build that changes the default":  {image, unprotected, true},
		// This is the change that it misses: an image is not blamed for the default, even beside a build that has it on.
		"as the target": {source, image, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := enginetest.Start(t, enginetest.Official(t))
			code, out := withEngine(t, e, t.TempDir(), "run", "matrix/live_reports_tables*", "cluster/keyslot", "--new", "--oracle", c.reference, "--target", c.target)
			if blamed := strings.Contains(out, "CONFIG GET protected-mode"); blamed != c.blamed || (code != 0) != c.blamed || !strings.Contains(out, "(container)") {
				t.Errorf("exit code %d\n%s", code, out)
			}
		})
	}
}

// The target starts from the files of the image's server, with the users and settings that CONFIG REWRITE has saved.
func TestImageHandsOnItsConfiguration(t *testing.T) {
	t.Parallel()
	code, out := withEngine(t, enginetest.Start(t, enginetest.Official(t)), t.TempDir(), "run", "matrix/live_files_*_rdb", "--new",
		"--oracle", "container:"+oracle.BaselineImage, "--target", "cmd:"+shellquote.Join(oracletest.Binary(t).Argv...))
	if code != 0 || !strings.Contains(out, "2 cases") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

// The module is missing, so a server that is asked to load it does not start.
func TestImageIsTestedWithItsModules(t *testing.T) {
	t.Parallel()
	image := enginetest.Official(t)
	image.Name, image.Cmd = "team/server:1", []string{"redis-server", "--loadmodule", "/absent.so"}
	code, out := withEngine(t, enginetest.Start(t, image), t.TempDir(), "run", "cluster/keyslot", "--oracle", "recorded", "--target", "container:"+image.Name)
	if code == 0 || !strings.Contains(out, "/absent.so failed to load") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}

func TestChildOfAWrapperBlamesNobody(t *testing.T) {
	t.Parallel()
	direct, wrapped := "cmd:"+shellquote.Join(oracletest.Binary(t).Argv...), redisWith(t, "id -u", "")
	for _, builds := range [][2]string{{direct, wrapped}, {wrapped, direct}} {
		if sum, _ := runNew(t, t.TempDir(), builds[0], builds[1], "cluster/keyslot"); sum.ExitCode != 0 {
			t.Errorf("%q: exit %d with %+v", builds, sum.ExitCode, sum.Causes)
		}
	}
}

func TestPullUsesDockerLogin(t *testing.T) {
	t.Parallel()
	stored := func(registry string) string {
		return fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, registry, base64.StdEncoding.EncodeToString([]byte("ann:made-up")))
	}
	const private, helper = "registry.invalid/team/server:1", `{"credHelpers": {"registry.invalid": "madeup"}}`
	for name, c := range map[string]struct{ config, image, login, says string }{
		"its registry":       {stored("registry.invalid"), private, "ann:made-up", ""},
		"Docker Hub":         {stored("https://index.docker.io/v1/"), "team/server:1", "ann:made-up", ""},
		"a helper":           {helper, private, "bob:invented", ""},
		"another registry":   {stored("https://index.docker.io/v1/"), private, ":", ""},
		"no login":           {"{}", private, ":", ""},
		"an unreadable file": {"{", private, ":", "the pull is anonymous"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, config := enginetest.Start(t), t.TempDir()
			if err := os.WriteFile(filepath.Join(config, "config.json"), []byte(c.config), 0o600); err != nil {
				t.Fatal(err)
			}
			setuptest.WriteProgram(t, filepath.Join(config, "docker-credential-madeup"), "#!/bin/sh\n"+`echo '{"Username": "bob", "Secret": "invented"}'`+"\n")
			code, out := withEngine(t, e, config, "oracle", "get", "container:"+c.image)
			logins := e.Logins()
			if code != 0 || len(logins) != 1 || logins[0].Username+":"+logins[0].Password != c.login {
				t.Errorf("exit code %d after pulls with %+v, want %s\n%s", code, logins, c.login, out)
			}
			if strings.Contains(out, "anonymous") != (c.says != "") || !strings.Contains(out, c.says) || strings.Contains(out, "made-up") {
				t.Errorf("want %q and no password in\n%s", c.says, out)
			}
		})
	}
}
