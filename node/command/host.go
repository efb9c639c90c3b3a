package command

import "errors"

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
	BaseSize  int64 // after the last rewrite, or at the start
	Unwritten int
	Syncing   bool
	Initial   bool // the first base is not on disk yet
}

// Snapshot is how a replica wants the keyspace.
type Snapshot struct {
	EOF                 bool // it understands one whose end is marked; else the length comes first
	Plain               bool // nothing is compressed
	NoKeys, NoFunctions bool
}

// memoryOnly stands in for what a host does not have: nothing is saved, sent or fetched, and who asks for it is told so.
type memoryOnly struct {
	Host
	e *Engine
}

var errMemoryOnly = errors.New("this server keeps its data in memory alone")

func withData(h Host, e *Engine) DataHost {
	if d, ok := h.(DataHost); ok {
		return d
	}
	return memoryOnly{h, e}
}

// memoryOnly reports whether the engine has nothing that a replica could follow.
func (e *Engine) memoryOnly() bool {
	_, yes := e.host.(memoryOnly)
	return yes
}

func (memoryOnly) Save() error                          { return errMemoryOnly }
func (m memoryOnly) SaveInBackground()                  { m.e.Saved(errMemoryOnly) }
func (memoryOnly) RewriteLog() error                    { return errMemoryOnly }
func (memoryOnly) SendSnapshot(*Client, Snapshot)       {}             // no replica gets that far
func (memoryOnly) SaveNodes() error                     { return nil } // who drives the engine does, after the command
func (memoryOnly) Transfer(*Transfer) ([]string, error) { return nil, ErrTransferConnect }
func (memoryOnly) StopSaving()                          {}
func (memoryOnly) LogState() LogState                   { return LogState{} }
