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

// Host is what the engine asks of the process around it.
type Host interface {
	// Log writes a line to the server's log.
	Log(level cluster.Level, text string)
	// Sleep stops the whole node for some microseconds (DEBUG SLEEP).
	Sleep(microseconds int64)
	// Apply puts a directive with an effect on the process into effect; CONFIG SET
	// fails with the error's text and undoes everything.
	Apply(directive string) error
	// Rewrite writes the text of CONFIG REWRITE to the configuration file.
	Rewrite(cfg *config.Config) error
}

// DataHost is a [Host] with files and links to other servers. An engine whose host is none keeps its data in memory alone.
type DataHost interface {
	Host
	// Save writes the keyspace to its file; SaveInBackground does so while the node goes on, and then calls Engine.Saved. A save
	// that runs already is given up.
	Save() error
	SaveInBackground()
	// StopSaving gives up a save in the background, if there is one. Engine.Saved is not called for it.
	StopSaving()
	// LogState describes the append-only file, which must be on.
	LogState() LogState
	// RewriteLog begins to write the append-only file anew while the node goes on, and then calls Engine.Rewritten.
	RewriteLog() error
	// SendSnapshot sends the keyspace as it is now to a replica, behind what is in its Out, and then calls Engine.SnapshotSent.
	SendSnapshot(c *Client, want Snapshot)
	// SaveNodes performs what the core has ready, nodes.conf first, and returns why that could not be saved.
	SaveNodes() error
	// Transfer asks another server and returns the lines it answered, without their ends, and a [TransferError] where
	// some are missing. The whole node waits for it.
	Transfer(t *Transfer) ([]string, error)
}

// LogState is what INFO says about the append-only file. Sizes are in bytes.
type LogState struct {
	Size      int64
	BaseSize  int64 // the size after the last rewrite, or at startup
	Unwritten int
	Syncing   bool
	Initial   bool // the first base is not on disk yet
}

// memoryOnly stands in for what a host does not have: nothing is saved, sent or fetched, and who asks for it is told so.
type memoryOnly struct {
	Host
	e *Engine
}

var errMemoryOnly = errors.New("this server keeps its data in memory alone")

func (memoryOnly) Save() error                          { return errMemoryOnly }
func (m memoryOnly) SaveInBackground()                  { m.e.persistence.saved(errMemoryOnly) }
func (memoryOnly) RewriteLog() error                    { return errMemoryOnly }
func (memoryOnly) SendSnapshot(*Client, Snapshot)       {}             // no replica gets that far
func (memoryOnly) SaveNodes() error                     { return nil } // who drives the engine does, after the command
func (memoryOnly) Transfer(*Transfer) ([]string, error) { return nil, ErrTransferConnect }
func (memoryOnly) StopSaving()                          {}
func (memoryOnly) LogState() LogState                   { return LogState{} }

// UserFile is a host with the file that the directive aclfile names.
type UserFile interface {
	ReadUsers() (string, error)
	WriteUsers(text string) error
}

// Snapshot is how a replica wants the keyspace.
type Snapshot struct {
	EOF                 bool // the replica understands an end marker; otherwise the length comes first
	Plain               bool // nothing is compressed
	NoKeys, NoFunctions bool
}

// capabilities are the host with its optional interfaces, which are resolved once. A nil field means that the host lacks one.
type capabilities struct {
	// DataHost is a memoryOnly if the host is none.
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

// SlotHost is a [Host] that takes part in atomic slot migration. Without it no node is found at the other end.
type SlotHost interface {
	// DialSource connects to the node that slots are imported from, and then calls Engine.SourceUp or SourceLost.
	DialSource(ch asm.Channel, host string, port int)
	SendSource(ch asm.Channel, b []byte)
	HangUpSource(ch asm.Channel)
	// SendSlots sends keys to a client, behind what is in its Out, and then calls Engine.SlotsSent.
	SendSlots(c *Client, s *SlotSnapshot)
	// Written is how many bytes of the client's output the network has taken, and how many wait besides those in Out.
	Written(c *Client) (taken, waiting int64)
}

// Stopper is a [SlotHost] that can stop as DEBUG REPL-PAUSE has it.
type Stopper interface {
	// StopProcess stops the whole process until it gets SIGCONT. It is false where the process is not this node's own: nothing stops then.
	StopProcess() bool
}

// Recorder is a [SlotHost] that keeps an append-only file.
type Recorder interface {
	// WriteJournal writes what has changed until now to the file. It comes before a claim of slots: the old owner deletes its keys when it
	// hears of that.
	WriteJournal()
}

// Buffering is a [Host] that knows what waits between it and a client, in bytes.
type Buffering interface {
	// Buffers are what the client has sent of commands that did not run yet, and the output that it has not taken, without its Out.
	Buffers(c *Client) (input, output int64)
}

// Attendant is a host that can look after other clients while a command goes on. Scripts of another host end after some number of
// instructions.
type Attendant interface {
	// Attend executes what clients have sent meanwhile, writes the replies, and does nothing else.
	Attend()
}

// Reloader is a host that can read its files again while it runs, as Redis's tests want it.
type Reloader interface {
	// Reload reads the file of the keyspace. A key that is there is replaced with merge, else it is an error.
	Reload(merge bool) error
	// ReloadLog reads the append-only file.
	ReloadLog() error
}

// Gauges are what a host measures. An engine whose host is none has zeros to tell.
type Gauges interface {
	// Micros is a clock that only goes forward, in microseconds from any moment.
	Micros() int64
	Usage() Usage
	// Traffic is the part of Usage that counts bytes, at less cost.
	Traffic() Usage
}

// noGauges stands in for a host that measures nothing.
type noGauges struct{}

func (noGauges) Micros() int64  { return 0 }
func (noGauges) Usage() Usage   { return Usage{} }
func (noGauges) Traffic() Usage { return Usage{} }

// Usage is what the process has used. Its fields are documented in node/internal/env.
type Usage env.Usage

// envGauges presents a host's gauges to the parts of the engine.
type envGauges struct{ Gauges }

func (g envGauges) Usage() env.Usage   { return env.Usage(g.Gauges.Usage()) }
func (g envGauges) Traffic() env.Usage { return env.Usage(g.Gauges.Traffic()) }
