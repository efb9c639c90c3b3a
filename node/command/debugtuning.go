package command

import (
	"math"

	"github.com/slotdiff/slotdiff/internal/compat"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// debugTuning executes the subcommands of DEBUG that switch a mechanism of Redis, and reports whether sub is one. Where the node has
// only one setting of a switch, it accepts that one and refuses the other.
func (e *Engine) debugTuning(c *Client, sub string) bool {
	switch n := len(c.argv); {
	case sub == "quicklist-packed-threshold" && n == 3:
		const most = 1<<32 - 1<<20
		size, ok := config.ParseMemory(cString(c.argv[2]))
		if !ok || size < 0 || size > most {
			c.err("ERR argument must be a memory value bigger than 1 and smaller than 4gb")
			break
		}
		e.DB.Limits.PlainItem = size
		c.ok()
	case sub == "keysizes-hist-assert" && n == 3:
		if on, ok := c.intArg(c.argv[2]); ok {
			e.debugging.assertSizes = on != 0
			c.ok()
		}
	case sub == "allocsize-slots-assert" && n == 3:
		if on, ok := c.intArg(c.argv[2]); ok {
			c.okIf(on == 0, sub, "the memory of a slot is computed on demand, so there is no counter to check")
		}
	case sub == "reply-copy-avoidance" && n == 3:
		c.okIf(atof(c.argv[2]) == 0, sub, "replies are always copied")
	case sub == "dict-resizing" && n == 3:
		c.okIf(atof(c.argv[2]) != 0, sub, "hash tables cannot be kept from resizing")
	case sub == "replybuffer" && n == 4:
		e.debugReplyBuffer(c)
	default:
		return false
	}
	return true
}

// okIf replies OK if the node already works as a subcommand of DEBUG asks, and otherwise refuses with the reason.
func (c *Client) okIf(already bool, sub, reason string) {
	if already {
		c.ok()
	} else {
		c.err("ERR slotnode does not execute 'debug|" + sub + "': " + reason)
	}
}

// debugReplyBuffer changes when the reply buffer of an idle client shrinks, see [Engine.buffersOf].
func (e *Engine) debugReplyBuffer(c *Client) {
	d, value := &e.debugging, c.argv[3]
	switch what := table.Option(c.argv[2]); {
	case what == "resizing":
		d.fixedReplyBuffer = atof(value) == 0
	case what != "peak-reset-time":
		subcommandSyntax(c)
		return
	case table.IsOption(value, "never"):
		d.replyPeakReset = math.MaxInt64
	case table.IsOption(value, "reset"):
		d.replyPeakReset = compat.ReplyPeakReset
	default:
		ms, ok := c.intArg(value)
		if !ok {
			return
		}
		if d.replyPeakReset = ms; ms < 0 {
			d.replyPeakReset = math.MaxInt64
		}
	}
	c.ok()
}
