package client

import (
	"slices"
	"weak"
)

const (
	// framing is more than RESP adds to a string, together with the few short replies that may follow it.
	framing = 64
	// largeOutput is the size from which Out grows in the client's spare buffer, or by doubling.
	largeOutput = 16 << 10
)

// Recycle offers the memory of a former Out, which nothing else may use, for the client's next large reply. The garbage collector may still
// free it, so it does not count toward maxmemory.
func (c *Conn) Recycle(out []byte) { c.spare = weak.Make(&out) }

// reserve prepares Out for a string of n bytes.
func (c *Conn) reserve(n int) {
	if cap(c.Out)-len(c.Out) < n+framing {
		c.grow(n + framing)
	}
}

// grow makes room for n more bytes in a large Out. Append would enlarge it by a quarter at a time, and so copy it five times.
func (c *Conn) grow(n int) {
	if len(c.Out)+n < largeOutput {
		return
	}
	if spare := c.spare.Value(); spare != nil && cap(*spare) >= len(c.Out)+n {
		c.Out, *spare = append((*spare)[:0], c.Out...), nil
		return
	}
	if len(c.Out) > n {
		c.Out = append(make([]byte, 0, 2*len(c.Out)), c.Out...)
		return
	}
	c.Out = slices.Grow(c.Out, n)
}
