package topology

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/slot"
)

// Hook builds a topology by running a program of the user's, which reads a [Document] on its standard input.
type Hook struct {
	// Command is run by the shell.
	Command string
	// Failures is shared by the builds of a run. It may be nil.
	Failures *Failures

	revision int
}

// ExitUnsupported is the exit code by which a hook says that its server cannot have the topology.
const ExitUnsupported = 77

// hookTimeout bounds one run of a hook.
const hookTimeout = 30 * time.Second

// Build implements [Builder].
func (h *Hook) Build(ctx context.Context, t Topology) error {
	_, err := h.run(ctx, t, nil)
	return err
}

// run calls the hook, and returns the last line of its output. m may be nil.
func (h *Hook) run(ctx context.Context, t Topology, m *Migration) (string, error) {
	const unfinished = "the topology hook does not finish"
	if h.Failures.hopeless(unfinished, t) {
		return "", &Error{Cause: unfinished, Detail: "it was not tried again"}
	}
	h.revision++
	doc := t.Document(h.revision)
	doc.Migrate = m
	input, err := json.Marshal(doc)
	if err != nil {
		return "", err
	}
	defer slowdown.BeginWait(ctx, "the topology hook")()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(running, "/bin/sh", "-c", h.Command)
	var output tail
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(append(input, '\n')), &output, &output
	cmd.WaitDelay = time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that what the hook started is killed with it
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err = resources.Note(cmd.Start()); err == nil {
		meter := clock.NewMeter(func() []int { return []int{cmd.Process.Pid} })
		stop := meter.Limit(ctx, hookTimeout).And(ctx, t.addrs()...).AfterFunc(cancel)
		err = cmd.Wait()
		stop()
	}
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		h.Failures.built(t)
		return output.lastLine(), nil
	case ctx.Err() != nil:
		return "", ctx.Err()
	case running.Err() != nil:
		h.Failures.failed(unfinished, t)
		return "", &Error{Cause: unfinished, Detail: fmt.Sprintf("it was stopped after %v", slowdown.Limit(ctx, hookTimeout))}
	case exited && exit.ExitCode() == ExitUnsupported:
		return "", &Error{Cause: fmt.Sprintf("%s: %.80s", causekey.HookDeclines, output.lastLine()), Refused: true, Declined: true}
	default:
		return "", &Error{Cause: "the topology hook fails", Detail: fmt.Sprintf("%v: %q", err, output.lastLine())}
	}
}

// tail keeps the end of what a hook prints.
type tail struct{ text []byte }

func (t *tail) Write(b []byte) (int, error) {
	const keep = 1024
	t.text = append(t.text, b...)
	t.text = t.text[max(0, len(t.text)-keep):]
	return len(b), nil
}

func (t *tail) lastLine() string {
	text := strings.TrimSpace(string(t.text))
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// Document is the JSON that a hook reads. docs/reference/porting.md describes it.
type Document struct {
	Version int `json:"version"`
	// Revision counts the calls for one cluster, from 1.
	Revision int            `json:"revision"`
	Nodes    []DocumentNode `json:"nodes"`
	// Migrate is what to do once the nodes have this topology. It is mostly nil.
	Migrate *Migration `json:"migrate,omitempty"`
}

// DocumentNode is one node of a [Document]. It refers to other nodes by id.
type DocumentNode struct {
	Name      string      `json:"name"`
	ID        string      `json:"id"`
	Host      netip.Addr  `json:"host"`
	Port      uint16      `json:"port"`
	BusPort   uint16      `json:"bus_port"`
	Hostname  string      `json:"hostname"`
	Role      string      `json:"role"`
	Master    string      `json:"master"`
	Epoch     uint64      `json:"epoch"`
	Slots     [][2]uint16 `json:"slots"`
	Migrating []OpenSlot  `json:"migrating"`
	Importing []OpenSlot  `json:"importing"`
	Restarted bool        `json:"restarted,omitempty"`
}

// OpenSlot is a slot that is being moved, and the id of the node at the other end.
type OpenSlot struct {
	Slot uint16 `json:"slot"`
	Node string `json:"node"`
}

// Document returns t in the form that a hook reads. No list in it is null.
func (t Topology) Document(revision int) Document {
	open := func(m map[uint16]string) []OpenSlot {
		out := []OpenSlot{}
		for _, s := range slices.Sorted(maps.Keys(m)) {
			out = append(out, OpenSlot{s, t.Node(m[s]).ID})
		}
		return out
	}
	doc := Document{Version: 1, Revision: revision}
	for _, n := range t {
		d := DocumentNode{
			Name: n.Name, ID: n.ID, Host: n.Addr.Addr(), Port: n.Addr.Port(), BusPort: n.Bus.Port(), Hostname: n.Hostname, Role: "master", Epoch: n.Epoch,
			Slots: [][2]uint16{}, Migrating: open(n.Migrating), Importing: open(n.Importing), Restarted: n.Restarted,
		}
		if n.Master != "" {
			d.Role, d.Master = "replica", t.Node(n.Master).ID
		}
		for lo, hi := range n.Slots.Ranges() {
			d.Slots = append(d.Slots, [2]uint16{lo, hi})
		}
		doc.Nodes = append(doc.Nodes, d)
	}
	return doc
}

// Topology is the inverse of [Topology.Document], with ids as names.
func (d Document) Topology() Topology {
	open := func(list []OpenSlot) map[uint16]string {
		m := map[uint16]string{}
		for _, o := range list {
			m[o.Slot] = o.Node
		}
		return m
	}
	var t Topology
	for _, n := range d.Nodes {
		var slots slot.Set
		for _, r := range n.Slots {
			slots.AddRange(r[0], r[1])
		}
		t = append(t, Node{
			Name: n.ID, ID: n.ID, Addr: netip.AddrPortFrom(n.Host, n.Port), Bus: netip.AddrPortFrom(n.Host, n.BusPort),
			Hostname: n.Hostname, Master: n.Master, Slots: slots, Epoch: n.Epoch, Migrating: open(n.Migrating), Importing: open(n.Importing),
		})
	}
	return t
}
