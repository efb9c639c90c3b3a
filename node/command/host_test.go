package command

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/store"
)

// plainHost has no files and no links.
type plainHost struct{}

func (plainHost) Log(cluster.Level, string)    {}
func (plainHost) Sleep(int64)                  {}
func (plainHost) Apply(string) error           { return nil }
func (plainHost) Rewrite(*config.Config) error { return nil }

// An engine with a minimal Host runs commands, and refuses those that need files or other servers.
func TestPlainHost(t *testing.T) {
	r := newRig(t)
	r.e = New(Options{Cluster: r.e.Cluster, DB: store.New(), Config: r.e.Config, Host: plainHost{}, Rand: rand.NewPCG(1, 2)})
	r.advance(1)
	for _, tc := range []struct{ cmd, want string }{
		{"SET foo bar", "-MOVED 12182 127.0.0.1:7001"},
		{"SET {b}1 v", "+OK"},
		{"GET {b}1", "$1\r\nv"},
		{"SAVE", "-ERR"},
		{"CLUSTER SAVECONFIG", "+OK"},
		{"PSYNC ? -1", "-NOMASTERLINK Can't SYNC while not connected with my master"},
		{"MIGRATE 127.0.0.1 1 {b}1 0 10", "-IOERR error or timeout connecting to the client"},
		{"GET {b}1", "$1\r\nv"},
	} {
		r.e.Execute(r.client("a"), bytes.Fields([]byte(tc.cmd)))
		r.settle()
		if got := r.take("a"); got != tc.want+"\r\n" {
			t.Errorf("%s: %q, want %q", tc.cmd, got, tc.want)
		}
	}
}
