package client

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// Registry holds the connected clients, and tracks which one is running a command and which have output.
type Registry struct {
	// All are sorted by ID.
	All []*Conn
	// Current is the client whose command is running. It is nil between commands and during a replay.
	Current *Conn
	// Depth is how many commands are running: more than one inside a transaction or script.
	Depth int
	// Resumed is set while a command that was blocked runs again.
	Resumed bool
	// Unblocked are the clients that may send their next command, until the driver takes them.
	Unblocked []*Conn

	// Queued returns the bytes that the driver buffers for a client, apart from Out. It is nil if the driver does not report them.
	Queued func(c *Conn) (input, output int64)
	// A reply buffer shrinks after ReplyPeakReset idle milliseconds, unless FixedReplyBuffer is set (DEBUG REPLYBUFFER).
	ReplyPeakReset   int64
	FixedReplyBuffer bool

	clock   *clock.Clock
	lastID  uint64
	touched []*Conn // these have output or are closing
	pushes  []byte  // these go to Current after its reply
}

// NewRegistry returns a registry without clients.
func NewRegistry(now *clock.Clock) Registry {
	return Registry{clock: now, ReplyPeakReset: compat.ReplyPeakReset, lastID: 3} // Redis uses the first three IDs itself
}

// Add gives a new client its ID.
func (r *Registry) Add(c *Conn) {
	r.lastID++
	c.ID = r.lastID
	r.All = append(r.All, c)
}

// Remove unregisters a client.
func (r *Registry) Remove(c *Conn) { r.All = Without(r.All, c) }

// Without removes the first occurrence of a client from a list, in place.
func Without(list []*Conn, c *Conn) []*Conn {
	if i := slices.Index(list, c); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}

// Count returns how many clients match.
func (r *Registry) Count(match func(c *Conn) bool) (n int) {
	for _, c := range r.All {
		n += cstr.BoolInt(match(c))
	}
	return n
}

// Close makes the driver close a connection without writing its output.
func (r *Registry) Close(c *Conn) {
	c.Flags |= CloseNow
	r.Touch(c)
}

// TakeTouched returns the clients that were touched since the last call. The result is valid until the next Touch.
func (r *Registry) TakeTouched() []*Conn {
	taken := r.touched
	r.touched = r.touched[:0]
	for _, c := range taken {
		c.touched, c.LastActive = false, r.clock.Now // output counts as activity
	}
	return taken
}

// FlushPushes appends the pushes that were held back during a client's command to its output.
func (r *Registry) FlushPushes(c *Conn) {
	if len(r.pushes) > 0 {
		c.Out = append(c.Out, r.pushes...)
		r.pushes = r.pushes[:0]
	}
}

// HeldPushes returns the bytes of the pushes that wait for the end of the current command.
func (r *Registry) HeldPushes() int { return len(r.pushes) }

// PushBeforeReply is [Registry.FlushPushes] for the middle of a command. The pushes stay held back if the reply is going to be discarded.
func (r *Registry) PushBeforeReply(c *Conn) {
	if !c.Has(ReplyOff | ReplySkip) {
		r.FlushPushes(c)
	}
}

// Aside runs f, which may execute other clients' commands, in the middle of a command. Meanwhile the current client is hidden from the
// driver, and pushes to it are held until after its reply.
func (r *Registry) Aside(f func()) {
	c, pushes, depth := r.Current, r.pushes, r.Depth
	r.Current, r.pushes, r.Depth = nil, nil, 0
	reply, touched := c.Out, c.touched
	c.Out, c.touched = nil, true
	r.touched = slices.DeleteFunc(r.touched, func(x *Conn) bool { return x == c })
	f()
	pushes = append(pushes, c.Out...)
	c.Out, c.touched = reply, false
	if touched {
		r.Touch(c)
	}
	r.Current, r.pushes, r.Depth = c, pushes, depth
}

// Touch flags a client for the driver because it has output or is closing.
func (r *Registry) Touch(c *Conn) {
	if !c.touched {
		c.touched = true
		r.touched = append(r.touched, c)
	}
}

// ByID returns nil if no client has the id.
func (r *Registry) ByID(id int64) *Conn {
	i, found := slices.BinarySearchFunc(r.All, id, func(c *Conn, id int64) int { return cmp.Compare(int64(c.ID), id) })
	if !found {
		return nil
	}
	return r.All[i]
}

// PushTo starts a push to a client and returns the function that ends it. A push to the current client is held until after its reply
// (networking.c, CLIENT_PUSHING and pending_push_messages).
func (r *Registry) PushTo(to *Conn) (end func()) {
	r.Touch(to)
	if to != r.Current {
		return func() {}
	}
	reply := to.Out
	to.Out = r.pushes
	return func() { r.pushes, to.Out = to.Out, reply }
}
