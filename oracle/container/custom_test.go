//go:build slow

package container_test

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/choose"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/internal/toytest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// toyImage imports an image that has only the toy server, at the given path. It is removed after the test.
func toyImage(t *testing.T, path string, dockerfile ...string) string {
	t.Helper()
	program := setuptest.Read(t, toytest.Build(t))
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	w.WriteHeader(&tar.Header{Name: path, Mode: 0o755, Size: int64(len(program))})
	w.Write(program)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	api, name := engine(t), fmt.Sprintf("localhost/slotdiff-toy:%d", time.Now().UnixNano())
	res, err := api.ImageImport(t.Context(), client.ImageImportSource{Source: &layer, SourceName: "-"}, name, client.ImageImportOptions{Changes: dockerfile})
	if err != nil {
		t.Fatal(err)
	}
	io.Copy(io.Discard, res)
	res.Close()
	t.Cleanup(func() {
		// The engine refuses this while a container of the image is left.
		if _, err := api.ImageRemove(context.Background(), name, client.ImageRemoveOptions{}); err != nil {
			t.Error(err)
		}
	})
	return name
}

func openSpec(t *testing.T, text string) (oracle.Driver, error) {
	t.Helper()
	spec, err := oracle.ParseSpec(text)
	if err != nil {
		t.Fatal(err)
	}
	c, err := choose.Open(t.Context(), spec, process.Extras{})
	if err != nil {
		return nil, err
	}
	return setuptest.CloseAtEnd(t, c.Driver), nil
}

// checkLife pauses, kills and restarts a node, and returns it running.
func checkLife(t *testing.T, d oracle.Driver) oracle.Node {
	t.Helper()
	n := oracletest.Start(t, d, oracle.NodeSpec{})
	if err := n.Pause(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if launch.Ping(ctx, n.Addr(), false) == nil {
		t.Error("a paused node answers")
	}
	if err := errors.Join(n.Resume(), launch.Ping(t.Context(), n.Addr(), false), n.Pause(), n.Kill(), n.Err()); err != nil {
		t.Fatal(err)
	}
	if !launch.Refuses(n.Addr()) {
		t.Error("a killed node listens")
	}
	if err := n.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestCustomServer(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	begin(t)
	d, err := openSpec(t, "container:"+toyImage(t, "app/toy", "WORKDIR /app", `CMD ["./toy"]`)+" -port {port}")
	if err != nil {
		t.Fatal(err)
	}
	if id := d.Identity(); id.Short() != "slotdiff-toy" || !slices.Equal(id.Argv, []string{"./toy", "-port", "{port}"}) || d.(oracle.Configurable).TakesConf() {
		t.Errorf("identity: %+v", id)
	}
	toytest.CheckReports(t, checkLife(t, d))
}

func TestCustomServerWithConf(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	begin(t)
	image := toyImage(t, "redis-server", `ENTRYPOINT ["/redis-server", "-names", "-refuses", "appendonly"]`)
	d, err := openSpec(t, "container:"+image)
	if err != nil {
		t.Fatal(err)
	}
	if got := d.(oracle.Configurable).LeftOut(); !slices.Equal(got, []string{"appendonly"}) {
		t.Errorf("left out: %q", got)
	}
	for args, want := range map[string]string{
		" -reads {dir}/absent": "exit status 1\nopen /data/absent: no such file",
		" -lacks {dir}":        "another port than the one it was given",
	} {
		if _, err := openSpec(t, "container:"+image+args); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %q, got: %v", args, want, err)
		}
	}
}

// The container of a cmd: that calls docker run is treated as the server, and none is left.
func TestDockerRun(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	begin(t)
	if _, err := exec.LookPath("docker"); err != nil {
		oracletest.Unavailable(t, err)
	}
	run := "run --pull never --network host -e RUST_BACKTRACE " + toyImage(t, "toy", `ENTRYPOINT ["/toy"]`)
	script := setuptest.Write(t, filepath.Join(t.TempDir(), "start.sh"), "docker container "+strings.Replace(run, "run", "run --rm --detach", 1)+" -port $1\n")
	for _, line := range []string{"docker " + run + " -port {port}", "sh " + script + " {port}"} {
		d, err := openSpec(t, "cmd:"+line)
		if err != nil {
			t.Fatal(err)
		}
		n := checkLife(t, d)
		if strings.HasPrefix(line, "docker ") {
			toytest.CheckReports(t, n)
			continue
		}
		do(t, n, "EXIT") // the output of a detached container stays with the engine, so it has no reports to check
		<-n.Done()
		if _, ok := errors.AsType[*oracle.ExitError](n.Err()); !ok {
			t.Errorf("after it exited: %v", n.Err())
		}
	}
}
