// Package inprocess runs the bundled node without sockets, files or a clock: a core and an engine, in a cluster described by a nodes.conf
// or by a random [Plan]. The contract tests and `slotdiff lever` use it.
//
// It makes no connections; the caller supplies the packets of other nodes.
package inprocess

import (
	"fmt"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/node/store"
)

// Node is a node with its own virtual clock.
type Node struct {
	Engine *command.Engine
	Core   *cluster.Node
	Now    int64 // ms

	sent []cluster.Send
}

// Options are a node's initial state.
type Options struct {
	Conf       string // the text of its nodes.conf
	Directives string // lines of redis.conf besides cluster-enabled and port
	Rand       cluster.Random
	Judge      cluster.Judge // decides on input that breaks Redis; nil means strict mode
}

// Start is the Unix time in milliseconds at which every node starts.
const Start = 1_700_000_000_000

// upAfter is how many milliseconds a new master waits before it serves; see the delays in node/cluster.
const upAfter = 6000

// New starts a node, and advances its clock past the delay after which a master starts to serve. The cluster may still be down then, for example if a slot
// is unassigned.
func New(o Options) (*Node, error) {
	saved, err := nodesconf.Parse([]byte(o.Conf))
	if err != nil {
		return nil, err
	}
	cfg := config.New()
	if err := cfg.Load("cluster-enabled yes\nport 7000\n"+o.Directives, nil); err != nil {
		return nil, err
	}
	n := &Node{Now: Start}
	n.Core, err = cluster.New(cluster.Config{Now: n.Now, Rand: o.Rand, Saved: saved, Settings: command.Settings(cfg), Judge: o.Judge})
	if err != nil {
		return nil, err
	}
	n.Engine = command.New(command.Options{Cluster: n.Core, DB: store.New(), Config: cfg, Host: host{}, Rand: o.Rand})
	n.Advance(upAfter)
	return n, nil
}

// host ignores the engine's requests.
type host struct{}

func (host) Log(cluster.Level, string)    {}
func (host) Sleep(int64)                  {}
func (host) Apply(string) error           { return nil }
func (host) Rewrite(*config.Config) error { return nil }

// Advance moves the clock forward, with a tick every 100 ms.
func (n *Node) Advance(ms int64) {
	for end := n.Now + ms; n.Now < end; {
		n.Now = min(n.Now+100, end)
		n.Engine.SetNow(n.Now * 1000)
		n.Step(cluster.Tick{})
		n.Engine.Tick()
		n.Settle()
	}
}

// Step passes an event to the core. [Node.Settle] performs its effects.
func (n *Node) Step(ev cluster.Event) {
	if err := n.Core.Step(n.Now, ev); err != nil {
		panic(fmt.Sprintf("inprocess: %v", err)) // the clock never goes back
	}
}

// Settle performs the core's operations on the keyspace, and returns the frames that it sends.
func (n *Node) Settle() []cluster.Send {
	n.sent = n.sent[:0]
	for n.Core.HasReady() {
		rd := n.Core.Ready()
		for _, op := range rd.Data {
			n.Engine.Perform(op)
		}
		n.sent = append(n.sent, rd.Send...)
	}
	return n.sent
}

// Request runs an administrative command and performs its effects.
func (n *Node) Request(r cluster.Request) cluster.Answer {
	a, err := n.Core.Do(n.Now, r)
	if err != nil {
		panic(fmt.Sprintf("inprocess: %v", err))
	}
	n.Settle()
	return a
}

// Connect adds a client.
func (n *Node) Connect() *command.Client {
	return n.Engine.Connect("127.0.0.1:5000", "127.0.0.1:7000")
}

// Do runs a command and returns its reply, which is empty if the client blocks.
func (n *Node) Do(c *command.Client, words ...string) string {
	argv := make([][]byte, len(words))
	for i, word := range words {
		argv[i] = []byte(word)
	}
	c.Out = nil
	n.Engine.SetNow(n.Now * 1000)
	n.Engine.Execute(c, argv)
	n.Settle()
	return string(c.Out)
}

// Has reports whether a key exists.
func (n *Node) Has(key string) bool { return n.Engine.DB.Peek([]byte(key), n.Now) != nil }
