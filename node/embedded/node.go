package embedded

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// node is one node of a cluster, run by a goroutine of this process.
type node struct {
	id            bus.ID
	port, busPort int
	dir           string
	directives    string // the caller's lines of redis.conf
	replicated    bool   // its shard has replicas
	admin         login  // for the queries of this package
	replica       login  // for its master
	timeout       string // cluster-node-timeout, once the node is ready
	ownTimeout    bool   // the caller has chosen it
	log           logTail
	exits         chan<- struct{} // signaled when it ends

	cancel   context.CancelFunc   // nil until the node is started
	requests chan cluster.Request // to its core
	caughtUp chan struct{}        // closed when its clock has caught up with real time
	done     chan struct{}        // closed when it has ended
	err      error                // the reason; set before done is closed
}

// writableDelay is slightly more than the time that a new master waits before it serves (CLUSTER_WRITABLE_DELAY, 2 s).
const writableDelay = 2500 * time.Millisecond

func (n *node) addr() string { return fmt.Sprintf("127.0.0.1:%d", n.port) }

// configure returns the configuration with which the node starts, and notes its logins and node timeout.
func (n *node) configure() (*config.Config, error) {
	cfg := config.New()
	text := fmt.Sprintf("cluster-enabled yes\nbind 127.0.0.1\nport %d\ncluster-port %d\nsave \"\"\nrepl-diskless-sync-delay 0\n%s\n",
		n.port, n.busPort, n.directives)
	if err := cfg.Load(text, nil); err != nil {
		return nil, err
	}
	n.timeout, n.ownTimeout = cfg.Text("cluster-node-timeout"), slices.Contains(cfg.Touched(), "cluster-node-timeout")
	cfg.Force("dir", n.dir)
	cfg.Force("databases", "1")
	return cfg, n.chooseLogins(cfg)
}

// start runs the node for the first time, with this nodes.conf.
func (n *node) start(conf []byte) error {
	if err := os.WriteFile(filepath.Join(n.dir, "nodes.conf"), conf, 0o600); err != nil {
		return err
	}
	cfg, err := n.configure()
	if err != nil {
		return err
	}
	cfg.Force("cluster-node-timeout", "15000") // while its clock runs fast
	n.launch(cfg, writableDelay)
	return nil
}

// restart runs the node from its files, and waits until it has loaded them. It runs in real time, because its peers do.
func (n *node) restart(ctx context.Context) error {
	cfg, err := n.configure()
	if err != nil {
		return err
	}
	n.launch(cfg, 0)
	err = n.ready(ctx, "INFO persistence", "\nloading:0") // not async_loading
	if errors.Is(err, errPort) {
		n.err = nil // the node has not crashed, and the caller may try again
	}
	return err
}

// launch runs the node in a goroutine, with a clock that starts age in the past.
func (n *node) launch(cfg *config.Config, age time.Duration) {
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel, n.done, n.requests = cancel, make(chan struct{}), make(chan cluster.Request, 1)
	e := server.Embedding{Age: age, CaughtUp: func() { close(n.caughtUp) }, Requests: n.requests}
	go func() {
		defer close(n.done)
		n.err = e.Run(ctx, cfg, &n.log)
		offer(n.exits, struct{}{})
	}()
}

// request passes a request to the node's core, unless an earlier one is still waiting. Callers repeat theirs until it has had its effect.
func (n *node) request(r cluster.Request) { offer(n.requests, r) }

// offer sends v if the channel has room.
func offer[T any](to chan<- T, v T) {
	select {
	case to <- v:
	default:
	}
}

func (n *node) ended() bool {
	select {
	case <-n.done:
		return true
	default:
		return false
	}
}

// exitError describes a node that has ended with an error.
func (n *node) exitError() error {
	return fmt.Errorf("embedded: node %s exited: %w\n%s", n.addr(), n.err, n.log.String())
}

// stop ends the node and waits until it is gone.
func (n *node) stop() {
	n.cancel()
	<-n.done
}

// ready waits until the node's clock has caught up with real time and its reply to command contains the given lines.
func (n *node) ready(ctx context.Context, command string, lines ...string) error {
	caughtUp := n.caughtUp
	look := time.NewTicker(5 * time.Millisecond)
	defer look.Stop()
	for {
		info, err := n.ask(strings.Fields(command)...)
		missing := func(line string) bool { return !strings.Contains(info, line+"\r\n") }
		if caughtUp == nil && err == nil && !slices.ContainsFunc(lines, missing) {
			return nil
		}
		if caughtUp == nil && isRefusal(err) && !n.ended() { // if it has ended, the reply is from another program on its port
			return fmt.Errorf("node %s refuses %s: %w", n.addr(), command, err)
		}
		select {
		case <-n.done:
			if n.err != nil && strings.HasPrefix(n.err.Error(), "Failed listening on port") {
				return fmt.Errorf("%w: %w", errPort, n.err)
			}
			return fmt.Errorf("node %s exited during startup: %w\n%s", n.addr(), n.err, n.log.String())
		case <-ctx.Done():
			return fmt.Errorf("node %s is not ready after %v: %w\n%s%s", n.addr(), readyTime, err, info, n.log.String())
		case <-caughtUp:
			caughtUp = nil
		case <-look.C:
		}
	}
}

// isRefusal reports whether an error of ask is a reply that waiting does not change.
func isRefusal(err error) bool {
	return err != nil && slices.ContainsFunc([]string{"NOAUTH", "WRONGPASS", "NOPERM", "ERR unknown command"}, func(prefix string) bool {
		return strings.HasPrefix(err.Error(), prefix)
	})
}

// ask sends a command on a new connection and returns the text of the reply.
func (n *node) ask(words ...string) (string, error) {
	c, err := net.DialTimeout("tcp4", n.addr(), time.Second)
	if err != nil {
		return "", err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(5 * time.Second)); err != nil {
		return "", err
	}
	var out []byte
	if n.admin.password != "" {
		out = resp.AppendCommandStrings(out, "AUTH", cmp.Or(n.admin.user, defaultUser), n.admin.password)
	}
	if _, err := c.Write(resp.AppendCommandStrings(out, words...)); err != nil {
		return "", err
	}
	r := resp.NewReader(c, resp.NoLimits())
	v, err := r.Read()
	if n.admin.password != "" && err == nil && !v.IsError() {
		v, err = r.Read()
	}
	if err == nil && v.IsError() {
		err = errors.New(string(v.Str))
	}
	return flatten(v), err
}

// flatten returns the strings of a reply, separated by blanks.
func flatten(v resp.Value) string {
	if len(v.Elems) == 0 {
		return string(v.Str)
	}
	parts := make([]string, len(v.Elems))
	for i, e := range v.Elems {
		parts[i] = flatten(e)
	}
	return strings.Join(parts, " ")
}

// logTail keeps the end of a node's log.
type logTail struct {
	mu   sync.Mutex
	text []byte
}

// tailLen is the minimum number of log bytes kept.
const tailLen = 16 << 10

func (l *logTail) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, p...)
	if len(l.text) > 2*tailLen {
		l.text = bytes.Clone(l.text[len(l.text)-tailLen:])
	}
	return len(p), nil
}

func (l *logTail) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return string(l.text)
}
