package command

import (
	"errors"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/access"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// Host is what the engine needs from the surrounding process.
type Host interface {
	// Log writes a line to the server's log.
	Log(level cluster.Level, text string)
	// Sleep blocks the whole node (DEBUG SLEEP).
	Sleep(microseconds int64)
	// Apply applies a changed directive that affects the process. On an error, CONFIG SET replies with its text and rolls back.
	Apply(directive string) error
	// Rewrite writes the text of CONFIG REWRITE to the configuration file.
	Rewrite(cfg *config.Config) error
}

// DataHost is a [Host] with files and links to other servers. Without one, the engine keeps its data only in memory.
type DataHost interface {
	Host
	// Save writes the RDB file. SaveInBackground does so asynchronously and then calls Engine.Saved. A running save is canceled.
	Save() error
	SaveInBackground()
	// StopSaving cancels the background save, if any. Engine.Saved is not called for it.
	StopSaving()
	// LogState describes the append-only file, which must be on.
	LogState() LogState
	// RewriteLog starts a background rewrite of the append-only file, and calls Engine.Rewritten when it ends.
	RewriteLog() error
	// SendSnapshot sends a snapshot of the keyspace to a replica, after the bytes in its Out, and then calls Engine.SnapshotSent.
	SendSnapshot(c *Client, want Snapshot)
	// SaveNodes performs the cluster core's pending effects, writing nodes.conf first, and returns the error of that write.
	SaveNodes() error
	// Transfer sends commands to another server and returns its reply lines without CRLF, with a [TransferError] if some are missing. It
	// blocks the whole node.
	Transfer(t *Transfer) ([]string, error)
}

// LogState describes the append-only file for INFO. Sizes are in bytes.
type LogState struct {
	Size      int64
	BaseSize  int64 // the size after the last rewrite, or that of the base file at startup
	Unwritten int
	Syncing   bool
	Initial   bool // the first base is not on disk yet
}

// memoryOnly stands in for a missing DataHost or UserFile. Attempts to save or transfer data fail with an error.
type memoryOnly struct {
	Host
	e *Engine
}

var errMemoryOnly = errors.New("this server keeps its data in memory alone")

func (memoryOnly) Save() error                          { return errMemoryOnly }
func (m memoryOnly) SaveInBackground()                  { m.e.persistence.saved(errMemoryOnly) }
func (memoryOnly) RewriteLog() error                    { return errMemoryOnly }
func (memoryOnly) SendSnapshot(*Client, Snapshot)       {}             // no replica gets that far
func (memoryOnly) SaveNodes() error                     { return nil } // the driver saves after the command
func (memoryOnly) Transfer(*Transfer) ([]string, error) { return nil, ErrTransferConnect }
func (memoryOnly) StopSaving()                          {}
func (memoryOnly) LogState() LogState                   { return LogState{} }

// UserFile is a host that can read and write the aclfile.
type UserFile interface {
	ReadUsers() (string, error)
	WriteUsers(text string) error
}

// Snapshot describes the kind of snapshot that a replica asked for.
type Snapshot struct {
	EOF                 bool // the replica understands an end marker; otherwise the length comes first
	Plain               bool // nothing is compressed
	NoKeys, NoFunctions bool
}

// capabilities are the host with its optional interfaces, which are resolved once. A nil field means that the host lacks one.
type capabilities struct {
	// DataHost is a memoryOnly if the host does not implement it.
	DataHost
	slots     SlotHost
	stopper   Stopper
	recorder  Recorder
	attendant Attendant
	reloader  Reloader
}

// resolveHost hands each optional interface of the host to the part that uses it. node/server asserts that it has them all.
func (e *Engine) resolveHost(h Host) (users access.File, hasData bool) {
	if e.host.DataHost, hasData = h.(DataHost); !hasData {
		e.host.DataHost = memoryOnly{h, e}
	}
	e.host.slots, _ = h.(SlotHost)
	e.host.stopper, _ = e.host.slots.(Stopper)
	e.host.recorder, _ = e.host.slots.(Recorder)
	e.host.attendant, _ = h.(Attendant)
	e.host.reloader, _ = h.(Reloader)
	e.env.Gauges = envGauges{noGauges{}}
	if g, ok := h.(Gauges); ok {
		e.env.Gauges = envGauges{g}
	}
	if b, ok := h.(Buffering); ok {
		e.clients.Queued = func(c *client.Conn) (input, output int64) { return b.Buffers((*Client)(c)) }
	}
	if f, ok := h.(UserFile); ok {
		return f, hasData
	}
	return memoryOnly{}, hasData
}

func (memoryOnly) ReadUsers() (string, error) { return "", errMemoryOnly }
func (memoryOnly) WriteUsers(string) error    { return errMemoryOnly }

// SlotHost is a [Host] that supports atomic slot migration. Without one, connecting to a source fails.
type SlotHost interface {
	// DialSource connects to the node that slots are imported from, and then calls Engine.SourceUp or SourceLost.
	DialSource(ch asm.Channel, host string, port int)
	SendSource(ch asm.Channel, b []byte)
	HangUpSource(ch asm.Channel)
	// SendSlots sends a slot snapshot to a client, after the bytes in its Out, and then calls Engine.SlotsSent.
	SendSlots(c *Client, s *SlotSnapshot)
	// Written returns how many bytes of the client's output were written to the socket, and how many are pending besides Out.
	Written(c *Client) (taken, waiting int64)
}

// Stopper is a [SlotHost] that can stop the process for DEBUG REPL-PAUSE.
type Stopper interface {
	// StopProcess stops the process until SIGCONT. If the node shares its process, it does nothing and returns false.
	StopProcess() bool
}

// Recorder is a [SlotHost] that keeps an append-only file.
type Recorder interface {
	// WriteJournal writes pending changes to the append-only file. It is called before slots are claimed, because the claim makes the old
	// owner delete its keys.
	WriteJournal()
}

// Buffering is a [Host] that reports the size of its per-client buffers.
type Buffering interface {
	// Buffers returns the bytes of input not yet executed and of output not yet written, excluding Out.
	Buffers(c *Client) (input, output int64)
}

// Attendant is a host that can serve other clients during a slow script. Without one, scripts are aborted after an instruction limit.
type Attendant interface {
	// Attend only executes the commands that clients have sent meanwhile, and writes the replies.
	Attend()
}

// Reloader is a host that can reload its files at run time, which Redis's tests need.
type Reloader interface {
	// Reload loads the RDB file. An existing key is replaced if merge is set, and is an error otherwise.
	Reload(merge bool) error
	// ReloadLog reads the append-only file.
	ReloadLog() error
}

// Gauges are a host's measurements. Without them, the engine reports zeros.
type Gauges interface {
	// Micros reads a monotonic clock, in microseconds from an arbitrary origin.
	Micros() int64
	Usage() Usage
	// Traffic is a cheaper Usage that fills in only the byte counters.
	Traffic() Usage
	// Memory returns the resident set of the process and the memory of the machine, in bytes.
	Memory() (resident, machine int64)
}

// noGauges stands in for a host that measures nothing.
type noGauges struct{}

func (noGauges) Micros() int64  { return 0 }
func (noGauges) Usage() Usage   { return Usage{} }
func (noGauges) Traffic() Usage { return Usage{} }

func (noGauges) Memory() (resident, machine int64) { return 0, 0 }

// Usage is what the process has used. Its fields are documented in node/internal/env.
type Usage env.Usage

// envGauges presents a host's gauges to the parts of the engine.
type envGauges struct{ Gauges }

func (g envGauges) Usage() env.Usage   { return env.Usage(g.Gauges.Usage()) }
func (g envGauges) Traffic() env.Usage { return env.Usage(g.Gauges.Traffic()) }
