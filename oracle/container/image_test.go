//go:build slow

package container

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

func TestCommands(t *testing.T) {
	for _, c := range []struct {
		entrypoint, cmd []string
		args, want      string
	}{
		{nil, nil, "", "[]"},
		{nil, nil, "/s {port}", "[[/s {port}]]"},
		{nil, []string{"/s"}, "", "[[/s {conf}]]"},
		{nil, []string{"/s"}, "serve {port}", "[[serve {port}] [/s serve {port}]]"},
		{nil, []string{"/bin/sh", "-c", "s -v"}, "-p {port}", `[[/bin/sh -c s -v "$@" sh -p {port}]]`},
		{[]string{"/s"}, []string{"-p", "6379"}, "-p {port}", "[[-p {port}]]"},
		{[]string{"tini", "--"}, []string{"/s"}, "-p {port}", "[[-p {port}] [/s -p {port}]]"},
	} {
		if got := fmt.Sprint(image{entrypoint: c.entrypoint, cmd: c.cmd}.commands(strings.Fields(c.args))); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// An image that is derived from Redis's but runs another program must not be tested through the Redis in it.
func TestEntries(t *testing.T) {
	for line, want := range map[string]string{
		"docker-entrypoint.sh my-server":        "",
		"/opt/redis-server":                     "/opt/redis-server",
		"docker-entrypoint.sh redis-server":     "/usr/local/bin/redis-server",
		"tini -- entrypoint.sh valkey-server x": "/usr/local/bin/valkey-server",
		"bash":                                  "/usr/local/bin/redis-server",
	} {
		if got := append(image{cmd: strings.Fields(line)}.entries(), "")[0]; got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

func TestBypassed(t *testing.T) {
	for want, img := range map[string]image{
		"docker-entrypoint.sh redis-server": {entrypoint: []string{"docker-entrypoint.sh"}, cmd: []string{"redis-server"}},
		"redis-server --loadmodule /m.so":   {cmd: []string{"redis-server", "--loadmodule", "/m.so"}},
		"":                                  {entrypoint: []string{"/usr/bin/redis-server"}},
	} {
		if got := img.bypassed(); got != want {
			t.Errorf("%+v: %q, want %q", img, got, want)
		}
	}
}

func TestModules(t *testing.T) {
	for want, img := range map[string]image{
		"[]": {entrypoint: []string{"docker-entrypoint.sh"}, cmd: []string{"redis-server", "--port", "1"}},
		"[[loadmodule /a.so N 1] [loadmodule /b.so]]": {cmd: strings.Fields("redis-server --loadmodule /a.so N 1 --port 1 --loadmodule /b.so")},
		"[[loadmodule /app/a.so]]":                    {cmd: []string{"/bin/sh", "-c", "redis-server --loadmodule a.so"}, workDir: "/app"},
	} {
		if got := fmt.Sprint(img.modules()); got != want {
			t.Errorf("%+v: %s, want %s", img, got, want)
		}
	}
}

// A pull may take longer than the engine may be silent.
func TestPull(t *testing.T) {
	const silence = 300 * time.Millisecond
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Query().Get("tag") {
		case "slow":
			for end, tick := time.Now().Add(2*silence), time.Tick(silence/10); time.Now().Before(end); <-tick {
				fmt.Fprintln(w, `{"status":"Downloading"}`)
				w.(http.Flusher).Flush()
			}
		case "broken":
			fmt.Fprintln(w, `{"errorDetail":{"message":"disk full"}}`)
		case "stalled":
			<-r.Context().Done()
		}
	}))
	defer srv.Close()
	api, err := client.New(client.WithHost("tcp://"+srv.Listener.Addr().String()), client.WithAPIVersion("1.44"))
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	for tag, want := range map[string]string{"slow": "<nil>", "broken": "disk full", "stalled": "the pull makes no progress"} {
		if got := fmt.Sprint((&engine{api: api}).pull(t.Context(), "localhost/x:"+tag, "", time.Minute, silence)); got != want {
			t.Errorf("%s: %s, want %s", tag, got, want)
		}
	}
}
