package server

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"
	"sync"
)

// HostedFlag selects hosted mode as the first argument of Main: one process runs many nodes, controlled by lines on its standard input. A
// test harness starts and stops hundreds of short-lived nodes, and most of their cost would be starting a process and its runtime. Further
// arguments are ignored; they only label the process.
//
//	start KEY PACE FILE   run a node with this clock rate and configuration file.
//	                      PACE is "-" for real time, or TIMES@AT=SHOWS: the clock
//	                      reads SHOWS at real time AT, both in microseconds of
//	                      Unix time, and runs TIMES times faster
//	pace KEY PACE         change the node's clock rate
//	kill KEY              stop the node as SIGKILL would: it sends and saves nothing more
//
// On standard output, "KEY text" is a line of that node's log, and "KEY! CODE" reports that the node has stopped, with the exit code that a
// separate process would have had.
//
// Nodes share nothing but the process. A panic stops only its own node, and appears in that node's log as a crash. The process exits on a
// fatal runtime error and at the end of its input.
const HostedFlag = "--hosted"

// hostedGC is GOGC in hosted mode. The nodes hold little data and make much garbage at startup, so a larger heap is a fair price for fewer
// collections.
const hostedGC = 400

// errKilled is the cancellation cause of a killed node's context.
var errKilled = errors.New("killed")

// nodeHost runs the nodes of a process in hosted mode.
type nodeHost struct {
	ctx    context.Context
	stdout io.Writer

	out sync.Mutex // held while a line is written to stdout

	mu    sync.Mutex
	nodes map[string]*hostedNode
}

type hostedNode struct {
	clock *clock
	end   context.CancelCauseFunc
}

// hosted executes the control lines on stdin and returns the exit code.
func hosted(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer) int {
	debug.SetGCPercent(hostedGC)
	h := &nodeHost{ctx: ctx, stdout: stdout, nodes: map[string]*hostedNode{}}
	in := bufio.NewScanner(stdin)
	for in.Scan() {
		if !h.execute(in.Text()) {
			fmt.Fprintf(stderr, "slotnode: invalid control line %q: want start KEY PACE FILE (with a new key), pace KEY PACE or kill KEY\n",
				in.Text())
			return 1
		}
	}
	if err := in.Err(); err != nil {
		fmt.Fprintln(stderr, "slotnode: standard input:", err)
		return 1
	}
	return 0
}

// execute runs one control line and reports whether it was valid.
func (h *nodeHost) execute(line string) bool {
	verb, rest, _ := strings.Cut(line, " ")
	key, rest, _ := strings.Cut(rest, " ")
	pace, file, _ := strings.Cut(rest, " ")
	switch verb {
	case "start":
		r, ok := parseRate(pace)
		return ok && file != "" && h.start(key, newClock(r), file)
	case "pace":
		r, ok := parseRate(pace)
		if ok {
			h.setRate(key, r)
		}
		return ok
	case "kill":
		h.kill(key)
		return rest == ""
	}
	return false
}

// start runs a node in the background. It returns false if the key is in use.
func (h *nodeHost) start(key string, c *clock, file string) bool {
	ctx, cancel := context.WithCancelCause(h.ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes[key] != nil {
		cancel(nil)
		return false
	}
	h.nodes[key] = &hostedNode{clock: c, end: cancel}
	go func() {
		defer cancel(nil)
		out := &prefixWriter{h: h, key: key}
		code := runHosted(ctx, c, file, out)
		out.flush()
		h.mu.Lock()
		delete(h.nodes, key)
		h.mu.Unlock()
		h.writeLine(fmt.Appendf(nil, "%s! %d\n", key, code))
	}()
	return true
}

// kill stops a node. It does nothing if the node has already stopped.
func (h *nodeHost) kill(key string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if g := h.nodes[key]; g != nil {
		g.end(errKilled)
	}
}

// setRate changes a node's clock rate. It does nothing if the node has already stopped.
func (h *nodeHost) setRate(key string, r rate) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if g := h.nodes[key]; g != nil {
		g.clock.set(r)
	}
}

// runHosted is Main for a node in hosted mode.
func runHosted(ctx context.Context, c *clock, file string, out io.Writer) (code int) {
	defer func() { // the event loop recovers its own panics; this covers startup
		if p := recover(); p != nil {
			fmt.Fprintf(out, "panic: %v\n%s", p, debug.Stack())
			code = 2
		}
	}()
	cfg, path, err := loadConfig([]string{file})
	if err != nil {
		return configError(out, err)
	}
	err = run(ctx, cfg, path, out, c, false, nil)
	if errors.Is(err, errKilled) {
		return 128 + 9
	}
	return exitCode(out, err)
}

func (h *nodeHost) writeLine(b []byte) {
	h.out.Lock()
	defer h.out.Unlock()
	_, _ = h.stdout.Write(b) // a parent that has stopped reading is about to end this process
}

// prefixWriter writes lines to the host's output, each prefixed with a node's key.
type prefixWriter struct {
	h   *nodeHost
	key string

	mu   sync.Mutex
	line []byte // the key and the incomplete line so far
}

func (k *prefixWriter) Write(p []byte) (int, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for rest := p; len(rest) > 0; {
		if len(k.line) == 0 {
			k.line = append(append(k.line, k.key...), ' ')
		}
		i := bytes.IndexByte(rest, '\n') + 1
		if i == 0 {
			k.line = append(k.line, rest...)
			break
		}
		k.line = append(k.line, rest[:i]...)
		k.h.writeLine(k.line)
		k.line, rest = k.line[:0], rest[i:]
	}
	return len(p), nil
}

// flush terminates and writes an incomplete line.
func (k *prefixWriter) flush() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.line) > 0 {
		k.h.writeLine(append(k.line, '\n'))
		k.line = nil
	}
}

func exitCode(stderr io.Writer, err error) int {
	if err != nil {
		fmt.Fprintln(stderr, "slotnode:", err)
		return 1
	}
	return 0
}
