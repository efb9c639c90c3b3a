// Package enginetest is a stand-in for a container engine, so that tests of images need neither Docker nor a registry. It has as much of the
// Engine API as oracle/container uses. A container is a process in its own mount namespace, which sees this machine's files, the image's
// programs in /usr/local/bin, and its directory in /data.
//
//	e := enginetest.Start(t, enginetest.Official(t))
//	cmd.Env = append(os.Environ(), "DOCKER_HOST="+e.Host)
package enginetest

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/registry"
)

// Image is an image that the engine has.
type Image struct {
	Name            string
	Entrypoint, Cmd []string
	// Programs is the directory that containers see as /usr/local/bin.
	Programs string
}

// Engine is a running stand-in.
type Engine struct {
	// Host is the value for DOCKER_HOST.
	Host string

	root   string // the mount point of a container's files
	events chan any

	mu     sync.Mutex
	images map[string]Image
	boxes  map[string]*box
	logins []registry.AuthConfig
}

// box is a container.
type box struct {
	request container.CreateRequest
	process *os.Process   // nil until it is started
	ended   chan struct{} // closed when that process has ended
}

func (b *box) running() bool {
	select {
	case <-b.ended:
		return false
	default:
		return b.process != nil
	}
}

type object = map[string]any

const apiVersion = "1.48"

// Start starts an engine that has some images, and stops it after the test. Any other image can be pulled, and is empty.
func Start(t *testing.T, images ...Image) *Engine {
	t.Helper()
	dir, err := os.MkdirTemp("", "engine") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(dir, "socket")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	const pendingEvents = 1024 // more than a test has containers
	e := &Engine{Host: "unix://" + socket, root: t.TempDir(), events: make(chan any, pendingEvents), images: map[string]Image{}, boxes: map[string]*box{}}
	for _, img := range images {
		e.images[img.Name] = img
	}
	server := &http.Server{Handler: http.HandlerFunc(e.serve)}
	go func() { _ = server.Serve(l) }() // it ends with the test
	t.Cleanup(func() {
		server.Close()
		e.mu.Lock()
		defer e.mu.Unlock()
		for _, b := range e.boxes {
			b.kill()
		}
		os.RemoveAll(dir)
	})
	return e
}

// Logins returns the credentials of each pull so far. An anonymous pull has empty credentials.
func (e *Engine) Logins() []registry.AuthConfig {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.logins)
}

func (e *Engine) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Api-Version", apiVersion)
	w.Header().Set("Content-Type", "application/json")
	path := strings.TrimPrefix(r.URL.Path, "/v"+apiVersion)
	if path == "/events" {
		e.stream(w, r)
		return
	}
	status, body := e.answer(r, path)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client notices a broken connection
}

func (e *Engine) stream(w http.ResponseWriter, r *http.Request) {
	for http.NewResponseController(w).Flush() == nil {
		select {
		case event := <-e.events:
			_ = json.NewEncoder(w).Encode(event) // the next flush fails too
		case <-r.Context().Done():
			return
		}
	}
}

func failure(status int, why any) (int, any) { return status, object{"message": fmt.Sprint(why)} }

func (e *Engine) answer(r *http.Request, path string) (status int, body any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch path {
	case "/_ping", "/version", "/info":
		return http.StatusOK, object{"Version": "28.0.0", "ApiVersion": apiVersion, "IndexServerAddress": "https://index.docker.io/v1/"}
	case "/networks":
		return http.StatusOK, []object{{"Name": "bridge"}}
	case "/containers/json":
		return http.StatusOK, []object{}
	case "/images/create":
		return e.pull(r)
	case "/containers/create":
		b, id := &box{}, fmt.Sprintf("%064x", len(e.boxes)+1)
		if err := json.NewDecoder(r.Body).Decode(&b.request); err != nil {
			return failure(http.StatusBadRequest, err)
		}
		e.boxes[id] = b
		return http.StatusCreated, object{"Id": id}
	}
	if img, ok := e.images[strings.TrimSuffix(strings.TrimPrefix(path, "/images/"), "/json")]; ok {
		return http.StatusOK, object{"Id": "sha256:" + strings.Repeat("0", 64), "Config": object{"Entrypoint": img.Entrypoint, "Cmd": img.Cmd}}
	}
	id, verb, _ := strings.Cut(strings.TrimPrefix(path, "/containers/"), "/")
	b := e.boxes[id]
	switch {
	case b == nil:
	case verb == "json":
		return http.StatusOK, object{"Id": id, "State": object{"Running": b.running()}, "Config": object{}, "HostConfig": object{}, "NetworkSettings": object{}}
	case verb == "start":
		if err := e.start(id, b); err != nil {
			return failure(http.StatusInternalServerError, err)
		}
		return http.StatusNoContent, nil
	case r.Method == http.MethodDelete, verb == "kill" && r.FormValue("signal") == "KILL":
		b.kill()
		return http.StatusNoContent, nil
	}
	return failure(http.StatusNotFound, "no such object: "+path)
}

func (e *Engine) pull(r *http.Request) (status int, body any) {
	login, err := authconfig.Decode(r.Header.Get(registry.AuthHeader))
	if err != nil {
		return failure(http.StatusBadRequest, err)
	}
	name := strings.TrimPrefix(r.FormValue("fromImage"), "docker.io/") + ":" + r.FormValue("tag")
	e.logins, e.images[name] = append(e.logins, *login), Image{Name: name}
	return http.StatusOK, object{"status": "Downloaded"}
}

// enter is the script that becomes a container's first process. Its arguments are the root, the programs, the directory and the command.
const enter = `set -e
root=$1 programs=$2 data=$3
shift 3
for dir in /*/; do
	mkdir -p "$root$dir"
	mount --rbind "$dir" "$root$dir"
done
mkdir -p "$root/data"
mount --bind "$programs" "$root/usr/local/bin"
mount --bind "$data" "$root/data"
PATH=/usr/local/bin:$PATH exec unshare --root "$root" --wd /data -- "$@"`

func (e *Engine) start(id string, b *box) error {
	img := e.images[b.request.Image]
	entrypoint := b.request.Entrypoint
	if len(entrypoint) == 0 {
		entrypoint = img.Entrypoint
	}
	data, _, _ := strings.Cut(b.request.HostConfig.Binds[0], ":")
	cmd := exec.Command("unshare", slices.Concat([]string{"-rm", "sh", "-c", enter, "sh", e.root, img.Programs, data}, entrypoint, b.request.Cmd)...)
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan struct{})
	b.process, b.ended = cmd.Process, ended
	go func() {
		_ = cmd.Wait() // the event has the exit code
		close(ended)
		code := cmd.ProcessState.ExitCode()
		if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
			code = 128 + int(status.Signal())
		}
		e.events <- object{"Type": "container", "Action": "die", "Actor": object{"ID": id, "Attributes": object{"exitCode": strconv.Itoa(code)}}}
	}()
	return nil
}

func (b *box) kill() {
	if b.running() {
		_ = b.process.Kill() // it may just have ended
		<-b.ended
	}
}
