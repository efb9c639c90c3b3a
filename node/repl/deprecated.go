package repl

// Follower is the former name of [Replica].
//
// Deprecated: Use [Replica].
type Follower = Replica

// History is the former name of [Backlog].
//
// Deprecated: Use [Backlog].
type History = Backlog

// Deprecated: Use [NewReplica].
func NewFollower(h *Backlog) *Replica { return NewReplica(h) }

// Deprecated: Use [NewBacklog].
func NewHistory(id string) *Backlog { return NewBacklog(id) }

// Deprecated: Use [Replica.Dialed].
func (r *Replica) Dialled(now int64) { r.Dialed(now) }

// Deprecated: Use [Replica.RDBChannelDialed].
func (r *Replica) DialledBeside(now int64) { r.RDBChannelDialed(now) }

// Deprecated: Use [Replica.RecvRDBChannel].
func (r *Replica) RecvBeside(now int64, b []byte) { r.RecvRDBChannel(now, b) }

// Deprecated: Use [Replica.Buffered].
func (r *Replica) Held() int64 { return r.Buffered() }

// Deprecated: Use [Backlog.Resize].
func (h *Backlog) Keep(size int) { h.Resize(size) }

// Deprecated: Use [Backlog.ShiftID].
func (h *Backlog) Lead(id string) { h.ShiftID(id) }
