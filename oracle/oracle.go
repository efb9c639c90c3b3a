// Package oracle defines a server under slotdiff, however it is run. A [Driver] starts [Node] instances of one product
// and version, an [Identity] names exactly what was started, [Capabilities] lists the supported operations, and a [Spec] is a parsed --oracle
// or --target value. The port allocator keeps concurrent runs apart.
//
// The same interfaces serve the oracle (real Redis) and the target (any server). The drivers are in the subpackages process, container,
// external and bundled; choose opens the one that a Spec selects.
//
// This package starts nothing and links no client, engine or driver, so that harness/runner depends on nothing heavier.
package oracle

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Driver starts nodes of one product and version. It is safe for concurrent use.
type Driver interface {
	// Identity describes every node of this driver. It is constant, and was read from a running server (and a container's image) when the
	// driver was opened.
	Identity() Identity

	// Capabilities returns the operations that the driver and its server support.
	Capabilities() Capabilities

	// Start starts one node. It returns once the node accepts connections and is verified to be the server that was started. The error is a
	// *StartError, or a *NeedError if the driver cannot do what spec asks for.
	Start(ctx context.Context, spec NodeSpec) (Node, error)

	// Close stops the remaining nodes and removes all of the run's processes, containers, files and port reservations. It is idempotent.
	Close() error
}

// Node is one running (or killed, or paused) server. It is safe for concurrent use.
//
// A node lives from Start to Stop. Kill and Restart may alternate in between; they keep the ports, the directory and its files.
type Node interface {
	// Name is NodeSpec.Name.
	Name() string

	// Addr is the address of the client port, BusAddr that of the bus port.
	// Both are on loopback and do not change over a restart.
	Addr() netip.AddrPort
	BusAddr() netip.AddrPort

	// Conf returns the configuration file that the node was started with, or "" if slotdiff wrote none.
	Conf() string

	// Log returns the server's log so far, across restarts. The middle of a log over 2 MiB is dropped. Log still works after Stop.
	Log() string

	// ReadFile and WriteFile access the node's working directory, for files such as nodes.conf. name must not contain a path separator.
	// They return a *NeedError without CapFiles, and fail after Stop.
	ReadFile(name string) ([]byte, error)
	WriteFile(name string, data []byte) error

	// Kill ends the server as SIGKILL does and waits until it is gone.
	// Killing a dead node is not an error.
	Kill() error

	// Restart starts the server again with the same ports, directory and configuration, killing it first if it is running. Done returns a
	// new channel afterward.
	Restart(ctx context.Context) error

	// Pause freezes the server as SIGSTOP does, and Resume continues it.
	Pause() error
	Resume() error

	// Done is closed when the current incarnation of the server has exited, for any reason.
	Done() <-chan struct{}

	// Err returns an *ExitError if the server has exited by itself. It returns nil while the server runs, and after Kill or Stop.
	Err() error

	// AllowExit says whether the server's input may ask it to exit, as SHUTDOWN does. The caller then judges an exit without a crash itself.
	// Otherwise every exit is a failure. It is false for a new node, and lasts over a restart.
	AllowExit(allowed bool)

	// Stop ends the server without a grace period, releases its ports and removes its files, so read any that you need first. It is
	// idempotent. Only a sanitizer build gets time to exit; see [Identity].
	Stop() error
}

// Pace is the rate of a node's clock: at real time At it reads Shows, and it runs Times times faster than real time. Nodes of one cluster
// must have the same Pace. The zero Pace is real time.
type Pace struct {
	Times     int
	At, Shows time.Time
}

// String returns "TIMES@AT=SHOWS", in microseconds of Unix time, or "-" for real time.
func (p Pace) String() string {
	if p == (Pace{}) {
		return "-"
	}
	return fmt.Sprintf("%d@%d=%d", p.Times, p.At.UnixMicro(), p.Shows.UnixMicro())
}

// Show returns what the clock reads at the given real time.
func (p Pace) Show(wall time.Time) time.Time {
	if p == (Pace{}) {
		return wall
	}
	return p.Shows.Add(wall.Sub(p.At) * time.Duration(p.Times))
}

// Paced is implemented by a driver that can change the clock rate of its Shared nodes. Such nodes implement PacedNode.
type Paced interface {
	// Paced reports whether this driver can.
	Paced() bool
}

// PacedNode is a node whose clock can be made to run faster or slower.
type PacedNode interface {
	// SetPace changes the rate of the node's clock. The rate survives a restart.
	SetPace(Pace)
}

// LogNotifier is implemented by a node that can signal when its log grows.
type LogNotifier interface {
	// Told returns a channel that is closed when the node next logs something.
	Told() <-chan struct{}
}

// Housed is implemented by a node whose working directory is on this machine.
type Housed interface {
	// Dir returns the directory. It exists until the node is stopped.
	Dir() string
}

// NodeSpec is what a case requires of one node.
type NodeSpec struct {
	// Name is the actor's name in the case; it appears in errors and in the
	// name of the node's directory. Letters, digits, '-' and '_'.
	Name string

	// Directives are configuration lines, written in this order after the driver's defaults. Each overrides the default of the same name. A
	// value is written as in redis.conf: spaces separate arguments, the caller adds any quotes, and the empty string is written as "".
	Directives [][2]string

	// Port, if not nil, is the pair of ports to use. The caller owns it: the node neither acquires nor releases it. It requires CapFresh.
	Port *Port

	// Files are put into the node's directory before its first start, such as
	// a nodes.conf to load.
	Files map[string][]byte

	// IDConf, if not empty, is a nodes.conf that gives a new node its id and nothing else. A driver that has no files, or that resets a
	// running server, ignores it.
	IDConf string

	// Inherit, if not empty, is the directory of an earlier node (see [Housed]). The node starts with a copy of its files, except for the
	// configuration file. It requires CapFiles.
	Inherit string

	// Pace is the rate of the node's clock. Only a Paced driver supports anything but real time.
	Pace Pace

	// Shared promises that the node will neither be paused nor get a limit on its files, so that a driver may run it in one process or
	// container with others.
	Shared bool

	// Pauses takes back a part of Shared: the node may be paused, and so needs a process of its own. It may still share a container.
	Pauses bool

	// StartLimit replaces the time that the driver gives the server to become ready, unless it is zero.
	StartLimit time.Duration

	// Relapses declares that the cluster goes down again after it was up. The time that it needs to recover depends on the server's
	// history, so such a node needs a new server, not a reused one.
	Relapses bool
}

// Ports returns the pair of ports for a node, either s.Port or a new one, and a function to call when the node has ended.
func (s *NodeSpec) Ports() (p *Port, release func(), err error) {
	if s.Port != nil {
		return s.Port, func() {}, nil
	}
	if p, err = AcquirePort(); err != nil {
		return nil, nil, err
	}
	return p, p.Release, nil
}

// StartError describes why a node did not start.
type StartError struct {
	Node  string // NodeSpec.Name
	Stage string // the step that failed: "write configuration", "start", "wait for readiness", "check identity"
	Cause error
	Log   string // the last lines of the server's log, may be empty
	// Addr and Bus are where the node would have listened. They are invalid if no server was started.
	Addr, Bus netip.AddrPort
	// Dir is the node's temporary directory; it may be empty.
	Dir string
}

// ErrSilent is part of a [StartError] if the server hangs: it listens, and has missed so many PINGs in a row that it is not merely late.
var ErrSilent = errors.New("it accepts connections but has answered none of its last PINGs")

// OfServer reports whether a server had been started or was already running, so that it may be to blame. Otherwise the machine or the
// driver is.
func (e *StartError) OfServer() bool { return e.Addr.IsValid() }

// Error writes the node's directory and ports as placeholders, so that one failure has the same text in every run.
func (e *StartError) Error() string {
	cause := e.Cause.Error()
	// The text of an ExitError also begins with the node's name.
	cause = strings.TrimPrefix(cause, "node "+e.Node+": ")
	s := fmt.Sprintf("node %s: %s: %s", e.Node, e.Stage, cause)
	if e.Log != "" {
		s += "\n" + e.Log
	}
	if e.Dir != "" {
		s = strings.ReplaceAll(s, e.Dir, "{dir}")
	}
	return digits.ReplaceAllStringFunc(s, func(number string) string {
		switch {
		case e.Addr.IsValid() && number == strconv.Itoa(int(e.Addr.Port())):
			return "{port}"
		case e.Bus.IsValid() && number == strconv.Itoa(int(e.Bus.Port())):
			return "{busport}"
		}
		return number
	})
}

var digits = lazyre.New(`\d+`)

func (e *StartError) Unwrap() error { return e.Cause }

// KilledForMemory is the [ExitError].Status of a server that the kernel has killed to free memory.
const KilledForMemory = "signal: killed for lack of memory"

// ExitError describes a server that has exited by itself.
type ExitError struct {
	Node    string
	Status  string // "exit status 1", "signal: segmentation fault (core dumped)"
	Crashed bool   // the log has a crash report, a panic or a failed assertion, or the server died of a fatal signal
	Unasked bool   // it is neither a refusal to start, nor an exit that [Node.AllowExit] has allowed
	Log     string // the last lines of the log, or an excerpt of the crash report
	Cause   string // the report's summary, such as "heap-use-after-free in f < g"; empty without a report
}

// Failed reports whether the exit is a failure of the server, whatever its input was.
func (e *ExitError) Failed() bool { return e.Crashed || e.Unasked }

// HasFailed reports whether err is the exit of a server that has [ExitError.Failed].
func HasFailed(err error) bool {
	exit, exited := errors.AsType[*ExitError](err)
	return exited && exit.Failed()
}

func (e *ExitError) Error() string {
	what := "ended"
	if e.Crashed {
		what = "crashed"
	}
	s := fmt.Sprintf("node %s: server %s: %s", e.Node, what, e.Status)
	if e.Log != "" {
		s += "\n" + e.Log
	}
	return s
}

// NeedError reports that a driver lacks a capability. The case is then skipped, naming Need; it does not fail.
type NeedError struct {
	Need   Capabilities
	Driver string // the identity's short form
	Detail string // what exactly is unavailable; may be empty
}

func (e *NeedError) Error() string {
	s := fmt.Sprintf("%s: cannot %s", e.Driver, e.Need)
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	return s
}

// Lacks returns the words that follow "needs" in the message for a skipped case.
func (e *NeedError) Lacks() string {
	s := fmt.Sprintf("%s, which %s does not have", e.Need, e.Driver)
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	return s
}

// Limited is implemented by a driver that can run only a limited number of nodes at a time. Concurrent cases must wait for their turn.
type Limited interface {
	// Limit is the number of nodes that may be started at the same time.
	Limit() int
}

// Configurable is implemented by a driver that writes a configuration file for its servers.
type Configurable interface {
	// LeftOut lists the default directives that the server refuses and is therefore not given.
	LeftOut() []string
	// TakesConf reports whether the server is given the configuration file. If it is not, LeftOut is empty and the
	// directives of a NodeSpec have no effect, except that port and cluster-port set {port} and {busport}.
	TakesConf() bool
}
