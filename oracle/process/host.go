package process

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

// Hosting describes a program that can run many servers in one process. That saves starting a process and its runtime for each, which is
// most of the cost of a short-lived node.
//
// The process reads commands on its standard input: "start KEY PACE FILE" runs a server with that clock rate (oracle.Pace) and
// configuration file, "pace KEY PACE" changes the rate, and "kill KEY" ends the server as SIGKILL does. It prints each line of a server's
// log as "KEY text", and "KEY! CODE" when a server has ended, with the exit code it would have had. Output on standard error explains the
// exit of the process itself.
//
// Only nodes with oracle.NodeSpec.Shared run in a host.
type Hosting struct {
	// Argv is the program and the arguments that make it a host. A directory of the run is appended, by which a later run can identify the
	// process.
	Argv []string
}

// host is a process that serves many nodes.
//
// Invariant: a host is in Driver.hosts until its process has ended.
type host struct {
	d   *Driver
	cmd *exec.Cmd
	dir string
	in  io.WriteCloser
	out *output
	// meter measures the process, and so each of its servers.
	meter *clock.Meter

	partial []byte // an incomplete output line; used only by handleOutput

	mu      sync.Mutex
	nodes   map[string]*incarnation // the running servers, by key
	keys    int                     // the number of keys assigned so far
	retired bool                    // takes no more nodes, because it has exited or one of its nodes hangs
}

// timerSlack is how late a host's timers may fire: a hundredth of a node's cron interval.
const timerSlack = time.Millisecond

// launchHosted starts the node's server in a host.
func (n *node) launchHosted(conf string) (*incarnation, error) {
	for {
		h, err := n.d.hostFor()
		if err != nil {
			return nil, n.startError("start", err)
		}
		inc := n.newIncarnation(h.cmd)
		inc.host, inc.out = h, h.out
		inc.measure(h.meter)
		if n.startIn(h, inc, conf) {
			return inc, nil
		}
	}
}

// startIn starts the node's server in h. It returns false if h takes no more nodes.
func (n *node) startIn(h *host, inc *incarnation, conf string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !h.begin(inc, n.pace, conf) {
		return false
	}
	n.inc = inc
	return true
}

// hostFor returns the host with the fewest nodes, or a new one if the limit allows.
func (d *Driver) hostFor() (*host, error) {
	most := resources.CPUs()
	d.hosting.Lock()
	defer d.hosting.Unlock()
	var best *host
	fewest, running := 0, 0
	for _, h := range d.hosts {
		h.mu.Lock()
		n, retired := len(h.nodes), h.retired
		h.mu.Unlock()
		if retired {
			continue
		}
		if running++; best == nil || n < fewest {
			best, fewest = h, n
		}
	}
	if best != nil && (running >= most || fewest == 0) {
		return best, nil
	}
	return d.newHost()
}

// newHost starts a host. The caller holds d.hosting.
func (d *Driver) newHost() (h *host, err error) {
	h = &host{d: d, nodes: map[string]*incarnation{}}
	if h.dir, err = d.run.Node("host"); err != nil {
		return nil, err
	}
	argv := append(slices.Clip(d.opt.Hosting.Argv), h.dir)
	h.cmd = exec.Command(argv[0], argv[1:]...)
	h.cmd.Env = d.opt.Binary.Env
	h.cmd.Dir = h.dir
	if h.in, err = h.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	var stderr bytes.Buffer
	h.cmd.Stderr = &stderr // valid once Wait has returned
	out, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	h.cmd.Stdout = w
	err = spawn(h.cmd, d.confined(h.cmd, d.run.Path(), spawnOptions{slack: timerSlack}))
	w.Close()
	if err != nil {
		out.Close()
		return nil, err
	}
	// A failure here means that the process has exited, which its goroutine notices.
	_ = d.run.Record(h.dir, h.cmd.Process.Pid)
	h.out = newOutput(out, h.handleOutput)
	h.meter = clock.NewMeter(func() []int { return []int{h.cmd.Process.Pid} })
	d.hosts = append(d.hosts, h)
	d.hostGoroutines.Go(func() {
		h.out.follow()
		h.handleExit(&stderr)
	})
	return h, nil
}

// begin starts an incarnation in the host. It returns false if the host takes no more nodes.
func (h *host) begin(inc *incarnation, pace oracle.Pace, conf string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.retired {
		return false
	}
	h.keys++
	inc.key = strconv.Itoa(h.keys)
	h.nodes[inc.key] = inc
	// If the write fails, the host has exited, and the incarnation ends with it.
	_, _ = fmt.Fprintf(h.in, "start %s %s %s\n", inc.key, pace, conf)
	return true
}

// pace sets one server's clock rate.
func (h *host) pace(inc *incarnation, p oracle.Pace) {
	_, _ = fmt.Fprintf(h.in, "pace %s %s\n", inc.key, p)
}

// kill asks the host to end one server.
func (h *host) kill(inc *incarnation) { _, _ = fmt.Fprintf(h.in, "kill %s\n", inc.key) }

// handleOutput passes each line of the host's output to the server that it belongs to.
func (h *host) handleOutput(p []byte) {
	for {
		line, rest, complete := bytes.Cut(p, []byte("\n"))
		if !complete {
			h.partial = append(h.partial, p...)
			return
		}
		h.partial = append(append(h.partial, line...), '\n')
		h.handleLine(h.partial)
		h.partial, p = h.partial[:0], rest
	}
}

func (h *host) handleLine(line []byte) {
	key, text, _ := bytes.Cut(line, []byte(" "))
	key, ended := bytes.CutSuffix(key, []byte("!"))
	h.mu.Lock()
	inc := h.nodes[string(key)]
	h.mu.Unlock()
	switch {
	case inc == nil: // abandoned because it did not end
	case ended:
		h.forget(inc)
		inc.finish("exit status " + string(bytes.TrimSpace(text)))
	default:
		inc.onLog(text)
	}
}

// forget removes an incarnation from the host. A retired host is killed with its last one.
func (h *host) forget(inc *incarnation) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.nodes, inc.key)
	if h.retired && len(h.nodes) == 0 {
		_ = h.cmd.Process.Kill() // it may have exited already
	}
}

// abandon gives up on a server that does not end, and retires the host.
func (h *host) abandon(inc *incarnation) {
	h.mu.Lock()
	h.retired = true
	h.mu.Unlock()
	h.forget(inc)
	inc.finish("does not end")
}

// handleExit ends all servers of a host whose output has ended.
func (h *host) handleExit(stderr *bytes.Buffer) {
	h.mu.Lock()
	h.retired = true
	h.mu.Unlock()
	_ = h.in.Close()
	_ = h.cmd.Process.Kill()
	err := h.cmd.Wait()
	status := h.cmd.ProcessState.String()
	if h.cmd.ProcessState == nil {
		status = err.Error()
	}
	h.d.hosting.Lock()
	h.d.hosts = slices.DeleteFunc(h.d.hosts, func(other *host) bool { return other == h })
	h.d.hosting.Unlock()
	h.mu.Lock()
	left := h.nodes
	h.nodes = map[string]*incarnation{}
	h.mu.Unlock()
	report := stderr.Bytes()
	report = report[:min(len(report), 64<<10)] // the cause is at the beginning
	for _, inc := range left {
		if len(report) > 0 {
			inc.onLog(report)
		}
		inc.finish(status + ", of the process that served this node with " + strconv.Itoa(len(left)-1) + " others")
	}
}

// endHosts kills every host and waits for it. No nodes are left by then.
func (d *Driver) endHosts() error {
	d.hosting.Lock()
	left := slices.Clone(d.hosts)
	d.hosting.Unlock()
	var errs []error
	for _, h := range left {
		_ = h.cmd.Process.Kill() // it may have exited already
	}
	d.hostGoroutines.Wait()
	for _, h := range left {
		errs = append(errs, d.run.Remove(h.dir))
	}
	return errors.Join(errs...)
}
