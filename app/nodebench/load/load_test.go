//go:build slow

package load

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// answer starts a server that gives the same reply to every command but INFO, whose CPU time grows by a second per call.
func answer(t *testing.T, reply string) netip.AddrPort {
	return setuptest.Serve(t, func(nc net.Conn) {
		r := resp.NewCommandReader(nc, resp.CommandLimits{})
		for seconds := '1'; ; {
			args, err := r.ReadCommand()
			if err != nil {
				return
			}
			out := reply
			if string(args[0]) == "INFO" {
				out = string(resp.AppendBulkString(nil, "# CPU\r\nused_cpu_sys:0.5\r\nused_cpu_user:"+string(seconds)+".5\r\n"))
				seconds++
			}
			if _, err := nc.Write([]byte(out)); err != nil {
				return
			}
		}
	})
}

func TestRun(t *testing.T) {
	for _, c := range Commands {
		reply := map[byte]string{'+': "+OK\r\n", ':': ":1\r\n", '$': "$3\r\nxxx\r\n"}[c.first]
		got, err := Run(context.Background(), answer(t, reply), Load{Command: c, Clients: 3, Pipeline: 2, Time: time.Millisecond})
		if err != nil || got.Rate <= 0 || got.P50 <= 0 || got.P99 < got.P50 || got.CPU <= 0 {
			t.Errorf("%s: %+v, %v", c.Name, got, err)
		}
	}
}

func TestRefused(t *testing.T) {
	_, err := Run(context.Background(), answer(t, "-MOVED 1 127.0.0.1:1\r\n"), Load{Command: Commands[0], Clients: 1, Pipeline: 1, Time: time.Hour})
	if err == nil || !strings.Contains(err.Error(), "MOVED 1 127.0.0.1:1") {
		t.Error(err)
	}
}
