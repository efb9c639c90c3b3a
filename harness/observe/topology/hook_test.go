//go:build slow

package topology

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// example has two masters and a replica. Their ports are addr's; their ids are their names.
func example(t *testing.T, addr netip.AddrPort) Topology {
	t.Helper()
	return Topology{
		{Name: "a", ID: "A", Addr: addr, Bus: addr, Slots: slots(t, "0,2-8191"), Epoch: 4},
		{Name: "b", ID: "B", Addr: addr, Bus: addr, Slots: slots(t, "1,8192-16383")},
		{Name: "r", ID: "R", Addr: addr, Bus: addr, Master: "a"},
	}
}

func TestHookInput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "input")
	hook := Hook{Command: "cat >" + file}
	cluster := example(t, netip.MustParseAddrPort("127.0.0.1:7"))
	cluster[0].Migrating = map[uint16]string{866: "b"}
	for range 2 {
		if err := hook.Build(t.Context(), cluster); err != nil {
			t.Fatal(err)
		}
	}
	input, _ := os.ReadFile(file)
	for _, want := range []string{
		`{"version":1,"revision":2,"nodes":[{"name":"a","id":"A","host":"127.0.0.1","port":7,"bus_port":7,"hostname":"","role":"master","master":"",`,
		`"epoch":4,"slots":[[0,0],[2,8191]],"migrating":[{"slot":866,"node":"B"}],"importing":[]}`,
		`"role":"replica","master":"A","epoch":0,"slots":[],`,
	} {
		if !strings.Contains(string(input), want) {
			t.Errorf("the hook read %s\nwant in it %s", input, want)
		}
	}
}

func TestHookExitCodes(t *testing.T) {
	for command, want := range map[string]Error{
		"echo working; echo open slots >&2; exit 77": {Cause: "the topology hook declines: open slots", Refused: true, Declined: true},
		"echo port 4711 is closed; exit 1":           {Cause: "the topology hook fails", Detail: `exit status 1: "port 4711 is closed"`},
	} {
		err := (&Hook{Command: command}).Build(t.Context(), nil)
		if got, ok := errors.AsType[*Error](err); !ok || *got != want {
			t.Errorf("%s: %v, want %v", command, err, &want)
		}
	}
}

// recorder answers one command on each connection, and keeps the commands. After REPLICAOF it loads until INFO has been asked twice.
func recorder(t *testing.T) (netip.AddrPort, <-chan string) {
	t.Helper()
	commands := make(chan string, 100)
	var loading atomic.Int32
	return setuptest.Serve(t, func(conn net.Conn) {
		argv, _ := resp.NewCommandReader(conn, resp.CommandLimits{}).ReadCommand()
		commands <- string(bytes.Join(argv, []byte(" ")))
		reply := "+OK"
		switch {
		case string(argv[0]) == "INFO":
			left := max(0, loading.Load()-1)
			loading.Store(left)
			text := fmt.Sprintf("role:master\r\nmaster_link_status:up\r\nloading:%d\r\n", left)
			reply = fmt.Sprintf("$%d\r\n%s", len(text), text)
		case loading.Load() > 0:
			reply = "-LOADING the dataset is being loaded"
		case string(argv[0]) == "REPLICAOF":
			loading.Store(2)
		}
		_, _ = io.WriteString(conn, reply+"\r\n")
	}), commands
}

func TestRecipesCanBePasted(t *testing.T) {
	for _, recipe := range []string{"kvrocks.py", "dragonfly.py"} {
		text := string(setuptest.Read(t, "../../../docs/hooks/"+recipe))
		line := regexp.MustCompile(`(?ms)^slotdiff run .*?"$`).FindString(text)
		out, err := exec.CommandContext(t.Context(), "sh", "-c", `slotdiff() { printf '%s\n' "$@"; }; `+line).CombinedOutput()
		if err != nil || !regexp.MustCompile(`\n--target\ncmd:.*--cluster[^\n]*\n$`).Match(out) {
			t.Errorf("%s: the shell reads %q, %v", recipe, out, err)
		}
	}
}

func TestRecipes(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	t.Setenv("PYTHONDONTWRITEBYTECODE", "1")
	const (
		setNodes = "CLUSTERX SETNODES A 127.0.0.1 PORT master - 0 2-8191\nB 127.0.0.1 PORT master - 1 8192-16383\nR 127.0.0.1 PORT slave A 1"
		config   = `DFLYCLUSTER CONFIG [{"slot_ranges": [{"start": 0, "end": 0}, {"start": 2, "end": 8191}], ` +
			`"master": {"id": "A", "ip": "127.0.0.1", "port": PORT}, "replicas": [{"id": "R", "ip": "127.0.0.1", "port": PORT}]}, ` +
			`{"slot_ranges": [{"start": 1, "end": 1}, {"start": 8192, "end": 16383}], "master": {"id": "B", "ip": "127.0.0.1", "port": PORT}, "replicas": []}]`
	)
	for recipe, want := range map[string][]string{
		"kvrocks.py":   {"CLUSTERX SETNODEID A", setNodes, "CLUSTERX SETNODEID B", setNodes, "CLUSTERX SETNODEID R", setNodes},
		"dragonfly.py": {config, config, config, "INFO", "INFO", "REPLICAOF 127.0.0.1 PORT", "INFO", "INFO"},
	} {
		addr, commands := recorder(t)
		hook, cluster := Hook{Command: "../../../docs/hooks/" + recipe}, example(t, addr)
		if err := hook.Build(t.Context(), cluster); err != nil {
			t.Fatalf("%s: %v", recipe, err)
		}
		var got []string
		for len(commands) > 0 {
			got = append(got, strings.ReplaceAll(<-commands, fmt.Sprint(" ", addr.Port()), " PORT"))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s sent\n%q, want\n%q", recipe, got, want)
		}
		// Dragonfly's recipe stands for the hooks that do not know the request.
		err := hook.Migrate(t.Context(), cluster, "b", 866)
		for len(commands) > 1 {
			<-commands
		}
		if got, want := fmt.Sprint(<-commands, ": ", err), map[string]string{
			"kvrocks.py": "CLUSTERX MIGRATE 866 B sync: <nil>", "dragonfly.py": "INFO: the topology hook declines: slot migration",
		}[recipe]; got != want {
			t.Errorf("%s with a migration: %s, want %s", recipe, got, want)
		}
		cluster[1].Importing = map[uint16]string{866: "a"}
		if err := hook.Build(t.Context(), cluster); err == nil || err.Error() != "the topology hook declines: migrating and importing slots" {
			t.Errorf("%s with an open slot: %v", recipe, err)
		}
	}
}
