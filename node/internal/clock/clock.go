// Package clock holds the node's two clocks. They have distinct types, so that the compiler rejects a comparison of one with the other.
package clock

// Real is a time of the system clock, in Unix milliseconds. It jumps when someone sets that clock. Expiry, client timeouts and every time
// that a client sees use it.
type Real int64

// Mono is a time of the monotonic clock, in milliseconds. It equals real time at startup and never jumps. The cluster, replication and slot
// migration use it, although Redis uses real time for them.
type Mono int64

// Add returns the time that is ms later.
func (t Real) Add(ms int64) Real { return t + Real(ms) }

// Sub returns the milliseconds since an earlier time.
func (t Real) Sub(earlier Real) int64 { return int64(t - earlier) }

// Ms returns Unix milliseconds, the unit of node/store and of replies.
func (t Real) Ms() int64 { return int64(t) }

// Seconds returns Unix seconds.
func (t Real) Seconds() int64 { return int64(t) / 1000 }

// Add returns the time that is ms later.
func (t Mono) Add(ms int64) Mono { return t + Mono(ms) }

// Sub returns the milliseconds since an earlier time.
func (t Mono) Sub(earlier Mono) int64 { return int64(t - earlier) }

// Ms returns the time as the state machines in node/cluster, node/repl and node/asm take it.
func (t Mono) Ms() int64 { return int64(t) }

// Clock is the time that the event loop last read: when it woke, or when input arrived.
type Clock struct {
	Now       Real
	NowMicros int64 // Now, in microseconds
	Mono      Mono
	// Step is how far the system clock has been set ahead of the monotonic one, in microseconds. It may be negative.
	Step int64
	// spent is the execution time of commands that Now does not include yet, in microseconds.
	spent int64
}

// Set sets both times from the monotonic clock, in microseconds.
func (c *Clock) Set(micros int64) {
	c.Mono, c.spent = Mono(micros/1000), 0
	c.SetReal(micros + c.Step)
}

// SetReal sets real time alone, in Unix microseconds.
func (c *Clock) SetReal(micros int64) { c.NowMicros, c.Now = micros, Real(micros/1000) }

// Spend records the execution time of a command, in microseconds.
func (c *Clock) Spend(micros int64) { c.spent += micros }

// CatchUp advances real time once commands have run for a millisecond, and reports whether it did. The monotonic clock only moves
// with Set.
func (c *Clock) CatchUp() bool {
	if c.spent < 1000 {
		return false
	}
	c.SetReal(c.NowMicros + c.spent)
	c.spent = 0
	return true
}

// ToReal converts a time. Values below 1 mean "never" and stay as they are.
func (c *Clock) ToReal(t Mono) Real {
	if t <= 0 {
		return Real(t)
	}
	return Real(t).Add(c.Step / 1000)
}

// ToMono converts a time.
func (c *Clock) ToMono(t Real) Mono { return Mono(t).Add(-c.Step / 1000) }
