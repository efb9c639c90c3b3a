package client

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestStarting(t *testing.T) {
	const self, electing, down = "a :1@2 myself,master - 0 0 0 connected", "-CLUSTERDOWN no leader yet", "-CLUSTERDOWN The cluster is down"
	for name, tc := range map[string]struct {
		get, nodes, info string
		want             bool
	}{
		"it serves":                 {"v", self, "", false},
		"it has no GET":             {"-ERR unknown command", electing, "", false},
		"a new Redis":               {"-CLUSTERDOWN Hash slot not served", "-ERR unknown", "", false},
		"no slots, in other words":  {down, self, "", false},
		"a Redis from a nodes.conf": {down, self + " 0-16383", "cluster_state:fail", false},
		"it says that it is up":     {down, self + " 0-16383", "cluster_state:ok", true},
		"it shows nothing yet":      {electing, electing, "cluster_state:fail", true},
		"its error has no code":     {"-no leader", "-no leader", "", true},
	} {
		ask := func(args ...string) resp.Value {
			text := map[string]string{CheckKey: tc.get, "NODES": tc.nodes, "INFO": tc.info}[args[1]]
			if refusal, isError := strings.CutPrefix(text, "-"); isError {
				return resp.Value{Kind: resp.Error, Str: []byte(refusal)}
			}
			return resp.Value{Kind: resp.Bulk, Str: []byte(text)}
		}
		if got := Starting(ask); got != tc.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAwaitReady(t *testing.T) {
	for refusals, want := range map[int][2]bool{0: {false, true}, 3: {true, true}, 1e6: {true, false}} {
		synctest.Test(t, func(t *testing.T) {
			left := refusals
			if late, ready := AwaitReady(t.Context(), netip.AddrPort{}, func() bool { left--; return left >= 0 }); [2]bool{late, ready} != want {
				t.Errorf("%d refusals: late %v, ready %v", refusals, late, ready)
			}
		})
	}
}

func TestOwnID(t *testing.T) {
	const listing = "a 127.0.0.1:7000@17000 master - 0 0 0 connected\nb 127.0.0.1:7001 master - 0 0 0 connected\n"
	for port, want := range map[uint16]string{7000: "a", 7001: "b", 17000: ""} {
		if got := OwnID(listing, port); got != want {
			t.Errorf("port %d: %q", port, got)
		}
	}
	if got := OwnID(listing+"c :0@0 myself,master - 0 0 0 connected\n", 7000); got != "c" {
		t.Errorf("%q is taken for the node with the flag myself", got)
	}
}
