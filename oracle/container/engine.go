package container

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tclog "github.com/testcontainers/testcontainers-go/log"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle/container/internal/noscan"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// Labels on slotdiff's containers and images.
const (
	labelRun   = "slotdiff.run"   // rundir.Dir.ID of the run
	labelOwner = "slotdiff.owner" // rundir.Process of the run
	labelRoot  = "slotdiff.root"  // provision.Root.Digest, on an image built here
)

// engine is a connection to a container engine on this machine.
type engine struct {
	provider *testcontainers.DockerProvider
	api      client.APIClient
	about    string // "docker 20.10.24"
}

func init() { noscan.End() }

type quiet struct{}

func (quiet) Printf(string, ...any) {}

// configureLibrary keeps testcontainers-go on this machine, and silent.
var configureLibrary = sync.OnceValue(func() error {
	tclog.SetDefault(quiet{})
	return errors.Join(
		// The library would otherwise take the default gateway for the engine's
		// host when it finds itself in a container, and dial off this machine.
		os.Setenv("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1"),
		// The reaper is an image, which may be unavailable.
		os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"),
	)
})

const (
	// connectTime bounds the search for an engine. To name its version, an engine runs three programs, which is slow on a busy machine.
	// Where there is none, the search fails at once.
	connectTime = 30 * time.Second
	// answerTime bounds a request for a container's output or files.
	answerTime = 5 * time.Second
)

// connect finds the container engine. The error explains why there is none.
func connect(ctx context.Context) (*engine, error) {
	if err := configureLibrary(); err != nil {
		return nil, err
	}
	ctx, cancel := clock.WithTimeout(ctx, connectTime)
	defer cancel()
	// The library falls back to the default socket when DOCKER_HOST does not answer, but a user who sets it wants that engine.
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		if err := isLocal(host); err != nil {
			return nil, err
		}
		api, err := client.New(client.FromEnv)
		if err != nil {
			return nil, fmt.Errorf("no engine at DOCKER_HOST=%s: %w", host, err)
		}
		_, err = api.Ping(ctx, client.PingOptions{})
		api.Close()
		if err != nil {
			return nil, fmt.Errorf("no engine answers at DOCKER_HOST=%s: %w", host, err)
		}
	}
	type result struct {
		provider *testcontainers.DockerProvider
		err      error
	}
	// The library's search has no timeout.
	found := make(chan result, 1)
	go func() {
		p, err := testcontainers.NewDockerProvider(testcontainers.WithLogger(quiet{}))
		found <- result{p, err}
	}()
	var r result
	select {
	case r = <-found:
	case <-ctx.Done():
		return nil, fmt.Errorf("no container engine answers: %w", ctx.Err())
	}
	if r.err != nil {
		return nil, fmt.Errorf("no container engine answers: %s", strings.ReplaceAll(r.err.Error(), "\n", "; "))
	}
	e := &engine{provider: r.provider, api: r.provider.Client()}
	if err := isLocal(e.api.DaemonHost()); err != nil {
		return nil, errors.Join(err, e.close())
	}
	if host := e.api.DaemonHost(); otherNetwork(ctx, host) {
		return nil, errors.Join(fmt.Errorf("engine %s: in another network namespace, as a rootless engine is, but slotdiff reaches its nodes "+
			"over loopback; use --oracle process and a cmd: target, or name an engine that runs as root in DOCKER_HOST", host), e.close())
	}
	v, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the container engine does not answer: %w", err), e.close())
	}
	e.about = "docker " + v.Version
	return e, nil
}

func (e *engine) close() error { return e.provider.Close() }

// isLocal rejects engines whose host network is not this machine's.
func isLocal(host string) error {
	u, err := url.Parse(host)
	if err != nil {
		return fmt.Errorf("engine %q: %w", host, err)
	}
	switch u.Scheme {
	case "unix", "npipe":
		return nil
	}
	if addr, err := netip.ParseAddr(u.Hostname()); err == nil && addr.IsLoopback() || u.Hostname() == "localhost" {
		return nil
	}
	return fmt.Errorf("engine %s: not on this machine; slotdiff reaches its nodes over loopback", host)
}

// Available describes the engine that answers on this machine, or returns why none does. It changes nothing.
func Available(ctx context.Context) (about string, err error) {
	e, err := connect(ctx)
	if err != nil {
		return "", err
	}
	return e.about, e.close()
}

func runLabels(run string) map[string]string {
	labels := map[string]string{labelRun: run}
	// Without an owner, the containers of a killed run are not swept.
	if self, err := rundir.Lookup(os.Getpid()); err == nil {
		labels[labelOwner] = self.String()
	}
	return labels
}

// sweep removes the containers of runs that have certainly ended.
func (e *engine) sweep(ctx context.Context) (swept []string, err error) {
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{
		All:     true,
		Filters: make(client.Filters).Add("label", labelRun),
	})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", err)
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	var errs []error
	for _, c := range list.Items {
		owner, err := rundir.ParseProcess(c.Labels[labelOwner])
		if err != nil || !owner.Gone() {
			continue
		}
		wg.Go(func() {
			err := e.remove(ctx, c.ID)
			mu.Lock()
			defer mu.Unlock()
			errs = append(errs, err)
			if err == nil {
				swept = append(swept, fmt.Sprintf("container %.12s of run %s", c.ID, c.Labels[labelRun]))
			}
		})
	}
	wg.Wait()
	return swept, errors.Join(errs...)
}

// remove kills and removes a container. It succeeds if the container no longer exists.
func (e *engine) remove(ctx context.Context, id string) error {
	_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	if err == nil || errdefs.IsNotFound(err) {
		return nil
	}
	if !errdefs.IsConflict(err) {
		return fmt.Errorf("remove container %.12s: %w", id, err)
	}
	// Another process is already removing it; wait for that.
	deadline := clock.In(10 * time.Second)
	for !deadline.Passed() && ctx.Err() == nil {
		if _, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{}); errdefs.IsNotFound(err) {
			return nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return fmt.Errorf("remove container %.12s: %w", id, err)
}

// exitStatus formats an engine's exit code as os.ProcessState does.
func exitStatus(code string) string {
	n, err := strconv.Atoi(code)
	if err == nil && n > 128 && n < 128+65 {
		return "signal: " + syscall.Signal(n-128).String()
	}
	return "exit status " + code
}

// ownUser returns the current user and group. The server runs as these, so that slotdiff can read and remove its files.
func ownUser() string { return fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid()) }
