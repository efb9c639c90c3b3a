package command

import (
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
	r.run(`
		a SET foo bar => -MOVED 12182 127.0.0.1:7001
		a SET {b}1 v => +OK
		a GET {b}1 => $1|v
		a SAVE => -ERR
		a CLUSTER SAVECONFIG => +OK
		a PSYNC ? -1 => -NOMASTERLINK Can't SYNC while not connected with my master
		a MIGRATE 127.0.0.1 1 {b}1 0 10 => -IOERR error or timeout connecting to the client
		a GET {b}1 => $1|v`)
}
