package repl

// Follower is the former name of [Replica].
//
// Deprecated: Use [Replica].
type Follower = Replica

// History is the former name of [Backlog].
//
// Deprecated: Use [Backlog].
type History = Backlog

// NewFollower is the former name of [NewReplica].
//
// Deprecated: Use [NewReplica].
func NewFollower(h *Backlog) *Replica { return NewReplica(h) }

// NewHistory is the former name of [NewBacklog].
//
// Deprecated: Use [NewBacklog].
func NewHistory(id string) *Backlog { return NewBacklog(id) }

// Dialled is the former name of [Replica.Dialed].
//
// Deprecated: Use [Replica.Dialed].
func (r *Replica) Dialled(now int64) { r.Dialed(now) }

// DialledBeside is the former name of [Replica.RDBChannelDialed].
//
// Deprecated: Use [Replica.RDBChannelDialed].
func (r *Replica) DialledBeside(now int64) { r.RDBChannelDialed(now) }

// RecvBeside is the former name of [Replica.RecvRDBChannel].
//
// Deprecated: Use [Replica.RecvRDBChannel].
func (r *Replica) RecvBeside(now int64, b []byte) { r.RecvRDBChannel(now, b) }

// Held is the former name of [Replica.Buffered].
//
// Deprecated: Use [Replica.Buffered].
func (r *Replica) Held() int64 { return r.Buffered() }

// Keep is the former name of [Backlog.Resize].
//
// Deprecated: Use [Backlog.Resize].
func (h *Backlog) Keep(size int) { h.Resize(size) }

// Lead is the former name of [Backlog.ShiftID].
//
// Deprecated: Use [Backlog.ShiftID].
func (h *Backlog) Lead(id string) { h.ShiftID(id) }
